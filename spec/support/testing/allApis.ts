import type { Api } from '../../../lib/testing/kafka/protocol/Api';
import { apiVersions } from '../../../lib/testing/kafka/requests/apiVersions';
import { deleteGroups } from '../../../lib/testing/kafka/requests/deleteGroups';
import { describeGroups } from '../../../lib/testing/kafka/requests/describeGroups';
import { fetch } from '../../../lib/testing/kafka/requests/fetch';
import { findCoordinator } from '../../../lib/testing/kafka/requests/findCoordinator';
import { heartbeat } from '../../../lib/testing/kafka/requests/heartbeat';
import { initProducerId } from '../../../lib/testing/kafka/requests/initProducerId';
import { joinGroup } from '../../../lib/testing/kafka/requests/joinGroup';
import { leaveGroup } from '../../../lib/testing/kafka/requests/leaveGroup';
import { listGroups } from '../../../lib/testing/kafka/requests/listGroups';
import { listOffsets } from '../../../lib/testing/kafka/requests/listOffsets';
import { metadata } from '../../../lib/testing/kafka/requests/metadata';
import { offsetCommit } from '../../../lib/testing/kafka/requests/offsetCommit';
import { offsetDelete } from '../../../lib/testing/kafka/requests/offsetDelete';
import { offsetFetch } from '../../../lib/testing/kafka/requests/offsetFetch';
import { produce } from '../../../lib/testing/kafka/requests/produce';
import { syncGroup } from '../../../lib/testing/kafka/requests/syncGroup';
import type { Type } from '../../../lib/kafka/protocol/encoding/types';

/** An API whose request and response can both be read and written. */
export interface TwoWayApi extends Api<unknown, never> {
  readonly request: Type<unknown, never>;
  readonly response: Type<unknown, never>;
}

/**
 * The APIs whose definitions the specs compare with the schemas of Kafka 3.9.1. The embedded brokers support these and
 * a few more.
 */
export const ALL_APIS: readonly TwoWayApi[] = [
  produce,
  fetch,
  listOffsets,
  metadata,
  offsetCommit,
  offsetFetch,
  findCoordinator,
  joinGroup,
  heartbeat,
  leaveGroup,
  syncGroup,
  describeGroups,
  listGroups,
  apiVersions,
  initProducerId,
  deleteGroups,
  offsetDelete,
];
