import type { TopicPartition } from '../common/types';

/** The paths of the znodes that the connector uses, relative to the chroot. */
export const BROKER_IDS_PATH = '/brokers/ids';
export const BROKER_TOPICS_PATH = '/brokers/topics';
export const CLUSTER_ID_PATH = '/cluster/id';
/** The znode that the KRaft controller creates when the cluster starts migrating from ZooKeeper to KRaft (KIP-866). */
export const KRAFT_MOVE_PATH = '/migration';
/** The parent znode of all consumer groups. */
export const CONSUMERS_PATH = '/consumers';

export function brokerPath(id: number): string {
  return `${BROKER_IDS_PATH}/${id}`;
}

export function topicPath(topic: string): string {
  return `${BROKER_TOPICS_PATH}/${topic}`;
}

/** Returns the path of a partition's znode, which the controller creates when the partition gets its first leader. */
export function partitionPath(topic: string, partition: number): string {
  return `${topicPath(topic)}/partitions/${partition}`;
}

/**
 * Returns the path of the znode that marks a topic as being deleted. The znode exists from before the first replica is
 * deleted until after the last replica is deleted.
 */
export function deletedTopicPath(topic: string): string {
  return `/admin/delete_topics/${topic}`;
}

/** The znode paths of one consumer group. The caller must have validated the group name. */
export class GroupPaths {
  readonly root: string;
  /** The parent of the ephemeral znodes with which the members register. */
  readonly ids: string;
  /** The parent of the ephemeral znodes that record which member owns each partition. It has one child per topic. */
  readonly owners: string;
  /** The parent of the ephemeral znodes with which members announce that they wait for a slow owner. */
  readonly announcements: string;
  /** The parent of the stored offsets, with one child per topic. */
  readonly offsets: string;
  /**
   * The znode that holds the state of the group's migration from ZooKeeper to the group coordinator, or back. The
   * migration's other znodes are below it, except for the partition locks, which are below `owners`.
   */
  readonly migration: string;
  /**
   * The znode in which a migration records the Kafka cluster id, if the brokers have not stored that id in ZooKeeper.
   */
  readonly migrationCluster: string;

  constructor(group: string) {
    this.root = `${CONSUMERS_PATH}/${group}`;
    this.ids = `${this.root}/ids`;
    this.owners = `${this.root}/owners`;
    this.announcements = `${this.root}/patient`;
    this.offsets = `${this.root}/offsets`;
    this.migration = `${this.root}/migration`;
    this.migrationCluster = `${this.migration}/cluster`;
  }

  id(consumerId: string): string {
    return `${this.ids}/${consumerId}`;
  }

  announcement(consumerId: string): string {
    return `${this.announcements}/${consumerId}`;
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

/**
 * Converts the child names of a group's `owners/[topic]` or `offsets/[topic]` znode to partitions. Names that are not
 * partition numbers, such as the `broker-partition` names of Kafka 0.7, are ignored.
 */
export function partitionsNamed(topic: string, names: readonly string[]): TopicPartition[] {
  return names
    .filter((name) => /^(0|[1-9]\d{0,8})$/.test(name))
    .map((name) => ({ topic, partition: Number(name) }));
}

/**
 * Returns true if Kafka allows this topic name. Up to 255 characters are accepted: brokers since 0.10 allow only 249,
 * but longer topics that were created with 0.8 still exist.
 */
export function isLegalTopicName(name: string): boolean {
  return /^[a-zA-Z0-9._-]{1,255}$/.test(name) && name !== '.' && name !== '..';
}

/**
 * Returns the first character in `path` that ZooKeeper does not allow, or undefined if there is none. ZooKeeper forbids
 * control characters, private-use characters, and characters outside the Basic Multilingual Plane.
 */
export function illegalPathCharacter(path: string): string | undefined {
  return /[\p{Cc}\ud800-\uf8ff\ufff0-\u{10ffff}]/u.exec(path)?.[0];
}
