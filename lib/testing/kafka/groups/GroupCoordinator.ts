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
/** The longest delay that setTimeout supports. Node fires a timer with a longer delay immediately. */
const MAX_DELAY_MS = 0x7fff_ffff;

/**
 * Implements the group coordinator for all brokers. A group is coordinated by the leader of the group's partition of
 * __consumer_offsets. All other brokers reject requests for the group.
 */
export class GroupCoordinator {
  readonly offsets = new OffsetStore();
  readonly traits: GroupTraits;
  readonly #cluster: Pick<KafkaState, 'topics' | 'property'>;
  readonly #random: RandomNumbers;
  readonly #groups = new Map<string, Group | ConsumerGroup>();
  /** The partitions of __consumer_offsets that are watched for leader changes, each with its unsubscribe function. */
  readonly #watched = new Map<PartitionState, () => void>();
  readonly #nextExpiry = new Deadline();

  /** @param random - used to generate member ids */
  constructor(cluster: Pick<KafkaState, 'generation' | 'topics' | 'property'>, random: RandomNumbers) {
    this.#cluster = cluster;
    this.#random = random;
    this.traits = GROUP_TRAITS[cluster.generation];
  }

  /** Returns NOT_COORDINATOR if the broker does not coordinate the group, and null if it does. */
  refusal(groupId: string, brokerId: number): number | null {
    return coordinatorPartition(this.#cluster, groupId)?.leader === brokerId ? null : NOT_COORDINATOR;
  }

  /**
   * Returns the error code with which a broker rejects SyncGroup, Heartbeat, LeaveGroup or OffsetDelete for a group, or
   * null if it accepts them. A broker rejects them if it is not the group's coordinator. Some Kafka releases also
   * reject them if the group id is empty.
   */
  refusalOfMembers(groupId: string, brokerId: number): number | null {
    if (groupId === '' && this.traits.refusesEmptyId) return INVALID_GROUP_ID;
    return this.refusal(groupId, brokerId);
  }

  /**
   * Returns a group, or undefined if it does not exist. This method also handles coordinator changes. Any new leader
   * epoch of the group's __consumer_offsets partition counts as one, even if the leader is the same. A classic group is
   * then restored from its stored state, and a KIP-848 group restarts its members' timeouts.
   */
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

  /** Creates a classic group, replacing any existing group with that id. */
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

  /**
   * Returns the group for a member that joins with the consumer protocol (KIP-848), or the error to respond with. The
   * group is created if it does not exist, and converted if it is a classic group.
   */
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

  /** Converts a KIP-848 group that has only classic members left into a stable classic group. */
  downgrade(group: ConsumerGroup): Group {
    return this.create(group.id, downgraded(group));
  }

  /** Generates a member id for a member that joins a KIP-848 group without an id. */
  newConsumerId(): string {
    return this.#random.id().toString('base64url');
  }

  /** Deletes an empty group and its offsets. Returns the error code for the response. */
  delete(groupId: string): number {
    const group = this.find(groupId);
    if (group === undefined) return GROUP_ID_NOT_FOUND;
    if (group.state !== 'Empty') return NON_EMPTY_GROUP;
    group.end();
    this.#groups.delete(groupId);
    this.offsets.removeGroup(groupId);
    return NONE;
  }

  /** Returns a snapshot of a group's state and members. An unknown group has the state "Dead". */
  describeGroup(groupId: string): DescribedGroup {
    const group = this.find(groupId);
    return group === undefined ? UNKNOWN_GROUP : describe(group);
  }

  /**
   * Returns the offsets that a group has committed to its coordinator, by topic and partition. Offsets stored in
   * ZooKeeper are not included.
   */
  committedOffsets(groupId: string): ReadonlyMap<string, ReadonlyMap<number, StoredOffset>> {
    return this.offsets.topicsOf(groupId);
  }

  /** Returns the groups that the given broker coordinates. */
  groupsOf(brokerId: number): readonly (Group | ConsumerGroup)[] {
    const ids = [...this.#groups.keys()].filter((id) => this.refusal(id, brokerId) === null);
    return ids.flatMap((id) => this.find(id) ?? []);
  }

  /** Removes all committed offsets of a deleted topic, except with Kafka 0.8 and 0.9, which keep them. */
  topicDeleted(topic: string): void {
    if (this.traits.keepsEmptyGroups) this.offsets.removeTopic(topic);
  }

  /** Starts removing expired offsets every offsets.retention.check.interval.ms, until `stop` is called. */
  startExpiry(): void {
    const intervalMs = Number(this.#cluster.property('offsets.retention.check.interval.ms'));
    this.#nextExpiry.start(Math.min(intervalMs, MAX_DELAY_MS), () => {
      for (const id of new Set([...this.#groups.keys(), ...this.offsets.groupIds])) this.#expire(id);
      this.startExpiry();
    });
  }

  /** Stops all timers. Pending group requests get no response. */
  stop(): void {
    this.#nextExpiry.stop();
    for (const unsubscribe of this.#watched.values()) unsubscribe();
    this.#watched.clear();
    for (const group of this.#groups.values()) group.end();
    this.#groups.clear();
  }

  /** Removes a group's expired offsets. If the group then has neither members nor offsets, it is deleted too. */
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

  /**
   * Watches a partition of __consumer_offsets for leader changes. The partition's leader is the coordinator of all
   * groups that are stored in the partition. After a leader change, those groups are moved to the new coordinator
   * immediately, so that their pending requests do not keep waiting on the old coordinator.
   */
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

/** Returns the partition of __consumer_offsets that a group maps to, or undefined if that topic does not exist. */
export function coordinatorPartition(
  { topics }: Pick<KafkaState, 'topics'>,
  groupId: string,
): PartitionState | undefined {
  const { partitions = [] } = topics.get(OFFSETS_TOPIC) ?? {};
  const hash = javaHash(groupId);
  // The absolute value of the smallest 32-bit integer overflows in Java, so Kafka uses 0 for that hash.
  const distance = hash === MIN_INT32 ? 0 : Math.abs(hash);
  return partitions[distance % partitions.length];
}
