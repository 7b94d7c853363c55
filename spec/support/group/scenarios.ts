/**
 * Sequences in which members join, leave or are killed while producers write to the group's topics. After each step,
 * every member must own its share of the partitions and receive messages.
 */
import type { Member } from './Member';
import type { TestGroup } from './TestGroup';

/** A function that starts a new group member and resolves with it. */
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
 * Runs this scenario:
 * 1. `first` and `second` join, and then `third` and `fourth` join.
 * 2. `second` and `first` leave, one after the other.
 * 3. `first` and `second` join again.
 * 4. `third` and `fourth` are killed, one after the other.
 * @param between - runs between steps 2 and 3, while only `third` and `fourth` are in the group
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
 * Runs a scenario in which a coordinator group is led first by another client, then by our connector, and then by the
 * other client again. The first member to join is the leader, so each change of leader is forced by making the current
 * leader leave.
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
