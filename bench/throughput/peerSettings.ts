/** The rows of the table "Settings of the other clients": a client, its settings here, and what its own docs advise. */
export const PEER_SETTINGS: readonly (readonly [client: string, settings: string, source: string])[] = [
  [
    'Java',
    '`check.crcs=false`',
    'The descriptions in `ConsumerConfig` offer this for the highest performance. They also name `fetch.min.bytes`, but a backlog fills the responses anyway.',
  ],
  [
    'franz-go',
    'Defaults',
    'Its README recommends nothing. The comments on its options name only `FetchMinBytes`, which a backlog does not need, and advise against switching off checksums.',
  ],
];
