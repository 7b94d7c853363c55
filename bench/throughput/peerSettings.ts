/** The client, the settings in its program, and what its own documentation says. */
export const PEER_SETTINGS: readonly (readonly [client: string, settings: string, source: string])[] = [
  [
    'Confluent (Node)',
    '`eachBatch`, `js.consumer.max.batch.size=1000`, `fetch.queue.backoff.ms=10`',
    "Its `MIGRATION.md` describes the batch size (default: 32). librdkafka's `CONFIGURATION.md` advises a shorter backoff (default: 1,000) if delivery has gaps. Neither recommends a value, so the batch size is the same as ours.",
  ],
  [
    '@platformatic/kafka',
    'Defaults, `data` events',
    'According to "Performance" in its README, the default `highWaterMark` of 1,024 is already raised for throughput.',
  ],
  [
    'kafkajs',
    '`eachBatch`',
    'According to "Consuming Messages", `eachMessage` is a layer on top of it, and `partitionsConsumedConcurrently` does not help a synchronous handler.',
  ],
  ['kafka-node', 'Defaults, values as buffers', 'Its README recommends nothing.'],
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
