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
 * The only assignor that kafkajs supports by default, a kind of `roundrobin`. Members offer it last, so that a group
 * uses it only if they have nothing else in common.
 */
export const KAFKAJS_ASSIGNOR = 'RoundRobinAssigner';
export const STICKY = 'sticky';
export const COOPERATIVE_STICKY = 'cooperative-sticky';

const AS_TEXT: SubscriberOrder = (a, b) => Number(a > b) - Number(a < b);
const ROUND_ROBIN = roundRobinAssignor(AS_TEXT, () => 0);

/** Java's RangeAssignor and RoundRobinAssignor, by their names in JoinGroup. They count members, not threads. */
const ASSIGNORS: ReadonlyMap<string, Assignor> = new Map([
  ['range', rangeAssignor(AS_TEXT)],
  ['roundrobin', ROUND_ROBIN],
  [KAFKAJS_ASSIGNOR, ROUND_ROBIN],
]);

/**
 * The partitions of each member, by member id. Members without partitions are included.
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

/** Static members keep their place in the order, and so their partitions, when they return with another member id. */
function sortKeyOf({ memberId, instanceId }: SubscribedMember): string {
  return instanceId === null ? `1${memberId}` : `0${instanceId}`;
}
