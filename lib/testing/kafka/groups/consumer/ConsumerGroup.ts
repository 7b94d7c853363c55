import { JOIN_EPOCH } from '../../../../kafka/protocol/consumerGroupHeartbeat';
import { type AssignorName, type ConsumerSettings, consumerSettings } from '../../cluster/consumerSettings';
import type { KafkaState } from '../../cluster/KafkaState';
import { FENCED_INSTANCE_ID, GROUP_MAX_SIZE_REACHED, UNKNOWN_MEMBER_ID } from '../../protocol/errorCodes';
import type { MemberIdentity } from '../classic/Roster';
import { ASSIGNORS, type SubscribedTopic } from './assignors';
import type { ConsumerMember } from './ConsumerMember';
import { areSame, type Partitions } from './Partitions';
import { Refusal } from './Refusal';

export interface ConsumerGroupOptions {
  readonly cluster: Pick<KafkaState, 'topics' | 'property'>;
  /** The leader epoch of the group's partition of __consumer_offsets. */
  readonly leaderEpoch: number;
  /**
   * Returns true if the group's coordinator is running and has not changed. For that, the group's __consumer_offsets
   * partition must have a leader, and its leader epoch must equal the group's `leaderEpoch`. No member times out while
   * this function returns false.
   */
  readonly isServed: (group: ConsumerGroup) => boolean;
  /** Replaces the group with a classic group, and makes all members rejoin. */
  readonly downgrade: (group: ConsumerGroup) => void;
  /**
   * The initial group epoch. When a classic group is converted to a KIP-848 group, `epoch` is the classic group's
   * generation id and `members` are its members. For a new group, `epoch` is 0 and `members` is empty.
   */
  readonly epoch: number;
  readonly members: readonly ConsumerMember[];
}

/**
 * A group that uses the consumer protocol (KIP-848). Each change of members or subscriptions increments the group
 * epoch. The next ConsumerGroupHeartbeat or JoinGroup from any member then triggers the computation of a new target
 * assignment for all members. Each member converges on its target independently, through its own requests.
 *
 * This class follows Kafka 4.0.0. Kafka 4.4.0 differs in these details:
 * - The epoch of a new group starts at 2, not at 1.
 * - The group epoch increases when a member requests another assignor.
 * - A member that is still in the group may join again with member epoch 0. Here it may be fenced.
 * - A commit with an outdated member epoch is accepted if the member has owned the partition ever since that epoch (see
 *   memberEpochs.ts).
 * - With more members than partitions, `uniform` leaves the partitions with their owners when a member joins (see
 *   assignors.ts).
 * - ConsumerGroupDescribe also lists the partitions that a member still has to release.
 * - By default, a group's assignment is computed at most once a second.
 * - With group.consumer.migration.policy=disabled, a classic member cannot join. Here it can.
 */
export class ConsumerGroup {
  readonly type = 'consumer';
  readonly protocolType = 'consumer';
  readonly id: string;
  readonly #options: ConsumerGroupOptions;
  readonly #members: Map<string, ConsumerMember>;
  #leaderEpoch: number;
  #epoch: number;
  #targetEpoch: number;
  /** A snapshot of the subscribed topics, taken when the current group epoch began. */
  #topics: readonly SubscribedTopic[] = [];

  constructor(id: string, options: ConsumerGroupOptions) {
    this.id = id;
    this.#options = options;
    this.#members = new Map(options.members.map((member) => [member.id, member]));
    this.#leaderEpoch = options.leaderEpoch;
    this.#epoch = options.epoch;
    this.#targetEpoch = options.epoch;
  }

