import { apiVersionsHandler } from './apiVersions';
import { consumerGroupDescribeHandler } from './consumerGroupDescribe';
import { consumerGroupHeartbeatHandler } from './consumerGroupHeartbeat';
import { deleteGroupsHandler } from './deleteGroups';
import { describeConfigsHandler } from './describeConfigs';
import { describeGroupsHandler } from './describeGroups';
import { fetchHandler } from './fetch';
import { findCoordinatorHandler } from './findCoordinator';
import { heartbeatHandler } from './heartbeat';
import { initProducerIdHandler } from './initProducerId';
import { joinGroupHandler } from './joinGroup';
import { leaveGroupHandler } from './leaveGroup';
import { listGroupsHandler } from './listGroups';
import { listOffsetsHandler } from './listOffsets';
import { metadataHandler } from './metadata';
import { offsetCommitHandler } from './offsetCommit';
import { offsetDeleteHandler } from './offsetDelete';
import { offsetFetchHandler } from './offsetFetch';
import { offsetForLeaderEpochHandler } from './offsetForLeaderEpoch';
import { produceHandler } from './produce';
import type { RequestHandler } from './RequestHandler';
import { syncGroupHandler } from './syncGroup';

/** The handlers of all requests that embedded brokers support, keyed by API name. */
export const HANDLERS = {
  Produce: produceHandler,
  Fetch: fetchHandler,
  ListOffsets: listOffsetsHandler,
  Metadata: metadataHandler,
  OffsetCommit: offsetCommitHandler,
  OffsetFetch: offsetFetchHandler,
  FindCoordinator: findCoordinatorHandler,
  JoinGroup: joinGroupHandler,
  Heartbeat: heartbeatHandler,
  LeaveGroup: leaveGroupHandler,
  SyncGroup: syncGroupHandler,
  DescribeGroups: describeGroupsHandler,
  ListGroups: listGroupsHandler,
  ApiVersions: apiVersionsHandler,
  InitProducerId: initProducerIdHandler,
  OffsetForLeaderEpoch: offsetForLeaderEpochHandler,
  DescribeConfigs: describeConfigsHandler,
  DeleteGroups: deleteGroupsHandler,
  OffsetDelete: offsetDeleteHandler,
  ConsumerGroupHeartbeat: consumerGroupHeartbeatHandler,
  ConsumerGroupDescribe: consumerGroupDescribeHandler,
};

/** The request handlers, keyed by numeric API key. */
export const HANDLERS_BY_KEY: ReadonlyMap<number, RequestHandler<unknown, unknown>> = new Map(
  Object.values(HANDLERS).map((one): [number, RequestHandler<unknown, unknown>] => [one.api.key, one]),
);
