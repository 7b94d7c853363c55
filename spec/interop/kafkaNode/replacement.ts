/** The procedures of docs/moving-from-kafka-node.md, and the way back. */
import { partitionOf } from '../../support/checker/deliveries';
import type { Member } from '../../support/group/Member';
import type { TestGroup } from '../../support/group/TestGroup';

export interface Clients {
  readonly joinOld: () => Member;
  readonly joinOurs: () => Promise<Member>;
  /** Resolves when these members, the only ones in the group, share the partitions and receive new messages. */
  readonly settle: (...members: Member[]) => Promise<void>;
}

/**
 * Replaces two kafka-node consumers one at a time by ours, and then ours by kafka-node consumers. The member that stays
 * during the first replacement leads a coordinator group, so each client assigns partitions to the other.
 */
export async function replaceAndRollBack(
  group: TestGroup,
  { joinOld, joinOurs, settle }: Clients,
): Promise<void> {
  let [staying, leaving] = [joinOld(), joinOld()];
  await settle(staying, leaving);
  for (const join of [joinOurs, joinOurs, joinOld, joinOld]) {
    await group.leave(leaving);
    await settle(staying);
    [staying, leaving] = [await join(), staying];
    await settle(staying, leaving);
  }
}

/** The offset of the first message that the member received from each "topic/partition". */
export function firstOffsets({ messages }: Member): Map<string, number> {
  return new Map(messages.toReversed().map((message) => [partitionOf(message), message.offset]));
}

/** Stops the member when it has received all messages, and resolves with the offsets of the next ones. */
export async function stopAtEnd(group: TestGroup, member: Member): Promise<Map<string, number>> {
  let ends = new Map<string, number>();
  await group.whileQuiet(async () => {
    await group.leave(member);
    ends = await group.ends();
  });
  return ends;
}
