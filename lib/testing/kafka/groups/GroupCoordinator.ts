import { javaHash } from '../../util/HashOrder';
import type { RandomNumbers } from '../../util/RandomNumbers';
import type { KafkaState, PartitionState } from '../cluster/KafkaState';
import { OFFSETS_TOPIC } from '../cluster/Topic';
import {
  GROUP_ID_NOT_FOUND,
  INVALID_GROUP_ID,
  NON_EMPTY_GROUP,
  NONE,
  NOT_COORDINATOR,
} from '../protocol/errorCodes';
import { Group } from './Group';
import { describe, type DescribedGroup, type StoredGroup, UNKNOWN_GROUP } from './groupSnapshots';
import { GROUP_TRAITS, type GroupTraits } from './GroupTraits';
import { OffsetStore, type StoredOffset } from './OffsetStore';

const NO_LEADER = -1;
const NO_LEADER_EPOCH = -1;
const MIN_INT32 = -0x8000_0000;

/**
 * The group coordinators of all brokers. The leader of a group's partition of the offsets topic coordinates the group;
 * all other brokers refuse it.
 */
export class GroupCoordinator {
  readonly offsets = new OffsetStore();
  readonly traits: GroupTraits;
  readonly #cluster: Pick<KafkaState, 'topics' | 'property'>;
  readonly #random: RandomNumbers;
  readonly #groups = new Map<string, Group>();
  /** Partitions of the offsets topic whose leaders are watched, with the function that ends the watch. */
  readonly #watched = new Map<PartitionState, () => void>();

  /** @param random - draws member ids */
  constructor(cluster: Pick<KafkaState, 'generation' | 'topics' | 'property'>, random: RandomNumbers) {
    this.#cluster = cluster;
    this.#random = random;
    this.traits = GROUP_TRAITS[cluster.generation];
  }

  /** The error code for a request to a broker that does not coordinate the group; null if it does. */
  refusal(groupId: string, brokerId: number): number | null {
    return coordinatorPartition(this.#cluster, groupId)?.leader === brokerId ? null : NOT_COORDINATOR;
  }

  /** The same for SyncGroup, Heartbeat and LeaveGroup, which also check the group id in some releases. */
  refusalOfMembers(groupId: string, brokerId: number): number | null {
    if (groupId === '' && this.traits.refusesEmptyId) return INVALID_GROUP_ID;
    return this.refusal(groupId, brokerId);
  }

  /** After a change of the leader, the group is restored from what its previous coordinator stored. */
  find(groupId: string): Group | undefined {
    const group = this.#groups.get(groupId);
    if (group === undefined) return undefined;
    if (group.state !== 'Dead' && group.leaderEpoch === this.#leaderEpochOf(groupId)) return group;
    this.#groups.delete(groupId);
    if (group.state === 'Dead') return undefined;
    group.unload();
    const isKnown = group.stored !== undefined || this.offsets.has(groupId);
    return isKnown ? this.create(groupId, group.stored) : undefined;
  }

  create(groupId: string, stored?: StoredGroup): Group {
    const group = new Group(groupId, {
      traits: this.traits,
      random: this.#random,
      initialDelayMs: () => Number(this.#cluster.property('group.initial.rebalance.delay.ms')),
      leaderEpoch: this.#leaderEpochOf(groupId),
      isServed: ({ id, leaderEpoch }) => this.#isServed(id, leaderEpoch),
      stored,
    });
    this.#groups.set(groupId, group);
    this.#watch(coordinatorPartition(this.#cluster, groupId));
    return group;
  }

  /** Deletes a group without members, with its offsets. Returns the error code. */
  delete(groupId: string): number {
    const group = this.find(groupId);
    if (group === undefined) return GROUP_ID_NOT_FOUND;
    if (group.state !== 'Empty') return NON_EMPTY_GROUP;
    group.end();
    this.#groups.delete(groupId);
    this.offsets.removeGroup(groupId);
    return NONE;
  }

  /** An unknown group is described as "Dead". */
  describeGroup(groupId: string): DescribedGroup {
    const group = this.find(groupId);
    return group === undefined ? UNKNOWN_GROUP : describe(group);
  }

  /** What the group has committed with its coordinator, by topic and partition; not what is in ZooKeeper. */
  committedOffsets(groupId: string): ReadonlyMap<string, ReadonlyMap<number, StoredOffset>> {
    return this.offsets.topicsOf(groupId);
  }

  /** The groups that this broker coordinates. */
  groupsOf(brokerId: number): readonly Group[] {
    const ids = [...this.#groups.keys()].filter((id) => this.refusal(id, brokerId) === null);
    return ids.flatMap((id) => this.find(id) ?? []);
  }

  /** Removes the offsets of a deleted topic; 0.8 and 0.9 keep them. */
  topicDeleted(topic: string): void {
    if (this.traits.keepsEmptyGroups) this.offsets.removeTopic(topic);
  }

  /** Stops all timers; requests that wait get no response. */
  stop(): void {
    for (const unsubscribe of this.#watched.values()) unsubscribe();
    this.#watched.clear();
    for (const group of this.#groups.values()) group.end();
    this.#groups.clear();
  }

  /** Moves groups as soon as the leader changes, so that no request waits for the previous coordinator. */
  #watch(partition: PartitionState | undefined): void {
    if (partition === undefined || this.#watched.has(partition)) return;
    const moved = (): void => {
      for (const id of [...this.#groups.keys()]) this.find(id);
    };
    this.#watched.set(partition, partition.onLeaderChange(moved));
  }

  #isServed(groupId: string, leaderEpoch: number): boolean {
    const partition = coordinatorPartition(this.#cluster, groupId);
    return partition?.leaderEpoch === leaderEpoch && partition.leader !== NO_LEADER;
  }

  #leaderEpochOf(groupId: string): number {
    return coordinatorPartition(this.#cluster, groupId)?.leaderEpoch ?? NO_LEADER_EPOCH;
  }
}

/** The group's partition of the offsets topic; undefined if the topic does not exist. */
export function coordinatorPartition(
  { topics }: Pick<KafkaState, 'topics'>,
  groupId: string,
): PartitionState | undefined {
  const { partitions = [] } = topics.get(OFFSETS_TOPIC) ?? {};
  const hash = javaHash(groupId);
  // The smallest int has no positive counterpart; Kafka uses 0 instead.
  const distance = hash === MIN_INT32 ? 0 : Math.abs(hash);
  return partitions[distance % partitions.length];
}
