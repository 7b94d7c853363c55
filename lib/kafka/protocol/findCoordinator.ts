import { field, struct } from './encoding/struct';
import { array, int16, int32, int8, nullableString, string } from './encoding/types';
import type { BrokerAddress } from './metadata';
import { type Api, declaredRequest, type KafkaRequest } from './wire';

/** The layout of FindCoordinator. Since version 4, one request can look up several groups. */
export const FIND_COORDINATOR = {
  key: 10,
  name: 'FindCoordinator',
  flexibleSince: 3,
  clientVersions: { min: 0, max: 3 },
  request: struct({
    key: field(string, { until: 3 }),
    keyType: field(int8, { since: 1 }),
    coordinatorKeys: field(array(string), { since: 4 }),
  }),
  response: struct({
    throttleTimeMs: field(int32, { since: 1 }),
    errorCode: field(int16, { until: 3 }),
    errorMessage: field(nullableString, { since: 1, until: 3, fallback: '' }),
    nodeId: field(int32, { until: 3 }),
    host: field(string, { until: 3 }),
    port: field(int32, { until: 3 }),
    coordinators: field(
      array(
        struct({
          key: field(string),
          nodeId: field(int32),
          host: field(string),
          port: field(int32),
          errorCode: field(int16),
          errorMessage: field(nullableString, { fallback: '' }),
        }),
      ),
      { since: 4 },
    ),
  }),
} satisfies Api;

export interface FoundCoordinator {
  readonly errorCode: number;
  /** The address of the coordinator. It is valid only if `errorCode` is 0. */
  readonly coordinator: BrokerAddress;
}

/** Finds the broker that coordinates a group. 0.8.1 does not know the request and closes the connection. */
export function findCoordinatorRequest(group: string): KafkaRequest<FoundCoordinator> {
  return declaredRequest(FIND_COORDINATOR, { key: group }, ({ errorCode, nodeId, host, port }) => ({
    errorCode,
    coordinator: { id: nodeId, host, port },
  }));
}

/**
 * The internal topic for committed offsets. Brokers create it when they receive their first FindCoordinator request.
 */
export const OFFSETS_TOPIC = '__consumer_offsets';
