import { compareDeliveries, type Receiver } from '../../support/checker/deliveries';
import { cluster, producer, zookeeper } from '../../support/cluster/useCluster';
import type { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import type { LocalMemberOptions } from '../../support/members/LocalMember';
import { asText, ownersOf, rangeOf } from '../../support/ownership';
import type { ProducedAt } from '../../support/produce/SteadyLoad';
import { waitFor } from '../../support/waitFor';

export const LIMIT_MS = 90_000;

/** Committed offsets by partition; missing ones are left out. */
export async function storedOf(
  zookeeper: ZookeeperAdmin,
  group: string,
  topic: string,
): Promise<Map<number, number>> {
  const stored = new Map<number, number>();
  for (const partition of await zookeeper.children(`/consumers/${group}/offsets/${topic}`)) {
    const node = await zookeeper.get(`/consumers/${group}/offsets/${topic}/${partition}`);
    if (node !== null) stored.set(Number(partition), Number(node.data?.toString()));
  }
  return stored;
}

export const local = (
  group: string,
  topics: Record<string, number>,
  more: Partial<LocalMemberOptions> = {},
): LocalMemberOptions => ({
  zookeeperConnect: cluster.zookeeperConnect,
  group,
  topics,
  ...more,
});

/** Resolves when exactly these members own a topic's partitions, as assigned by `range`. */
export async function owned(
  group: string,
  topic: string,
  partitions: number,
  members: readonly { consumerId: string }[],
): Promise<void> {
  const threads = members.map(({ consumerId }) => `${consumerId}-0`);
  const wanted = asText(rangeOf(topic, partitions, threads));
  await waitFor(async () => asText(await ownersOf(zookeeper, group, [topic])) === wanted, {
    timeoutMs: LIMIT_MS,
    description: `owners of ${topic} to be ${wanted}`,
  });
}

/** Resolves when all produced messages have been received. */
export async function complete(
  produced: readonly ProducedAt[],
  receivers: readonly Receiver[],
): Promise<void> {
  await waitFor(() => compareDeliveries(produced, receivers).missing.length === 0, {
    timeoutMs: LIMIT_MS,
    description: `all of ${produced.length} messages`,
    details: () => compareDeliveries(produced, receivers).missing.slice(0, 20).join(' '),
  });
}

export async function produceTo(
  topic: string,
  partitions: readonly number[],
  text: string,
): Promise<ProducedAt[]> {
  const produced: ProducedAt[] = [];
  for (const partition of partitions) {
    const value = `${text} ${partition}`;
    const offset = await producer.send(topic, partition, [{ value }]);
    produced.push({ topic, partition, offset, value });
  }
  return produced;
}
