import type { ConnectorConfig } from '../../../lib';
import type { TestCluster } from '../../support/cluster/TestCluster';
import { ownersOf } from '../../support/ownership';
import type { Producer } from '../../support/produce/Producer';
import type { ProducedAt } from '../../support/produce/SteadyLoad';
import { waitFor } from '../../support/waitFor';

/** The limit for every wait. */
export const LIMIT_MS = 90_000;

/** The properties that the tests of the Scala connector run with (TestUtils.createConsumerProperties). */
export const PROPERTIES = {
  'zookeeper.session.timeout.ms': 6000,
  'zookeeper.sync.time.ms': 200,
  'rebalance.backoff.ms': 200, // the effective value in the original
  'auto.commit.interval.ms': 1000,
  'rebalance.max.retries': 4,
  'auto.offset.reset': 'smallest',
  'num.consumer.fetchers': 2,
} as const satisfies Partial<ConnectorConfig>;

/** The cluster of the Scala tests: two brokers. */
export const TWO_BROKERS = { kafka: '0.8.2.2', brokers: 2 };

/** Sends `count` messages to each partition, in one set per partition. */
export async function sendMessages(
  producer: Producer,
  topic: string,
  { count, text, partitions = [0, 1], gzip = false }: SentMessages,
): Promise<ProducedAt[]> {
  const produced: ProducedAt[] = [];
  for (const partition of partitions) {
    const values = Array.from({ length: count }, (_, n) => `${text}-${partition}-${n}`);
    const base = await producer.send(
      topic,
      partition,
      values.map((value) => ({ value })),
      { gzip },
    );
    produced.push(...values.map((value, n) => ({ topic, partition, offset: base + n, value })));
  }
  return produced;
}

interface SentMessages {
  /** Messages per partition. */
  readonly count: number;
  /** The prefix of their values. */
  readonly text: string;
  /** Default: both. */
  readonly partitions?: readonly number[];
  /** Default: false. */
  readonly gzip?: boolean;
}

/** Resolves when the owner nodes of a topic are exactly these: one thread id for each partition. */
export async function untilOwners(
  cluster: TestCluster,
  { group, topic }: { group: string; topic: string },
  threadIds: readonly string[],
): Promise<void> {
  const wanted = threadIds.map((threadId, partition) => `${topic}/${partition} ${threadId}`).join();
  await using zookeeper = await cluster.zookeeper();
  let found = '';
  await waitFor(
    async () => {
      const owners = await ownersOf(zookeeper, group, [topic]);
      found = Array.from(owners, (entry) => entry.join(' ')).join();
      return found === wanted;
    },
    { timeoutMs: LIMIT_MS, description: `owners ${wanted}`, details: () => `they are ${found}` },
  );
}
