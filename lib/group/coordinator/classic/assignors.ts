import { ConnectorError } from '../../../common/errors';
import { groupBy } from '../../../common/groupBy';
import type { TopicPartition } from '../../../common/types';
import type { Claims } from '../../../kafka/protocol/consumerProtocol';
import { entriesOf, type Assignor, type SubscriberOrder } from '../../Assignor';
import { rangeAssignor } from '../../rangeAssignor';
import { roundRobinAssignor } from '../../roundRobinAssignor';
import { stickyAssignment } from './sticky/stickyAssignment';

/** A member of the group, as the leader sees it. */
export interface SubscribedMember extends Claims {
  readonly memberId: string;
  /** `group.instance.id`; null for a dynamic member. */
  readonly instanceId: string | null;
  readonly topics: ReadonlySet<string>;
}

/** Partition ids by topic, ascending. */
export type Partitions = ReadonlyMap<string, readonly number[]>;

/**
 * The name of kafkajs's only default assignor, a variant of `roundrobin`. Eager members offer it last, so that a group
 * uses it only if its members have no other assignor in common.
 */
export const KAFKAJS_ASSIGNOR = 'RoundRobinAssigner';
export const STICKY = 'sticky';
export const COOPERATIVE_STICKY = 'cooperative-sticky';

const AS_TEXT: SubscriberOrder = (a, b) => Number(a > b) - Number(a < b);
const ROUND_ROBIN = roundRobinAssignor(AS_TEXT, () => 0);

/**
 * Equivalents of Java's RangeAssignor and RoundRobinAssignor, by protocol name. They assign to members, not threads.
 */
const ASSIGNORS: ReadonlyMap<string, Assignor> = new Map([
  ['range', rangeAssignor(AS_TEXT)],
  ['roundrobin', ROUND_ROBIN],
  [KAFKAJS_ASSIGNOR, ROUND_ROBIN],
]);

/**
 * Runs an assignor, and returns each member's partitions by member id. Members without partitions are included.
 *
 * @param protocolName - the assignor that the coordinator has chosen
 */
export async function assignToMembers(
  protocolName: string,
  members: readonly SubscribedMember[],
  partitions: Partitions,
): Promise<ReadonlyMap<string, readonly TopicPartition[]>> {
  if (protocolName === STICKY || protocolName === COOPERATIVE_STICKY)
    return stickyAssignment(members, partitions);
  const assignor = ASSIGNORS.get(protocolName);
  if (assignor === undefined) {
    const text = `the coordinator has chosen the assignor "${protocolName}", which this member did not offer`;
    throw new ConnectorError('REBALANCE_FAILED', text);
  }
  const assignment = assignor.assign(
    Array.from(partitions, ([topic, ids]) => ({
      topic,
      partitions: ids,
      subscribers: members.filter(({ topics }) => topics.has(topic)).map(sortKeyOf),
    })),
  );
  const byOwner = groupBy(entriesOf(assignment), ({ owner }) => owner);
  return new Map(members.map((member) => [member.memberId, byOwner.get(sortKeyOf(member)) ?? []]));
}

/**
 * Returns a member's sort key. Static members sort by instance id, so they keep their partitions when they restart with
 * a new member id.
 */
function sortKeyOf({ memberId, instanceId }: SubscribedMember): string {
  return instanceId === null ? `1${memberId}` : `0${instanceId}`;
}
