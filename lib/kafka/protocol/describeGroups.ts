import { field, struct } from './encoding/struct';
import {
  array,
  bool,
  int16,
  int32,
  lenientBytes,
  lenientString,
  nullableString,
  string,
} from './encoding/types';
import { UNKNOWN_OPERATIONS } from './sharedLayouts';
import { type Api, declaredRequest, type KafkaRequest } from './wire';

export const DESCRIBE_GROUPS = {
  key: 15,
  name: 'DescribeGroups',
  flexibleSince: 5,
  // Version 6 is not used. Its only change is to report an error instead of the state `Dead`.
  clientVersions: { min: 0, max: 5 },
  request: struct({
    groups: field(array(string)),
    includeAuthorizedOperations: field(bool, { since: 3 }),
  }),
  response: struct({
    throttleTimeMs: field(int32, { since: 1 }),
    groups: field(
      array(
        struct({
          errorCode: field(int16),
          errorMessage: field(nullableString, { since: 6 }),
          groupId: field(string),
          groupState: field(string),
          protocolType: field(string),
          protocolData: field(string),
          members: field(
            array(
              struct({
                memberId: field(string),
                groupInstanceId: field(nullableString, { since: 4 }),
                clientId: field(lenientString),
                clientHost: field(string),
                memberMetadata: field(lenientBytes),
                memberAssignment: field(lenientBytes),
              }),
            ),
          ),
          authorizedOperations: field(int32, { since: 3, fallback: UNKNOWN_OPERATIONS }),
        }),
      ),
    ),
  }),
} satisfies Api;

interface DescribedMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly host: string;
  /** The member's encoded subscription. The Buffer is empty unless the group is stable. */
  readonly metadata: Buffer;
  /**
   * The member's encoded assignment. During a rebalance, brokers before Kafka 4 return an empty Buffer, and newer
   * brokers may return the previous assignment.
   */
  readonly assignment: Buffer;
}

export interface DescribedGroup {
  readonly errorCode: number;
  readonly group: string;
  /** The state of the group. It is `Dead` if the group does not exist or uses the protocol of KIP-848. */
  readonly state: string;
  /** The protocol type: `consumer` for a consumer group, or an empty string for a group that only stores offsets. */
  readonly protocolType: string;
  readonly assignor: string;
  readonly members: readonly DescribedMember[];
}

/** Asks a coordinator for the members of its groups. */
export function describeGroupsRequest(groups: readonly string[]): KafkaRequest<readonly DescribedGroup[]> {
  return declaredRequest(DESCRIBE_GROUPS, { groups }, (response) =>
    response.groups.map(({ errorCode, groupId, groupState, protocolType, protocolData, members }) => ({
      errorCode,
      group: groupId,
      state: groupState,
      protocolType,
      assignor: protocolData,
      members: members.map(
        ({ memberId, groupInstanceId, clientId, clientHost, memberMetadata, memberAssignment }) => ({
          memberId,
          instanceId: groupInstanceId,
          clientId,
          host: clientHost,
          metadata: memberMetadata,
          assignment: memberAssignment,
        }),
      ),
    })),
  );
}

/** Asks a coordinator for the members of a single group. */
export function describeGroupRequest(group: string): KafkaRequest<DescribedGroup> {
  return ofOneGroup(describeGroupsRequest([group]));
}

/** Wraps a request whose result is a list with one group, so that the result is the group itself. */
export function ofOneGroup<T>(request: KafkaRequest<readonly T[]>): KafkaRequest<T> {
  return {
    ...request,
    read(reader) {
      const [described] = request.read(reader);
      if (described === undefined) throw reader.malformed('no group');
      return described;
    },
  };
}
