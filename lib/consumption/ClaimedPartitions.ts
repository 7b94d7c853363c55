import type { StoredPosition, TopicIdentity } from '../cluster/TopicIdentity';
import { ConnectorError } from '../common/errors';
import { keyOf } from '../common/partitionNames';
import type { PauseTarget } from '../common/positionTypes';
import type { TopicPartition } from '../common/types';
import { isPosition } from '../offsets/OffsetStore';
import type { BlockingQueue } from '../stream/BlockingQueue';
import { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import { type Claim, isUnbroken, type Tenure } from './Claim';
import { Pauses } from './Pauses';

type Assigned = Claim['partitions'][number];

interface Entry {
  readonly info: PartitionTopicInfo;
  readonly tenure: Tenure | undefined;
  /** As known at the claim. The partition itself learns its topic only when it gets a leader. */
  readonly topic: TopicIdentity;
  /** Whether its positions belong to a cluster that was replaced. */
  isForgotten?: true;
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
    return Array.from(this.#entries.values(), ({ info }) => info);
  }

  get owned(): PartitionTopicInfo[] {
    return this.all.filter(({ isOwned }) => isOwned);
  }

  get(at: TopicPartition): PartitionTopicInfo | undefined {
    return this.#entries.get(keyOf(at))?.info;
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
    const entries = new Map([...this.#entries].filter(([, { info }]) => info.isOwned));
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

  /** The next claim uses none of the positions that are known now. */
  forgetPositions(): void {
    for (const entry of this.#entries.values()) entry.isForgotten = true;
  }

  setPaused(targets: readonly PauseTarget[], isPaused: boolean): void {
    for (const at of targets) {
      this.#pauses.set(at, isPaused);
      const infos =
        at.partition === undefined ? this.all.filter(({ topic }) => topic === at.topic) : this.among([at]);
      for (const info of infos) info.setPaused(isPaused);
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
    const isNew = added.has(key) || (last?.info.reader.history.topic === null && last.topic.isGone);
    const stored = offsets.get(key) ?? (isNew ? null : storedBy(last?.info));
    // If this member has stored it, it knows which topic it was meant for.
    const isOwn = isPosition(stored) && last?.info.commits.mayHaveStored(stored.nextOffset) === true;
    const before = isUnbroken(last?.tenure, tenure) ? last?.info : undefined;
    const info = this.#partitionFor(
      at,
      queue,
      isOwn ? { ...stored, topic: last.info.reader.history.topic } : stored,
      before,
    );
    // The store may lack the position because the topic was created again, and this member is about to notice.
    if (isOwn && offsets.get(key) == null && info.reader.history.topic === null)
      info.reader.history.bind(last.topic);
    if (entry?.isForgotten) info.commits.replaces(entry.info.commits);
    info.forgetIfGone();
    info.setPaused(this.#pauses.has(at));
    info.claim(added.has(key));
    return { info, tenure, topic };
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
    const info = new PartitionTopicInfo(at, queue, this.#fetchSizeBytes);
    info.startAt(stored);
    if (untouched !== undefined) info.continueFrom(untouched);
    return info;
  }
}

function storedBy(info: PartitionTopicInfo | undefined): StoredPosition | null {
  const nextOffset = info?.commits.storedOffset;
  if (info === undefined || nextOffset == null) return null;
  return { nextOffset, leaderEpoch: info.reader.history.epochBefore(nextOffset) };
}
