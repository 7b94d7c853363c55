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

/** The layout of Metadata. Null in `topics` requests all topics. Version 0 uses an empty list for that instead. */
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
  /** The id of the broker that leads the partition, or -1 if there is no leader. */
  readonly leader: number;
  /**
   * The leader epoch. It is NO_EPOCH before Metadata v9, because older brokers may report a stale epoch during a
   * partition reassignment.
   */
  readonly leaderEpoch: number;
  /** The ids of the brokers that have a replica of the partition. Metadata v0 omits brokers that are down. */
  readonly replicas: readonly number[];
}

export interface TopicMetadata {
  readonly name: string;
  /** The topic id. Null if the topic has no id, or if the broker does not support Metadata v10. */
  readonly id: string | null;
  /** True for Kafka's internal topics. Always false in Metadata v0, which lacks the field. */
  readonly isInternal: boolean;
  readonly errorCode: number;
  readonly partitions: readonly PartitionMetadata[];
}

export interface ClusterMetadata {
  /** The cluster id. Null if the broker does not support Metadata v2. */
  readonly clusterId: string | null;
  readonly brokers: readonly BrokerAddress[];
  readonly topics: readonly TopicMetadata[];
}

const FIRST_WITH_NULL_FOR_ALL = 1;
const FIRST_WITHOUT_CREATION = 4;
const FIRST_WITH_RELIABLE_EPOCHS = 9;

/**
 * Returns true if a Metadata request to this broker could create the topics that it names. Before Metadata v4, a client
 * cannot opt out of automatic topic creation.
 */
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
