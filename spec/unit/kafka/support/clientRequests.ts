import { apiVersionsRequest } from '../../../../lib/kafka/protocol/apiVersions';
import { consumerGroupDescribeRequest } from '../../../../lib/kafka/protocol/consumerGroupDescribe';
import { consumerGroupHeartbeatRequest } from '../../../../lib/kafka/protocol/consumerGroupHeartbeat';
import { deleteGroupRequest } from '../../../../lib/kafka/protocol/deleteGroups';
import { describeConfigRequest } from '../../../../lib/kafka/protocol/describeConfigs';
import { describeGroupsRequest } from '../../../../lib/kafka/protocol/describeGroups';
import { fetchRequest, type FetchArguments } from '../../../../lib/kafka/protocol/fetch';
import { findCoordinatorRequest } from '../../../../lib/kafka/protocol/findCoordinator';
import {
  heartbeatRequest,
  joinGroupRequest,
  leaveGroupRequest,
  syncGroupRequest,
} from '../../../../lib/kafka/protocol/groupRequests';
import { listGroupsRequest } from '../../../../lib/kafka/protocol/listGroups';
import { listOffsetsRequest } from '../../../../lib/kafka/protocol/listOffsets';
import { metadataRequest } from '../../../../lib/kafka/protocol/metadata';
import { offsetCommitRequest } from '../../../../lib/kafka/protocol/offsetCommit';
import { offsetDeleteRequest } from '../../../../lib/kafka/protocol/offsetDelete';
import { offsetFetchRequest } from '../../../../lib/kafka/protocol/offsetFetch';
import { offsetForLeaderEpochRequest } from '../../../../lib/kafka/protocol/offsetForLeaderEpoch';
import { saslAuthenticateRequest, saslHandshakeRequest } from '../../../../lib/kafka/protocol/saslRequests';
import type { Api, KafkaRequest } from '../../../../lib/kafka/protocol/wire';

const AT = { topic: 't', partition: 0 };
const MEMBER = { group: 'g', memberId: 'm', instanceId: 'i', generationId: 1 };
const BYTES = Buffer.from([1, 2]);

export const FETCH_ARGUMENTS: FetchArguments = {
  maxWaitMs: 100,
  minBytes: 1,
  maxBytes: 5000,
  isolationLevel: 'read_committed',
  partitions: [{ ...AT, offset: 0, maxBytes: 1000 }],
};

/** One request of each kind that the client sends. */
export const CLIENT_REQUESTS: readonly KafkaRequest<unknown>[] = [
  apiVersionsRequest(),
  consumerGroupDescribeRequest(['g']),
  consumerGroupHeartbeatRequest({
    ...{ group: 'g', memberId: 'm', memberEpoch: 1, instanceId: 'i', rackId: 'r', rebalanceTimeoutMs: 2 },
    ...{ topics: ['t'], assignor: 'range', owned: [] },
  }),
  deleteGroupRequest('g'),
  describeConfigRequest({ group: 'g' }, 'n'),
  describeGroupsRequest(['g']),
  fetchRequest(FETCH_ARGUMENTS),
  findCoordinatorRequest('g'),
  heartbeatRequest(MEMBER),
  joinGroupRequest({
    ...MEMBER,
    sessionTimeoutMs: 1,
    rebalanceTimeoutMs: 2,
    protocols: [{ name: 'range', metadata: BYTES }],
  }),
  leaveGroupRequest(MEMBER),
  syncGroupRequest(MEMBER, new Map([['m', BYTES]])),
  listGroupsRequest(),
  listOffsetsRequest([{ ...AT, time: 'largest' }], 'read_committed'),
  metadataRequest(['t']),
  offsetCommitRequest('g', [{ ...AT, nextOffset: 1 }], MEMBER),
  offsetDeleteRequest('g', [AT]),
  offsetFetchRequest('g', [AT], { requireStable: true }),
  offsetForLeaderEpochRequest([{ ...AT, currentLeaderEpoch: 2, leaderEpoch: 1 }]),
  saslAuthenticateRequest(BYTES),
  saslHandshakeRequest('PLAIN'),
];

export function clientVersionsOf({ clientVersions: { min, max } }: Api): number[] {
  return Array.from({ length: max - min + 1 }, (_, index) => min + index);
}
