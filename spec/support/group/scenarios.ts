/**
 * Scenarios for a group under load. After each step, every member must own its share of the partitions and receive
 * messages.
 */
import type { Member } from './Member';
import type { TestGroup } from './TestGroup';

/** Resolves with a new member of the group. */
type Join<M = Member> = () => Promise<M>;
type Killable = Member & { kill(): Promise<void> };

/** Runs this scenario: two members join one after the other, the first leaves, and then a third joins and is killed. */
export async function joinLeaveKill(group: TestGroup): Promise<void> {
  const first = await group.join();
  await group.settle();
  await group.join();
  await group.settle();
  await group.leave(first);
  await group.settle();
  const killed = await group.joinProcess();
  await group.settle();
  await group.kill(killed);
  await group.settle();
}

/**
 * Two pairs of members join. The first pair leaves one by one and returns, then the second pair is killed one by one.
 * @param between - runs while only the second pair is in the group
 */
export async function replacePairs(
  group: TestGroup,
  [first, second, third, fourth]: readonly [Join, Join, Join<Killable>, Join<Killable>],
  between?: () => Promise<void>,
): Promise<void> {
  const leaving = await Promise.all([first(), second()]);
  await group.settle();
  const killed = await Promise.all([third(), fourth()]);
  await group.settle();
  for (const member of leaving.toReversed()) {
    await group.leave(member);
    await group.settle();
  }
  await between?.();
  await Promise.all([first(), second()]);
  await group.settle();
  for (const member of killed) {
    await group.kill(member);
    await group.settle();
  }
}

/**
 * Makes another client the leader of a coordinator group, then this connector, and then the other client again. The
 * member that joins an empty group leads it until it leaves.
 */
export async function leadInTurn(group: TestGroup, joinOther: Join): Promise<void> {
  const other = await joinOther();
  await group.settle();
  const ours = await group.join();
  await group.settle();
  await group.leave(other);
  await group.settle();
  await joinOther();
  await group.settle();
  await group.leave(ours);
  await group.settle();
}
