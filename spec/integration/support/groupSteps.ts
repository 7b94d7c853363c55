/** Steps that many specs of coordinator groups take. */
import { partitionOf } from '../../support/checker/deliveries';
import type { TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { produceValues } from '../../support/produceValues';

/** Adds two members, and resolves when they have settled. In a new classic group, the first one is the leader. */
export async function joinTwo(group: TestGroup): Promise<[first: LocalMember, second: LocalMember]> {
  const members: [LocalMember, LocalMember] = [await group.join(), await group.join()];
  await group.settle(...members);
  return members;
}

/** Creates another topic, and returns its name. If the group is under load, so is this topic. */
export async function addTopic(group: TestGroup, partitions: number, suffix = 'b'): Promise<string> {
  const topic = `${group.topic}-${suffix}`;
  await group.createTopics({ [topic]: partitions });
  return topic;
}

/** Produces one message to each of these partitions, and returns the values: the prefix plus the partition's number. */
export async function produceToEach(
  group: TestGroup,
  prefix: string,
  partitions = group.partitions,
  topic = group.topic,
): Promise<string[]> {
  for (const partition of partitions)
    await produceValues(group.cluster, topic, [`${prefix}${partition}`], partition);
  return partitions.map((partition) => `${prefix}${partition}`);
}

/** Waits until the members have received these values, and returns all values that they have received, sorted. */
export async function untilValues(group: TestGroup, values: readonly string[]): Promise<string[]> {
  const all = (): string[] =>
    group.members.flatMap(({ messages }) => messages.map(({ value }) => String(value)));
  await group.until(values.join(), () => values.every((value) => all().includes(value)));
  return all().sort();
}

/** Resolves when each of these partitions has delivered a new message to the member. */
export async function untilDelivered(
  group: TestGroup,
  { messages }: LocalMember,
  partitions: readonly string[],
): Promise<void> {
  const from = messages.length;
  await group.until(`new messages of ${partitions.join(' ')}`, () => {
    const delivered = new Set(messages.slice(from).map(partitionOf));
    return partitions.every((at) => delivered.has(at));
  });
}

/** Waits for the member's first `session:lost` event, and returns the message of its error. */
export function untilLost(group: TestGroup, member: LocalMember): Promise<string> {
  return group.until('the loss of the session', () => member.eventsOf('session:lost')[0]?.error?.message);
}