  get state(): 'Empty' | 'Assigning' | 'Reconciling' | 'Stable' {
    if (this.#members.size === 0) return 'Empty';
    if (this.#epoch > this.#targetEpoch) return 'Assigning';
    return this.members.every((member) => member.hasReached(this.#targetEpoch)) ? 'Stable' : 'Reconciling';
  }

  get leaderEpoch(): number {
    return this.#leaderEpoch;
  }

  get epoch(): number {
    return this.#epoch;
  }

  /** The group epoch for which the target assignment was computed. */
  get targetEpoch(): number {
    return this.#targetEpoch;
  }

  get members(): readonly ConsumerMember[] {
    return [...this.#members.values()];
  }

  /** All topics of the cluster. */
  get knownTopics(): KafkaState['topics'] {
    return this.#options.cluster.topics;
  }

  get settings(): ConsumerSettings {
    return consumerSettings(this.#options.cluster);
  }

  /** The server-side assignor that the most members have requested. */
  get assignor(): AssignorName {
    const votes = (name: AssignorName): number =>
      this.members.filter(({ assignor }) => assignor === name).length;
    return this.settings.assignors.reduce((best, name) => (votes(name) > votes(best) ? name : best));
  }

  /**
   * All partitions that some member may be consuming: those that are assigned to a member, and those that a member has
   * been told to give up but has not released yet.
   */
  get held(): Partitions {
    return new Set(this.members.flatMap(({ assigned, revoked }) => [...assigned, ...revoked]));
  }

  get shouldBeClassic(): boolean {
    const { members, settings } = this;
    return settings.canDowngrade && members.length > 0 && members.every(({ classic }) => classic !== null);
  }

  get(id: string): ConsumerMember | undefined {
    return this.#members.get(id);
  }

  staticMember(instanceId: string | null): ConsumerMember | undefined {
    return instanceId === null ? undefined : this.members.find((member) => member.instanceId === instanceId);
  }

  /** Returns the member that sent a request, or an error if that member is unknown or has been fenced. */
  identify({ memberId, groupInstanceId }: MemberIdentity): ConsumerMember | Refusal {
    const member = groupInstanceId === null ? this.get(memberId) : this.staticMember(groupInstanceId);
    if (member === undefined) {
      return new Refusal(UNKNOWN_MEMBER_ID, `Group ${this.id} has no member ${groupInstanceId ?? memberId}.`);
    }
    if (member.id === memberId) return member;
    return new Refusal(
      FENCED_INSTANCE_ID,
      `Member ${member.id} has taken over the instance id ${groupInstanceId}.`,
    );
  }

  refusalIfFull(memberId: string): Refusal | null {
    const { maxSize } = this.settings;
    if (this.#members.size < maxSize || this.#members.has(memberId)) return null;
    return new Refusal(
      GROUP_MAX_SIZE_REACHED,
      `Group ${this.id} is full: group.consumer.max.size is ${maxSize}.`,
    );
  }

  /**
   * Changes the member id of a static member that has rejoined under a new id. The member keeps its current assignment
   * and its target assignment.
   */
  handOver(member: ConsumerMember, successorId: string): void {
    member.stopDeadlines();
    this.#members.delete(member.id);
    member.id = successorId;
    member.epoch = JOIN_EPOCH;
    member.previousEpoch = JOIN_EPOCH;
    this.#members.set(successorId, member);
  }

  /**
   * Processes a heartbeat or join. Adds the member if it is new, recomputes the target assignment if necessary, and
   * moves the member one step closer to its target.
   * @param topics - the member's new subscription
   * @param owned - the partitions that the member reports as owned, or null if the request does not report them
   */
  update(member: ConsumerMember, topics: ReadonlySet<string>, owned: Partitions | null): void {
    const hasOtherTopics = !areSame(topics, member.topics);
    member.topics = topics;
    this.#members.set(member.id, member);
    const haveTopicsChanged = JSON.stringify(this.#subscribedTopics()) !== JSON.stringify(this.#topics);
    if (this.#epoch === 0 || hasOtherTopics || haveTopicsChanged) this.#beginEpoch();
    if (this.#epoch > this.#targetEpoch) this.#assign();
    if (member.advance(this.#targetEpoch, owned, () => this.held)) this.#awaitRelease(member);
    this.keepAlive(member);
  }

  keepAlive(member: ConsumerMember): void {
    this.removeAfter(member, 'session', (member.classic ?? this.settings).sessionTimeoutMs);
  }

  removeAfter(member: ConsumerMember, deadline: keyof ConsumerMember['deadlines'], timeoutMs: number): void {
    member.deadlines[deadline].start(Math.max(timeoutMs, 0), () => {
      if (this.#options.isServed(this)) this.remove([member]);
    });
  }

  /** Removes members from the group. Their partitions can be reassigned immediately. */
  remove(members: readonly ConsumerMember[]): void {
    if (members.length === 0) return;
    for (const member of members) {
      member.stopDeadlines();
      this.#members.delete(member.id);
    }
    if (this.shouldBeClassic) this.#options.downgrade(this);
    else this.#beginEpoch();
  }

  /** Moves the group to a new coordinator. The group keeps all of its state, but the members' timeouts start over. */
  moveTo(leaderEpoch: number): void {
    this.#leaderEpoch = leaderEpoch;
    for (const member of this.members) {
      member.stopDeadlines();
      this.removeAfter(member, 'session', this.settings.sessionTimeoutMs);
      this.#awaitRelease(member);
    }
  }

  /** Stops all timers. */
  end(): void {
    for (const member of this.members) member.stopDeadlines();
  }

  #beginEpoch(): void {
    this.#epoch += 1;
    this.#topics = this.#subscribedTopics();
  }

  #subscribedTopics(): SubscribedTopic[] {
    const names = new Set(this.members.flatMap(({ topics }) => [...topics]));
    return [...names]
      .sort()
      .flatMap((name) => this.knownTopics.get(name) ?? [])
      .map(({ name, topicId, partitions }) => ({ name, topicId, partitionCount: partitions.length }));
  }

  #assign(): void {
    for (const { member, partitions } of ASSIGNORS[this.assignor](this.members, this.#topics)) {
      member.target = new Set(partitions);
    }
    this.#targetEpoch = this.#epoch;
  }

  /**
   * Starts the timeout within which a member must release its revoked partitions. If the member has no revoked
   * partitions, stops that timeout. The timeout does not apply to members that use the classic protocol, because they
   * have a timeout for rejoining instead.
   */
  #awaitRelease(member: ConsumerMember): void {
    if (member.revoked.size > 0 && member.classic === null) {
      this.removeAfter(member, 'release', member.rebalanceTimeoutMs);
    } else member.deadlines.release.stop();
  }
}
