import { Deadline } from '../../util/Deadline';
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
import { ConsumerGroup } from './consumer/ConsumerGroup';
import { downgraded, upgradedMembers } from './consumer/conversion';
import { Refusal } from './consumer/Refusal';
import { Group } from './classic/Group';
import { describe, type DescribedGroup, UNKNOWN_GROUP } from './groupSnapshots';
import type { StoredGroup } from './classic/storedGroup';
import { GROUP_TRAITS, type GroupTraits } from './classic/GroupTraits';
import { expiryOf } from './offsetExpiry';
import { OffsetStore, type StoredOffset } from './OffsetStore';

const NO_LEADER = -1;
const NO_LEADER_EPOCH = -1;
const MIN_INT32 = -0x8000_0000;
/** Node fires longer timers at once. */
const MAX_DELAY_MS = 0x7fff_ffff;

/**
 * The group coordinators of all brokers. The leader of a group's partition of the offsets topic coordinates the group;
 * all other brokers refuse it.
 */
export class GroupCoordinator {
  readonly offsets = new OffsetStore();
  readonly traits: GroupTraits;
  readonly #cluster: Pick<KafkaState, 'topics' | 'property'>;
  readonly #random: RandomNumbers;
  readonly #groups = new Map<string, Group | ConsumerGroup>();
  /** Partitions of the offsets topic whose leaders are watched, with the function that ends the watch. */
  readonly #watched = new Map<PartitionState, () => void>();
  readonly #nextExpiry = new Deadline();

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
  find(groupId: string): Group | ConsumerGroup | undefined {
    const group = this.#groups.get(groupId);
    if (group === undefined) return undefined;
    const leaderEpoch = this.#leaderEpochOf(groupId);
    if (group.state !== 'Dead' && group.leaderEpoch === leaderEpoch) return group;
    if (group.type === 'consumer') {
      group.moveTo(leaderEpoch);
      return group;
    }
    this.#groups.delete(groupId);
    if (group.state === 'Dead') return undefined;
    group.unload();
    const isKnown = group.stored !== undefined || this.offsets.has(groupId);
    return isKnown ? this.create(groupId, group.stored) : undefined;
  }

  /** Creates a classic group, in the place of any other. */
  create(groupId: string, stored?: StoredGroup): Group {
    const group = new Group(groupId, {
      traits: this.traits,
      random: this.#random,
      initialDelayMs: () => Number(this.#cluster.property('group.initial.rebalance.delay.ms')),
      leaderEpoch: this.#leaderEpochOf(groupId),
      isServed: ({ id, leaderEpoch }) => this.#isServed(id, leaderEpoch),
      stored,
    });
    this.#add(group);
    return group;
  }

  findConsumerGroup(groupId: string): ConsumerGroup | Refusal {
    const group = this.find(groupId);
    if (group?.type === 'consumer') return group;
    return new Refusal(
      GROUP_ID_NOT_FOUND,
      `Group ${groupId} ${group ? 'is a classic group' : 'does not exist'}.`,
    );
  }

  /** The group for a member that joins with the protocol of KIP-848. A missing one is created, a classic one converted. */
  groupToJoin(groupId: string, memberId: string): ConsumerGroup | Refusal {
    const found = this.find(groupId);
    if (found?.type === 'consumer') return found;
    const running = found?.state === 'Empty' ? undefined : found;
    const members = running === undefined ? [] : upgradedMembers(running, this.#cluster);
    if (members instanceof Refusal) return members;
    const group = new ConsumerGroup(groupId, {
      cluster: this.#cluster,
      leaderEpoch: this.#leaderEpochOf(groupId),
      isServed: ({ id, leaderEpoch }) => this.#isServed(id, leaderEpoch),
      downgrade: (mixed) => this.downgrade(mixed).rebalance(),
      epoch: running?.generationId ?? 0,
      members,
    });
    const refusal = group.refusalIfFull(memberId);
    if (refusal !== null) return refusal;
    this.#add(group);
    for (const member of members) group.keepAlive(member);
    return group;
  }

  /** Replaces a group that has only classic members with a stable classic group. */
  downgrade(group: ConsumerGroup): Group {
    return this.create(group.id, downgraded(group));
  }

  /** An id for a member of a group of KIP-848 that brings none. */
  newConsumerId(): string {
    return this.#random.id().toString('base64url');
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
  groupsOf(brokerId: number): readonly (Group | ConsumerGroup)[] {
    const ids = [...this.#groups.keys()].filter((id) => this.refusal(id, brokerId) === null);
    return ids.flatMap((id) => this.find(id) ?? []);
  }

  /** Removes the offsets of a deleted topic; 0.8 and 0.9 keep them. */
  topicDeleted(topic: string): void {
    if (this.traits.keepsEmptyGroups) this.offsets.removeTopic(topic);
  }

  /** Removes expired offsets at the brokers' interval, until `stop`. */
  startExpiry(): void {
    const intervalMs = Number(this.#cluster.property('offsets.retention.check.interval.ms'));
    this.#nextExpiry.start(Math.min(intervalMs, MAX_DELAY_MS), () => {
      for (const id of new Set([...this.#groups.keys(), ...this.offsets.groupIds])) this.#expire(id);
      this.startExpiry();
    });
  }

  /** Stops all timers; requests that wait get no response. */
  stop(): void {
    this.#nextExpiry.stop();
    for (const unsubscribe of this.#watched.values()) unsubscribe();
    this.#watched.clear();
    for (const group of this.#groups.values()) group.end();
    this.#groups.clear();
  }

  /** A group without members goes with its last offset. */
  #expire(groupId: string): void {
    if (!this.#isServed(groupId, this.#leaderEpochOf(groupId))) return;
    const group = this.find(groupId);
    const retentionMs = Number(this.#cluster.property('offsets.retention.minutes')) * 60_000;
    const now = Date.now();
    this.offsets.removeIf(groupId, (topic, stored) => expiryOf(group, topic, stored, retentionMs) <= now);
    if (group?.state === 'Empty' && !this.offsets.has(groupId)) this.delete(groupId);
  }

  #add(group: Group | ConsumerGroup): void {
    this.#groups.get(group.id)?.end();
    this.#groups.set(group.id, group);
    this.#watch(coordinatorPartition(this.#cluster, group.id));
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
