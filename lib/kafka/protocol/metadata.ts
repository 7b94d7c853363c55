import { field, struct } from './encoding/struct';
import {
  array,
  bool,
  int16,
  int32,
  NO_UUID,
  nullableArray,
  nullableString,
  string,
  uuid,
} from './encoding/types';
import { NO_EPOCH } from './leaderEpoch';
import { UNKNOWN_OPERATIONS } from './sharedLayouts';
import { type Api, declaredRequest, type KafkaRequest } from './wire';

/** Null asks for all topics; version 0 has no null and uses the empty list instead. */
export const METADATA = {
  key: 3,
  name: 'Metadata',
  flexibleSince: 9,
  clientVersions: { min: 0, max: 12 },
  request: struct({
    topics: field(
      nullableArray(
        struct({
          topicId: field(uuid, { since: 10 }),
          name: field(nullableString, { nullableSince: 10, fallback: '' }),
        }),
      ),
      { nullableSince: 1, fallback: [] },
    ),
    allowAutoTopicCreation: field(bool, { since: 4, fallback: true }),
    includeClusterAuthorizedOperations: field(bool, { since: 8, until: 10 }),
    includeTopicAuthorizedOperations: field(bool, { since: 8 }),
  }),
  response: struct({
    throttleTimeMs: field(int32, { since: 3 }),
    brokers: field(
      array(
        struct({
          nodeId: field(int32),
          host: field(string),
          port: field(int32),
          rack: field(nullableString, { since: 1 }),
        }),
      ),
    ),
    clusterId: field(nullableString, { since: 2 }),
    controllerId: field(int32, { since: 1, fallback: -1 }),
    topics: field(
      array(
        struct({
          errorCode: field(int16),
          name: field(nullableString, { nullableSince: 12, fallback: '' }),
          topicId: field(uuid, { since: 10 }),
          isInternal: field(bool, { since: 1 }),
          partitions: field(
            array(
              struct({
                errorCode: field(int16),
                partitionIndex: field(int32),
                leaderId: field(int32),
                leaderEpoch: field(int32, { since: 7, fallback: -1 }),
                replicaNodes: field(array(int32)),
                isrNodes: field(array(int32)),
                offlineReplicas: field(array(int32), { since: 5 }),
              }),
            ),
          ),
          topicAuthorizedOperations: field(int32, { since: 8, fallback: UNKNOWN_OPERATIONS }),
        }),
      ),
    ),
    clusterAuthorizedOperations: field(int32, { since: 8, until: 10, fallback: UNKNOWN_OPERATIONS }),
    errorCode: field(int16, { since: 13 }),
  }),
} satisfies Api;

export interface BrokerAddress {
  readonly id: number;
  readonly host: string;
  readonly port: number;
}

export interface PartitionMetadata {
  readonly id: number;
  readonly errorCode: number;
  /** Broker id, or -1 if there is no leader. */
  readonly leader: number;
  /** NO_EPOCH before version 9: those brokers may report an outdated epoch during a reassignment. */
  readonly leaderEpoch: number;
  /** Ids of the brokers that the partition is assigned to. Version 0 omits those that are down. */
  readonly replicas: readonly number[];
}

export interface TopicMetadata {
  readonly name: string;
  /** Null before version 10, and for a topic without an id. */
  readonly id: string | null;
  /** False before version 1. */
  readonly isInternal: boolean;
  readonly errorCode: number;
  readonly partitions: readonly PartitionMetadata[];
}

export interface ClusterMetadata {
  /** Null before version 2. */
  readonly clusterId: string | null;
  readonly brokers: readonly BrokerAddress[];
  readonly topics: readonly TopicMetadata[];
}

const FIRST_WITH_NULL_FOR_ALL = 1;
const FIRST_WITHOUT_CREATION = 4;
const FIRST_WITH_RELIABLE_EPOCHS = 9;

/** Whether a broker with automatic topic creation creates the unknown topics that a request names. */
export function mayCreateTopics(versions: { of(api: Api): number | null }): boolean {
  return (versions.of(METADATA) ?? 0) < FIRST_WITHOUT_CREATION;
}

/** Requests the brokers, and the partitions and leaders of `topics` or of all topics. See {@link mayCreateTopics}. */
export function metadataRequest(topics: readonly string[] | 'all'): KafkaRequest<ClusterMetadata> {
  const fields = {
    topics: topics === 'all' ? null : topics.map((name) => ({ name })),
    allowAutoTopicCreation: false,
  };
  return {
    ...declaredRequest(METADATA, fields, (response, version) => ({
      clusterId: response.clusterId,
      brokers: response.brokers.map(({ nodeId, host, port }) => ({ id: nodeId, host, port })),
      topics: response.topics.map(({ name, topicId, isInternal, errorCode, partitions }) => ({
        name: name ?? '',
        id: topicId === NO_UUID ? null : topicId,
        isInternal,
        errorCode,
        partitions: partitions.map((partition) => ({
          id: partition.partitionIndex,
          errorCode: partition.errorCode,
          leader: partition.leaderId,
          leaderEpoch: version >= FIRST_WITH_RELIABLE_EPOCHS ? partition.leaderEpoch : NO_EPOCH,
          replicas: partition.replicaNodes,
        })),
      })),
    })),
    minVersion: topics.length === 0 ? FIRST_WITH_NULL_FOR_ALL : 0,
  };
}
