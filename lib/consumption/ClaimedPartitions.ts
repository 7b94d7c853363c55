import type { KnownTopic } from '../cluster/KnownTopic';
import type { StoredPosition } from '../cluster/TopicIdentity';
import { ConnectorError } from '../common/errors';
import { keyOf } from '../common/partitionNames';
import type { PauseTarget } from '../common/positionTypes';
import type { TopicPartition } from '../common/types';
import { isPosition } from '../offsets/OffsetStore';
import type { BlockingQueue } from '../stream/BlockingQueue';
import { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import { isUnbroken, type Claim, type OwnershipToken } from './Claim';

type Assigned = Claim['partitions'][number];

interface Entry {
  readonly partition: PartitionTopicInfo;
  readonly token: OwnershipToken | undefined;
  /** Whether its topic was known to be recreated when it was claimed. */
  readonly wasRecreated: boolean;
  /** Why the next claim must not use its positions. */
  outdatedBy?: 'replaced cluster' | 'removed topic';
}

/**
 * The partitions that this member has claimed. Released ones are remembered until the next claim, so that they keep
 * their positions if they are claimed again.
 */
export class ClaimedPartitions {
  readonly #fetchSizeBytes: number;
  #claim: Claim | null = null;
  /** By key. */
  #entries = new Map<string, Entry>();
  /** They survive rebalances. */
  readonly #pauses = new Pauses();

  constructor(fetchSizeBytes: number) {
    this.#fetchSizeBytes = fetchSizeBytes;
  }

  /** The latest claim; null once all partitions are given up. */
  get claim(): Claim | null {
    return this.#claim;
  }

  /** Owned and released ones. */
  get all(): PartitionTopicInfo[] {
    return Array.from(this.#entries.values(), ({ partition }) => partition);
  }

  get owned(): PartitionTopicInfo[] {
    return this.all.filter(({ isOwned }) => isOwned);
  }

  get(at: TopicPartition): PartitionTopicInfo | undefined {
    return this.#entries.get(keyOf(at))?.partition;
  }

  /** Those of these partitions that are owned or remembered. */
  among(partitions: Iterable<TopicPartition>): PartitionTopicInfo[] {
    return [...partitions].flatMap((at) => this.get(at) ?? []);
  }

  ownedAmong(partitions: Iterable<TopicPartition>): PartitionTopicInfo[] {
    return this.among(partitions).filter(({ isOwned }) => isOwned);
  }

  /** Adds the partitions of a claim, and forgets the released ones that are not part of it. */
  add(claim: Claim, queueOf: (at: Assigned) => BlockingQueue): void {
    this.releaseLost();
    const entries = new Map([...this.#entries].filter(([, { partition }]) => partition.isOwned));
    for (const at of claim.partitions) entries.set(keyOf(at), this.#entryFor(at, queueOf(at), claim));
    this.#entries = entries;
    this.#claim = claim;
  }

  endClaim(): void {
    this.#claim = null;
  }

  /** Nobody waits for the messages of lost partitions any longer. */
  releaseLost(): void {
    for (const partition of this.all) if (partition.state === 'lost') partition.enter('released');
  }

  /** The cluster was replaced. The next claim uses none of the positions that are known now. */
  forgetPositions(): void {
    for (const entry of this.#entries.values()) entry.outdatedBy = 'replaced cluster';
  }

  /** The application has given up these topics. If it adds one again, only the stored offsets count. */
  forgetTopics(topics: ReadonlySet<string>): void {
    for (const entry of this.#entries.values())
      if (topics.has(entry.partition.topic)) entry.outdatedBy ??= 'removed topic';
  }

  topicRecreated(topic: string): void {
    for (const partition of this.owned) if (partition.topic === topic) partition.forgetIfGone();
  }

  setPaused(targets: readonly PauseTarget[], isPaused: boolean): void {
    for (const at of targets) {
      this.#pauses.set(at, isPaused);
      const partitions =
        at.partition === undefined ? this.all.filter(({ topic }) => topic === at.topic) : this.among([at]);
      for (const partition of partitions) partition.setPaused(isPaused);
    }
  }

  #entryFor(at: Assigned, queue: BlockingQueue, claim: Claim): Entry {
    const { tokens, offsets, evidence, cluster, store } = claim;
    const key = keyOf(at);
    const entry = this.#entries.get(key);
    const topic = cluster.metadata.topic(at.topic);
    const last = entry?.outdatedBy === undefined ? entry : undefined;
    const token = tokens.get(key);
    const found = offsets.get(key) ?? null;
    // If the store has lost its data (a new ZooKeeper, for example), this member still knows the position.
    const isRemembered =
      found === null && last !== undefined && isSameTopic(last, topic, evidence.get(key)?.isAdded === true);
    const stored = isRemembered ? storedBy(last.partition) : found;
    // If this member has stored it, it knows which topic it was meant for.
    const isOwn = isPosition(stored) && last?.partition.commits.mayHaveStored(stored.nextOffset) === true;
    const before = isUnbroken(last?.token, token) ? last?.partition : undefined;
    const partition = this.#partitionFor(
      at,
      queue,
      isOwn ? { ...stored, topic: last.partition.reader.history.topic } : stored,
      before,
    );
    if (partition.reader.history.topic === null) partition.bind(topic.identity);
    if (entry?.outdatedBy === 'replaced cluster') partition.commits.replaces(entry.partition.commits);
    // Kafka deletes offsets with their topic. Writing one back is safe only if we would have noticed a recreation.
    if (isRemembered && (showsRecreation(topic) || !store.forgets)) partition.commits.foundMissing();
    partition.forgetIfGone();
    partition.setPaused(this.#pauses.has(at));
    partition.claim(evidence.get(key));
    return { partition, token, wasRecreated: topic.identity.isRecreated };
  }

  /**
   * If nobody else has owned the partition since our last claim, it continues at its last position, unless somebody has
   * stored another one, for example with a tool. If its stream has changed, or it had failed, it continues after the last
   * processed message, because the old stream may still have a message in progress.
   *
   * @param stored - null if there is no position, or the error if it could not be read
   * @param before - from our last claim; undefined if others may have owned the partition since
   */
  #partitionFor(
    at: Assigned,
    queue: BlockingQueue,
    stored: StoredPosition | null | ConnectorError,
    before: PartitionTopicInfo | undefined,
  ): PartitionTopicInfo {
    const offset = isPosition(stored) ? stored.nextOffset : null;
    const untouched =
      !ConnectorError.is(stored) && before?.commits.mayHaveStored(offset) === true ? before : undefined;
    untouched?.commits.found(offset);
    if (untouched?.queue === queue && untouched.failure === null) return untouched;
    const partition = new PartitionTopicInfo(at, queue, this.#fetchSizeBytes);
    partition.startAt(stored);
    if (untouched !== undefined) partition.continueFrom(untouched);
    return partition;
  }
}

/** Whether the topic has an id or a node in ZooKeeper, which would change if it were created again. */
function showsRecreation({ identity, createdBy }: KnownTopic): boolean {
  return identity.id !== null || createdBy !== null;
}

/**
 * Whether the positions of the last claim belong to this topic. A topic that was created again has other messages there.
 *
 * @param isAdded - whether the partition is newer than the group's first reading of the topic
 */
function isSameTopic({ partition, wasRecreated }: Entry, topic: KnownTopic, isAdded: boolean): boolean {
  const { identity } = topic;
  if (!isAdded && !identity.isRecreated) return true;
  // The topic may have been added or recreated before the last claim. The positions are valid if it has not changed since.
  return (
    showsRecreation(topic) &&
    partition.reader.history.topic === identity &&
    wasRecreated === identity.isRecreated
  );
}

function storedBy(partition: PartitionTopicInfo): StoredPosition | null {
  const nextOffset = partition.commits.storedOffset;
  if (nextOffset === null) return null;
  return { nextOffset, leaderEpoch: partition.reader.history.epochBefore(nextOffset) };
}

interface TopicPauses {
  /** Applies to partitions that the application has not named since. */
  readonly isPaused: boolean;
  readonly named: Map<number, boolean>;
}

/** What the application has paused, whether or not this member owns it. The last call that covers a partition counts. */
class Pauses {
  readonly #topics = new Map<string, TopicPauses>();

  set({ topic, partition }: PauseTarget, isPaused: boolean): void {
    if (partition === undefined) {
      this.#topics.set(topic, { isPaused, named: new Map() });
      return;
    }
    const pauses = this.#topics.get(topic) ?? { isPaused: false, named: new Map<number, boolean>() };
    pauses.named.set(partition, isPaused);
    this.#topics.set(topic, pauses);
  }

  has({ topic, partition }: TopicPartition): boolean {
    const pauses = this.#topics.get(topic);
    return pauses?.named.get(partition) ?? pauses?.isPaused ?? false;
  }
}
