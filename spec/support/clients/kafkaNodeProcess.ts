/**
 * This script runs a kafka-node consumer and prints its events as lines of JSON. The consumer needs its own process,
 * because kafka-node leaves timers running after it is closed.
 */
import type { EventEmitter } from 'node:events';

import { ConsumerGroup } from 'kafka-node';
import { Client, HighLevelConsumer } from 'kafka-node-2';

import type { Delivered } from '../checker/deliveries';

export type KafkaNodeOptions = { readonly groupId: string; readonly id: string; readonly topic: string } & (
  { readonly zookeeperConnect: string } | { readonly kafkaHost: string; readonly protocol: Protocol }
);

export type Protocol = 'range' | 'roundrobin';

export type KafkaNodeLine =
  | { readonly line: 'message'; readonly message: Delivered }
  | { readonly line: 'rebalancing' | 'closing' }
  | { readonly line: 'rebalanced'; readonly owned: readonly string[] }
  | { readonly line: 'error'; readonly error: string };

/**
 * The properties and methods that this script uses on both `ConsumerGroup` and `HighLevelConsumer`. They are declared
 * here because kafka-node's own type for `ConsumerGroup` lacks `topicPayloads`.
 */
interface Consumer extends EventEmitter {
  readonly topicPayloads: readonly { readonly topic: string; readonly partition: number | string }[];
  close(commit: boolean, callback: (error?: Error | null) => void): void;
}

/**
 * An auto-commit interval longer than any spec. kafka-node therefore commits only after its first fetch, when it
 * rebalances and when it closes, so a spec knows which offsets are committed.
 */
const AUTO_COMMIT_INTERVAL_MS = 600_000;

function createConsumer({ groupId, id, topic, ...servers }: KafkaNodeOptions): unknown {
  const common = { groupId, id, autoCommitIntervalMs: AUTO_COMMIT_INTERVAL_MS };
  if ('zookeeperConnect' in servers) {
    return new HighLevelConsumer(new Client(servers.zookeeperConnect), [{ topic }], common);
  }
  const { kafkaHost, protocol } = servers;
  return new ConsumerGroup(
    { ...common, kafkaHost, protocol: [protocol], fromOffset: 'earliest', heartbeatInterval: 500 },
    [topic],
  );
}

function print(line: KafkaNodeLine): void {
  process.stdout.write(`${JSON.stringify(line)}\n`);
}

const consumer = createConsumer(JSON.parse(process.argv[2] ?? '') as KafkaNodeOptions) as Consumer;
consumer.on('message', ({ topic, partition, offset, value }: Delivered) => {
  print({ line: 'message', message: { topic, partition, offset, value } });
});
consumer.on('rebalancing', () => print({ line: 'rebalancing' }));
consumer.on('rebalanced', () => {
  const owned = consumer.topicPayloads.map(({ topic, partition }) => `${topic}/${partition}`);
  print({ line: 'rebalanced', owned });
});
consumer.on('error', (error) => print({ line: 'error', error: String(error) }));

process.stdin.once('data', () => {
  print({ line: 'closing' });
  consumer.close(true, (error) => {
    if (error) print({ line: 'error', error: String(error) });
    process.stdout.write('', () => process.exit());
  });
});
process.stdin.on('end', () => process.exit());
