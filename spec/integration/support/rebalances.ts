import { producer } from '../../support/cluster/useCluster';
import type { TestGroup } from '../../support/group/TestGroup';
import type { TracedMember } from '../../support/group/tracedMember';
import type { ZookeeperRecord } from '../../support/proxy/ZookeeperTap';

/** Produces `count` messages to each partition, with values such as "partition#n". */
export async function produce(group: TestGroup, count: number, partitions = group.partitions): Promise<void> {
  for (const partition of partitions) {
    const messages = Array.from({ length: count }, (_, n) => ({ value: `${partition}#${n}` }));
    await producer.send(group.topic, partition, messages);
  }
}

export function isCommit(group: TestGroup, { op, path, error }: ZookeeperRecord): boolean {
  return (
    (op === 'setData' || op === 'create') && path?.startsWith(group.paths.offsets) === true && error === 0
  );
}

/** The changes of owner nodes, offsets and registrations that the member has requested since then. */
export function changes(member: TracedMember, since: number): string[] {
  return member.zookeeper.records
    .filter(({ op, sentAt }) => ['create', 'delete', 'setData'].includes(op) && sentAt > since)
    .map(({ op, path }) => `${op} ${path ?? ''}`);
}

export async function untilRebalanced(group: TestGroup, member: TracedMember, since: number) {
  return group.until(`a rebalance of ${member.name}`, () =>
    member.timedEventsOf('rebalance:finished').find(({ at }) => at > since),
  );
}
