import type { BrokerPool } from '../../cluster/BrokerPool';
import { ConnectorError } from '../../common/errors';
import { excerpt } from '../../common/excerpt';
import type { CoordinatedMember } from '../../group/migration/KafkaGroup';
import { consumerIdIn } from '../../group/migration/migrationMetadata';
import type { BrokerEndpoint } from '../../kafka/connection/brokerVersions';
import {
  CONSUMER_GROUP_DESCRIBE,
  consumerGroupDescribeRequest,
  type DescribedConsumerGroup,
} from '../../kafka/protocol/consumerGroupDescribe';
import { decodeAssignment, decodeSubscription } from '../../kafka/protocol/consumerProtocol';
import {
  DESCRIBE_GROUPS,
  describeGroupsRequest,
  type DescribedGroup,
} from '../../kafka/protocol/describeGroups';
import { GROUP_ID_NOT_FOUND, NONE, UNSUPPORTED_VERSION } from '../../kafka/protocol/errorCodes';
import { listGroupsRequest } from '../../kafka/protocol/listGroups';
import { groupError } from './Coordinators';

/** Kafka's command-line tool for each type of group that this package cannot describe, keyed by protocol type. */
const OTHER_TOOLS = new Map([
  ['share', 'kafka-share-groups.sh'],
  ['streams', 'kafka-streams-groups.sh'],
]);

/** The members of a group as its coordinator reports them, for both the classic protocol and KIP-848. */
export type CoordinatedMembers = Pick<DescribedConsumerGroup, 'state' | 'assignor'> & {
  readonly members: readonly (Omit<DescribedConsumerGroup['members'][number], 'target'> &
    CoordinatedMember)[];
  /**
   * True if a member has ever joined the group through the coordinator. False if the group uses the coordinator only to
   * store offsets.
   */
  readonly isManaged: boolean;
  /** True if the group uses the consumer protocol of KIP-848. */
  readonly isConverted?: true;
};

/**
 * True for the protocol type of a consumer group. Kafka Connect, Schema Registry, share groups and streams groups have
 * other types.
 */
export function isConsumerProtocol(protocolType: string): boolean {
  return protocolType === 'consumer' || protocolType === '';
}

/** Describes groups that share a coordinator. Groups that the coordinator does not know are omitted from the result. */
export async function coordinatedMembers(
  pool: BrokerPool,
  broker: BrokerEndpoint,
  groups: readonly string[],
): Promise<ReadonlyMap<string, CoordinatedMembers | ConnectorError>> {
  const results = new Map<string, CoordinatedMembers | ConnectorError>();
  const versions = await pool.versionsOf(broker);
  if (versions.of(DESCRIBE_GROUPS) === null) return results;
  for (const described of await pool.request(broker, describeGroupsRequest(groups))) {
    const { errorCode, group, state } = described;
    if (errorCode !== NONE) results.set(group, groupError(errorCode, 'DescribeGroups', broker, group));
    else if (state !== 'Dead') results.set(group, classicMembers(described));
  }
  // DescribeGroups reports a KIP-848 group as Dead, so try ConsumerGroupDescribe for the remaining groups.
  const dead = groups.filter((group) => !results.has(group));
  if (dead.length === 0 || versions.of(CONSUMER_GROUP_DESCRIBE) === null) return results;
  for (const { errorCode, group, state, assignor, members } of await pool.request(
    broker,
    consumerGroupDescribeRequest(dead),
  )) {
    // Kafka 3 advertises this request, but answers UNSUPPORTED_VERSION unless KIP-848 is enabled.
    if (errorCode === GROUP_ID_NOT_FOUND || errorCode === UNSUPPORTED_VERSION) continue;
    results.set(
      group,
      errorCode === NONE
        ? {
            state,
            assignor,
            members: members.map((one) => ({ ...one, consumerId: null })),
            isManaged: true,
            isConverted: true,
          }
        : groupError(errorCode, 'ConsumerGroupDescribe', broker, group),
    );
  }
  // The remaining groups may be share groups or streams groups. DescribeGroups and ConsumerGroupDescribe do not find
  // such groups, even active ones. Send ListGroups, which reports the type of each group.
  const unknown = new Set(dead.filter((group) => !results.has(group)));
  if (unknown.size === 0) return results;
  const listed = await pool.request(broker, listGroupsRequest());
  if (listed.errorCode !== NONE) {
    for (const group of unknown) results.set(group, groupError(listed.errorCode, 'ListGroups', broker));
  }
  for (const { group, protocolType } of listed.groups) {
    if (unknown.has(group) && !isConsumerProtocol(protocolType))
      results.set(group, otherType(group, protocolType));
  }
  return results;
}

function otherType(group: string, protocolType: string): ConnectorError {
  const tool = OTHER_TOOLS.get(protocolType);
  const what =
    tool === undefined
      ? `its protocol is ${excerpt(protocolType)}`
      : `it is a ${protocolType} group; use Kafka's ${tool}`;
  return new ConnectorError('BROKER_ERROR', `${excerpt(group)} is not a consumer group: ${what}`);
}

function classicMembers({
  group,
  state,
  assignor,
  protocolType,
  members,
}: DescribedGroup): CoordinatedMembers | ConnectorError {
  if (!isConsumerProtocol(protocolType)) return otherType(group, protocolType);
  try {
    const decoded = members.map(({ metadata, assignment, ...member }) => ({
      ...member,
      protocol: 'classic' as const,
      isAway: false,
      consumerId: consumerIdIn(assignor, metadata),
      topics: metadata.length === 0 ? [] : decodeSubscription(metadata).topics,
      partitions: decodeAssignment(assignment).partitions,
    }));
    return { state, assignor, members: decoded, isManaged: protocolType !== '' };
  } catch (cause) {
    return new ConnectorError(
      'BROKER_ERROR',
      `a member of group ${excerpt(group)} has a malformed subscription or assignment`,
      { cause },
    );
  }
}

/** Returns the topics that the members subscribe to or have assigned partitions in. */
export function topicsOfMembers({ members }: CoordinatedMembers): string[] {
  return [
    ...new Set(
      members.flatMap(({ topics, partitions }) => [...topics, ...partitions.map(({ topic }) => topic)]),
    ),
  ];
}
