import { field, struct } from './encoding/struct';
import { array, int16, int32, int8, nullableString, string } from './encoding/types';
import type { BrokerAddress } from './metadata';
import { type Api, declaredRequest, type KafkaRequest } from './wire';

/** From version 4 on, one request asks for several keys. */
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
  /** Meaningless if there is an error. */
  readonly coordinator: BrokerAddress;
}

/** Finds the broker that coordinates a group. 0.8.1 does not know the request and closes the connection. */
export function findCoordinatorRequest(group: string): KafkaRequest<FoundCoordinator> {
  return declaredRequest(FIND_COORDINATOR, { key: group }, ({ errorCode, nodeId, host, port }) => ({
    errorCode,
    coordinator: { id: nodeId, host, port },
  }));
}

/** The first request for any coordinator makes the brokers create it. */
export const OFFSETS_TOPIC = '__consumer_offsets';
