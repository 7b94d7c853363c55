/**
 * The rows of the throughput report's table "Settings of the other clients". Each row has a client's name, the settings
 * that the benchmark gives it, and what the client's documentation advises.
 */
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
