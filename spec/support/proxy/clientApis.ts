import { API_VERSIONS } from '../../../lib/kafka/protocol/apiVersions';
import { CONSUMER_GROUP_DESCRIBE } from '../../../lib/kafka/protocol/consumerGroupDescribe';
import { CONSUMER_GROUP_HEARTBEAT } from '../../../lib/kafka/protocol/consumerGroupHeartbeat';
import { DELETE_GROUPS } from '../../../lib/kafka/protocol/deleteGroups';
import { DESCRIBE_CONFIGS } from '../../../lib/kafka/protocol/describeConfigs';
import { DESCRIBE_GROUPS } from '../../../lib/kafka/protocol/describeGroups';
import { FETCH } from '../../../lib/kafka/protocol/fetch';
import { FIND_COORDINATOR } from '../../../lib/kafka/protocol/findCoordinator';
import { HEARTBEAT, JOIN_GROUP, LEAVE_GROUP, SYNC_GROUP } from '../../../lib/kafka/protocol/groupRequests';
import { LIST_GROUPS } from '../../../lib/kafka/protocol/listGroups';
import { LIST_OFFSETS } from '../../../lib/kafka/protocol/listOffsets';
import { METADATA } from '../../../lib/kafka/protocol/metadata';
import { OFFSET_COMMIT } from '../../../lib/kafka/protocol/offsetCommit';
import { OFFSET_DELETE } from '../../../lib/kafka/protocol/offsetDelete';
import { OFFSET_FETCH } from '../../../lib/kafka/protocol/offsetFetch';
import { OFFSET_FOR_LEADER_EPOCH } from '../../../lib/kafka/protocol/offsetForLeaderEpoch';
import { SASL_AUTHENTICATE, SASL_HANDSHAKE } from '../../../lib/kafka/protocol/saslRequests';

/** The definitions of all Kafka APIs that this library calls, by API name. */
export const CLIENT_APIS = {
  ApiVersions: API_VERSIONS,
  ConsumerGroupDescribe: CONSUMER_GROUP_DESCRIBE,
  ConsumerGroupHeartbeat: CONSUMER_GROUP_HEARTBEAT,
  DeleteGroups: DELETE_GROUPS,
  DescribeConfigs: DESCRIBE_CONFIGS,
  DescribeGroups: DESCRIBE_GROUPS,
  Fetch: FETCH,
  FindCoordinator: FIND_COORDINATOR,
  Heartbeat: HEARTBEAT,
  JoinGroup: JOIN_GROUP,
  LeaveGroup: LEAVE_GROUP,
  SyncGroup: SYNC_GROUP,
  ListGroups: LIST_GROUPS,
  ListOffsets: LIST_OFFSETS,
  Metadata: METADATA,
  OffsetCommit: OFFSET_COMMIT,
  OffsetDelete: OFFSET_DELETE,
  OffsetFetch: OFFSET_FETCH,
  OffsetForLeaderEpoch: OFFSET_FOR_LEADER_EPOCH,
  SaslAuthenticate: SASL_AUTHENTICATE,
  SaslHandshake: SASL_HANDSHAKE,
};

export type ClientApiName = keyof typeof CLIENT_APIS;
