import type { StoredPosition, TopicIdentity } from '../cluster/TopicIdentity';
import { ConnectorError } from '../common/errors';
import { keyOf } from '../common/partitionNames';
import type { PauseTarget } from '../common/positionTypes';
import type { TopicPartition } from '../common/types';
import { isPosition } from '../offsets/OffsetStore';
import type { BlockingQueue } from '../stream/BlockingQueue';
import { PartitionTopicInfo } from '../stream/PartitionTopicInfo';
import { type Claim, isUnbroken, type Tenure } from './Claim';
import { Pauses } from './Pauses';

type Assigned = Claim['partitions'][number];

interface Entry {
  readonly info: PartitionTopicInfo;
  readonly tenure: Tenure | undefined;
  /** As known at the claim. The partition itself learns its topic only when it gets a leader. */
  readonly topic: TopicIdentity;
  isOwned: boolean;
  /** Whether its positions belong to a cluster that was replaced. */
  isForgotten?: true;
}

/**
 * The partitions that this member has claimed. Released ones are remembered until the next claim, so that they keep
 * their positions if they are claimed again.
 */
export class ClaimedPartitions {
  readonly #fetchSizeBytes: number;
  /** By key. */
  #entries = new Map<string, Entry>();
  /** They survive rebalances. */
  readonly #pauses = new Pauses();

  constructor(fetchSizeBytes: number) {
    this.#fetchSizeBytes = fetchSizeBytes;
  }

  /** Owned and released ones. */
  get all(): PartitionTopicInfo[] {
    return Array.from(this.#entries.values(), ({ info }) => info);
  }

  get owned(): PartitionTopicInfo[] {
    return [...this.#entries.values()].filter(({ isOwned }) => isOwned).map(({ info }) => info);
  }

  /** Those of these partitions that are owned or remembered. */
  among(partitions: Iterable<TopicPartition>): PartitionTopicInfo[] {
    return [...partitions].flatMap((at) => this.#entries.get(keyOf(at))?.info ?? []);
  }

  readonly isOwned = (info: PartitionTopicInfo): boolean => {
    const entry = this.#entries.get(keyOf(info));
    return entry?.info === info && entry.isOwned;
  };

  /** @throws ConnectorError NOT_OWNED */
  getOwned(at: TopicPartition): PartitionTopicInfo {
    const entry = this.#entries.get(keyOf(at));
    if (entry?.isOwned === true) return entry.info;
    const { topic, partition } = at;
    const text = `${topic}/${partition} is not owned by this member at the moment; see ownedPartitions()`;
    throw new ConnectorError('NOT_OWNED', text, { topic, partition });
  }

  /** Adds the partitions of a claim, and forgets the released ones that are not part of it. */
  add(claim: Claim, queueOf: (at: Assigned) => BlockingQueue): void {
    const entries = new Map([...this.#entries].filter(([, { isOwned }]) => isOwned));
    for (const at of claim.partitions) entries.set(keyOf(at), this.#entryFor(at, queueOf(at), claim));
    this.#entries = entries;
  }

  /** Returns those that were owned. */
  release(partitions: Iterable<TopicPartition>): TopicPartition[] {
    return [...partitions].flatMap(({ topic, partition }) => {
      const entry = this.#entries.get(keyOf({ topic, partition }));
      if (entry?.isOwned !== true) return [];
      entry.isOwned = false;
      return { topic, partition };
    });
  }

  /** The next claim uses none of the positions that are known now. */
  forgetPositions(): void {
    for (const entry of this.#entries.values()) entry.isForgotten = true;
  }

  /** @throws ConnectorError NOT_OWNED for a single partition. Nothing is paused then. */
  pause(targets: readonly PauseTarget[]): void {
    for (const at of targets) if (at.partition !== undefined) this.getOwned(at);
    this.#setPaused(targets, true);
  }

  /** A paused partition may belong to another member now. It must not be paused when it comes back. */
  resume(targets: readonly PauseTarget[]): void {
    this.#setPaused(targets, false);
  }

  #setPaused(targets: readonly PauseTarget[], isPaused: boolean): void {
    for (const at of targets) {
      this.#pauses.set(at, isPaused);
      const infos =
        at.partition === undefined ? this.all.filter(({ topic }) => topic === at.topic) : this.among([at]);
      for (const info of infos) info.paused = isPaused;
    }
  }

  #entryFor(at: Assigned, queue: BlockingQueue, { tenures, offsets, added, cluster }: Claim): Entry {
    const key = keyOf(at);
    const entry = this.#entries.get(key);
    const topic = cluster.metadata.topic(at.topic).identity;
    // Each membership of a migrating connector has its own view of the cluster. A former one no longer sees topics go.
    const isUnwatched = entry !== undefined && entry.topic !== topic && !entry.topic.isGone;
    const last = entry?.isForgotten === true || isUnwatched ? undefined : entry;
    const tenure = tenures.get(key);
    // If the store has lost its data (a new ZooKeeper, for example), this member still knows the position. A topic that
    // was created again has other messages there.
    const isNew = added.has(key) || (last?.info.history.topic === null && last.topic.isGone);
    const stored = offsets.get(key) ?? (isNew ? null : storedBy(last?.info));
    // If this member has stored it, it knows which topic it was meant for.
    const isOwn = isPosition(stored) && last?.info.mayHaveStored(stored.nextOffset) === true;
    const info = claimedPartition(at, queue, {
      stored: isOwn ? { ...stored, topic: last.info.history.topic } : stored,
      before: isUnbroken(last?.tenure, tenure) ? last?.info : undefined,
      fetchSizeBytes: this.#fetchSizeBytes,
    });
    // The store may lack the position because the topic was created again, and this member is about to notice.
    if (isOwn && offsets.get(key) == null) info.history.topic ??= last.topic;
    if (entry?.isForgotten) info.replaces(entry.info);
    info.forgetIfGone();
    info.paused = this.#pauses.has(at);
    info.isAdded = added.has(key);
    return { info, tenure, topic, isOwned: true };
  }
}

function storedBy(info: PartitionTopicInfo | undefined): StoredPosition | null {
  if (info?.storedOffset == null) return null;
  return { nextOffset: info.storedOffset, leaderEpoch: info.history.epochBefore(info.storedOffset) };
}

/**
 * Creates or reuses the state of a partition that has just been claimed.
 *
 * If nobody else has owned it since our last claim, it continues at its last position, unless somebody has stored
 * another position, for example with a tool. If its stream has changed, or it had failed, it continues after the last
 * processed message, because the old stream may still have a message in progress.
 */
function claimedPartition(
  at: TopicPartition & { readonly threadId: string },
  queue: BlockingQueue,
  {
    stored,
    before,
    fetchSizeBytes,
  }: {
    /** The stored position, null if there is none, or the error if it could not be read. */
    readonly stored: StoredPosition | null | ConnectorError;
    /** The state after our last claim; undefined if others may have owned the partition since. */
    readonly before: PartitionTopicInfo | undefined;
    readonly fetchSizeBytes: number;
  },
): PartitionTopicInfo {
  const position = ConnectorError.is(stored) ? null : stored;
  const offset = position?.nextOffset ?? null;
  const untouched = position === stored && before?.mayHaveStored(offset) === true ? before : undefined;
  untouched?.foundStored(offset);
  if (untouched?.queue === queue && untouched.failure === null) return untouched;
  const info = new PartitionTopicInfo(at, at.threadId, queue, position, fetchSizeBytes);
  if (ConnectorError.is(stored)) info.failure = stored;
  else if (untouched !== undefined) info.continueFrom(untouched);
  return info;
}
