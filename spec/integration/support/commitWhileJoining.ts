import { compareDeliveries } from '../../support/checker/deliveries';
import type { TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { Producer } from '../../support/produce/Producer';
import type { ProducedAt } from '../../support/produce/SteadyLoad';

/** Six members join one after the other, and commit after each message. Then ends the group, and returns its flaws. */
export async function commitWhileJoining(
  group: TestGroup,
  onSettled?: () => void,
): Promise<Awaited<ReturnType<TestGroup['end']>>> {
  // Each message causes the next one. A steady load could outrun the commits.
  await using producer = new Producer({ brokers: group.cluster.brokers, magic: 2 });
  const produced: ProducedAt[] = [];
  let isOver = false;
  const send = async (partition: number, value: string): Promise<void> => {
    if (isOver) return;
    const offset = await producer.send(group.topic, partition, [{ value }]);
    produced.push({ topic: group.topic, partition, offset, value });
  };
  await Promise.all(group.partitions.map((partition) => send(partition, 'first')));
  for (let count = 0; count < 6; count += 1) {
    const member: LocalMember = group.prepare({
      handle: ({ partition, offset }) =>
        Promise.all([member.stream().commitOffsets(), send(partition, `after ${offset}`)]),
    });
    await member.start();
    await group.settle();
    await group.progress();
    onSettled?.();
  }
  isOver = true;
  await group.until('all messages', () => compareDeliveries(produced, group.members).missing.length === 0);
  // The producer must outlast the members.
  return await group.end();
}
