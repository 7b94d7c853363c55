/*
 * Handles DescribeGroups, versions 0 to 6. Kafka 0.8 does not have this API. Not implemented: authorization (clients
 * may do everything) and quotas.
 */
import { DESCRIBE_GROUPS } from '../../../kafka/protocol/describeGroups';
import { UNKNOWN_GROUP } from '../groups/groupSnapshots';
import type { Api } from '../protocol/Api';
import { GROUP_ID_NOT_FOUND, NONE } from '../protocol/errorCodes';
import { requestHandler } from './RequestHandler';

export const describeGroups = {
  ...DESCRIBE_GROUPS,
  newest: { '0.8': null, '0.9': 0, '0.10.2': 0, '1.1': 1, '3.9': 5, '4': 6 },
} satisfies Api<unknown, never>;

/** The authorized operations on a group, as a bit mask. There is no authorizer, so all operations are allowed. */
const GROUP_OPERATIONS = 0x0148;
/** The authorized operations on a group in Kafka 4, which adds describing and altering the group's configuration. */
export const GROUP_OPERATIONS_OF_4 = 0x0d48;
const FIRST_WITH_UNKNOWN_GROUP = 6;

export const describeGroupsHandler = requestHandler(describeGroups, {
  respond: ({ groups: groupIds, includeAuthorizedOperations }, { brokerId, generation, groups, header }) => ({
    groups: groupIds.map((groupId) => {
      const errorCode = groups.refusal(groupId, brokerId);
      if (errorCode !== null) return { errorCode, groupId };
      const described = groups.describeGroup(groupId);
      const isClassic = described.type === 'classic';
      const { state, protocolType, protocol, members } = isClassic ? described : UNKNOWN_GROUP;
      if (state === 'Dead' && header.version >= FIRST_WITH_UNKNOWN_GROUP) {
        const errorMessage = isClassic
          ? `Group ${groupId} not found.`
          : `Group ${groupId} needs ConsumerGroupDescribe.`;
        return { errorCode: GROUP_ID_NOT_FOUND, errorMessage, groupId, groupState: state };
      }
      const authorizedOperations = generation === '4' ? GROUP_OPERATIONS_OF_4 : GROUP_OPERATIONS;
      return {
        errorCode: NONE,
        groupId,
        groupState: state,
        protocolType,
        protocolData: protocol,
        ...(includeAuthorizedOperations && { authorizedOperations }),
        members: members.map(({ metadata, assignment, ...member }) => ({
          ...member,
          memberMetadata: metadata,
          memberAssignment: assignment,
        })),
      };
    }),
  }),

  fail: ({ groups }, errorCode) => ({ groups: groups.map((groupId) => ({ errorCode, groupId })) }),
});
