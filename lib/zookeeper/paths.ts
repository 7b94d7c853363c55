import type { TopicPartition } from '../common/types';

/** The paths of the connector's data, relative to the chroot. */
export const BROKER_IDS_PATH = '/brokers/ids';
export const BROKER_TOPICS_PATH = '/brokers/topics';
export const CLUSTER_ID_PATH = '/cluster/id';
/** Created by the KRaft controller when the brokers begin to move away from ZooKeeper (KIP-866). */
export const KRAFT_MOVE_PATH = '/migration';
/** The parent of all groups. */
export const CONSUMERS_PATH = '/consumers';

export function brokerPath(id: number): string {
  return `${BROKER_IDS_PATH}/${id}`;
}

export function topicPath(topic: string): string {
  return `${BROKER_TOPICS_PATH}/${topic}`;
}

/** Created by the controller as soon as the partition has its first leader. */
export function partitionPath(topic: string, partition: number): string {
  return `${topicPath(topic)}/partitions/${partition}`;
}

/** Exists while the brokers delete the topic: from before the first replica is deleted until after the last one. */
export function deletedTopicPath(topic: string): string {
  return `/admin/delete_topics/${topic}`;
}

/** The nodes of one consumer group. The group's name must have been checked. */
export class GroupPaths {
  readonly root: string;
  /** The parent of the ephemeral registrations. */
  readonly ids: string;
  /** The parent of the ephemeral owner nodes, with one child per topic. */
  readonly owners: string;
  /** The parent of the stored offsets, with one child per topic. */
  readonly offsets: string;
  /** The state of a migration, and the parent of its other nodes. */
  readonly migration: string;
  /** The id of the group's cluster, if the brokers have left none in ZooKeeper. */
  readonly migrationCluster: string;

  constructor(group: string) {
    this.root = `${CONSUMERS_PATH}/${group}`;
    this.ids = `${this.root}/ids`;
    this.owners = `${this.root}/owners`;
    this.offsets = `${this.root}/offsets`;
    this.migration = `${this.root}/migration`;
    this.migrationCluster = `${this.migration}/cluster`;
  }

  id(consumerId: string): string {
    return `${this.ids}/${consumerId}`;
  }

  ownersOf(topic: string): string {
    return `${this.owners}/${topic}`;
  }

  owner(topic: string, partition: number): string {
    return `${this.ownersOf(topic)}/${partition}`;
  }

  offsetsOf(topic: string): string {
    return `${this.offsets}/${topic}`;
  }

  offset(topic: string, partition: number): string {
    return `${this.offsetsOf(topic)}/${partition}`;
  }
}

/** The partitions that these children of a topic's node stand for. Members ignore other names, such as those of Kafka 0.7. */
export function partitionsNamed(topic: string, names: readonly string[]): TopicPartition[] {
  return names
    .filter((name) => /^(0|[1-9]\d{0,8})$/.test(name))
    .map((name) => ({ topic, partition: Number(name) }));
}

/**
 * Kafka's rule. Since 0.10, brokers reject names of more than 249 characters. 0.8 allowed 255, and such topics still
 * exist.
 */
export function isLegalTopicName(name: string): boolean {
  return /^[a-zA-Z0-9._-]{1,255}$/.test(name) && name !== '.' && name !== '..';
}

/**
 * The first character that ZooKeeper does not allow in a path: control characters, private use, or outside the basic
 * plane.
 */
export function illegalPathCharacter(path: string): string | undefined {
  return /[\p{Cc}\ud800-\uf8ff\ufff0-\u{10ffff}]/u.exec(path)?.[0];
}
