import PQueue from 'p-queue';

import type { Cluster } from '../cluster/Cluster';
import { CONFIRMED_MS } from '../cluster/TopicIdentity';
import { Deadline } from '../common/Deadline';
import { ConnectorError } from '../common/errors';
import { errorText } from '../common/errorText';
import type { Events } from '../common/events';
import { keyOf } from '../common/partitionNames';
import { tracers } from '../common/tracing';
import type { NextOffset } from '../common/types';
import type { Context } from '../config/Context';
import {
  contested,
  identitiesOf,
  type FoundOffset,
  type NewPosition,
  type OffsetStore,
  type WriteOptions,
} from '../offsets/OffsetStore';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';

/** A position to store. */
export interface WantedCommit extends NewPosition {
  readonly source: PartitionTopicInfo;
  /** Those of the partition at the time of the request. */
  readonly claims: number;
  readonly jumps: number;
  /** For a commit of the application: called if it is not stored, although nothing has failed. */
  readonly onIgnored?: (why: string) => void;
  /** Whether it only restores an offset that the store has lost. Any other commit of the partition makes it needless. */
  readonly isRestore?: true;
}

export function wantedCommit(source: PartitionTopicInfo, position: number): WantedCommit {
  const { topic, partition, claims, reader } = source;
  const { jumps, history } = reader;
  const nextOffset = reader.pastGap(position);
  const leaderEpoch = history.epochBefore(nextOffset);
  return { topic, partition, nextOffset, leaderEpoch, identity: history.topic, source, claims, jumps };
}

/** For those of these partitions that have such a position. */
export function wantedOf(
  partitions: readonly PartitionTopicInfo[],
  positionOf: (partition: PartitionTopicInfo) => number | null,
): WantedCommit[] {
  return partitions.flatMap((partition) => {
    const position = positionOf(partition);
    return position === null ? [] : wantedCommit(partition, position);
  });
}

/** For the offsets that the store has lost. `jumps: -1` lets a later commit store a lower offset, as after a seek back. */
export function wantedRestores(partitions: readonly PartitionTopicInfo[]): WantedCommit[] {
  const wanted = wantedOf(partitions, ({ commits }) => (commits.isMissing ? commits.storedOffset : null));
  return wanted.map((one) => ({ ...one, jumps: -1, isRestore: true }));
}

/** Where positions are stored, and the cluster that they come from. */
interface CommitTarget {
  readonly store: OffsetStore;
  readonly cluster: Pick<Cluster, 'confirmTopics'>;
}

/** The commits that wait for the running one. They are stored together. */
interface Batch extends CommitTarget {
  readonly wanted: Map<PartitionTopicInfo, WantedCommit>;
  retryOnFailure: boolean;
  /** Whether the commit that it has waited for has failed. */
  followsFailure?: true;
  outcomes?: Promise<Outcomes>;
}

/** The error of each position that needed a write; null if it was stored. */
type Outcomes = ReadonlyMap<PartitionTopicInfo, unknown>;

/**
 * Stores positions, one commit after the other. Unchanged positions are written only to a store that deletes old ones.
 * Within one ownership a commit never goes back, except after a seek or reset. A position in a topic that has been
 * created again is dropped: the next owner would skip the first messages of the new one.
 */
export class OffsetCommits {
  readonly #events: Events;
  readonly #groupId: string;
  /** One at a time, so that a later commit is never overwritten by an earlier one. */
  readonly #queue = new PQueue({ concurrency: 1 });
  /** One by one, commits could pile up until the last one before a release runs out of time. */
  #waiting: Batch | null = null;

  constructor({ config, events }: Pick<Context, 'config' | 'events'>) {
    this.#events = events;
    this.#groupId = config['group.id'];
  }

  /**
   * Stores positions, at most one per partition. Rejects with COMMIT_FAILED if any of them could not be stored, or its
   * partition is no longer owned when the commit starts. The others are stored.
   *
   * @param target - null if nothing is claimed
   */
  async commit(
    target: CommitTarget | null,
    wanted: readonly WantedCommit[],
    options: WriteOptions,
  ): Promise<void> {
    if (target === null) return;
    const { store, cluster } = target;
    if (this.#waiting?.store !== store)
      this.#waiting = { store, cluster, wanted: new Map(), retryOnFailure: false };
    const batch = this.#waiting;
    batch.retryOnFailure ||= options.retryOnFailure;
    for (const one of wanted) {
      const other = batch.wanted.get(one.source);
      if (one.isRestore) {
        batch.wanted.set(one.source, other ?? one);
        continue;
      }
      one.source.commits.requested(one.nextOffset, {
        isManual: one.onIgnored !== undefined,
        isRetried: options.retryOnFailure,
      });
      if (other?.jumps !== one.jumps || other.claims !== one.claims || other.nextOffset < one.nextOffset)
        batch.wanted.set(one.source, one);
      else if (other.nextOffset > one.nextOffset) one.onIgnored?.(behind(other.nextOffset));
    }
    const outcomes = await (batch.outcomes ??= this.#queue.add(() => this.#write(batch)));

    const written = wanted.filter(({ source }) => outcomes.has(source));
    const failures = written.map(({ source }) => outcomes.get(source)).filter((error) => error !== null);
    if (failures.length === 0) return;
    const [cause] = failures;
    const context = ConnectorError.is(cause) ? cause.context : {};
    throw new ConnectorError(
      'COMMIT_FAILED',
      `${failures.length} of ${written.length} offsets could not be stored: ${errorText(cause)}`,
      { ...context, cause },
    );
  }

  /** See `OffsetStore.renew`. No commit of this member can come between its read and its write. */
  async renew(
    store: OffsetStore,
    partitions: readonly PartitionTopicInfo[],
    isDue: (partition: PartitionTopicInfo, found: FoundOffset) => boolean,
    deadline: Deadline,
  ): Promise<void> {
    const renewals = partitions.map((source) => {
      const { topic, partition, claims, reader } = source;
      return {
        topic,
        partition,
        identity: reader.history.topic,
        isNoLongerOwned: () => isNoLongerOwned({ source, claims }),
        isDue: (found: FoundOffset) => isDue(source, found),
      };
    });
    await this.#queue.add(async () => store.renew?.(renewals, deadline));
  }

  /** Resolves when the commits that were requested so far have ended. Those of other partitions may follow without a gap. */
  async finished(): Promise<void> {
    await this.#queue.add(() => undefined);
  }

  async #write(batch: Batch): Promise<Outcomes> {
    if (this.#waiting === batch) this.#waiting = null;
    const { store, cluster, wanted, retryOnFailure } = batch;
    const needed = [...wanted.values()].filter(({ source: { commits }, nextOffset, isRestore }) =>
      isRestore
        ? commits.isMissing
        : commits.needs(nextOffset) || (store.forgets && nextOffset === commits.storedOffset),
    );
    const outcomes = new Map<PartitionTopicInfo, unknown>();
    // A release waits for its commits, but an unavailable store must not hold up the group twice.
    const claimed = needed.filter(
      (one) => !isNoLongerOwned(one) && (one.source.isOwned || batch.followsFailure !== true),
    );
    // No fetch would have reported the deletion of these.
    for (const { source, identity } of claimed) if (source.isPaused) identity?.expireConfirmation();
    await cluster.confirmTopics(identitiesOf(claimed));
    const owned = new Set(claimed.filter((one) => !isNoLongerOwned(one)));
    for (const one of needed) {
      if (!owned.has(one) && one.source.commits.needs(one.nextOffset))
        outcomes.set(one.source, noLongerOwned(one.source));
    }
    for (const one of wanted.values()) {
      const { source, nextOffset, onIgnored } = one;
      if (!isCurrent(one)) onIgnored?.('its topic was deleted and created again');
      else if (nextOffset !== source.commits.storedOffset && !source.commits.needs(nextOffset))
        onIgnored?.(behind(source.commits.storedOffset));
    }
    for (const one of owned) {
      const { source, identity, nextOffset } = one;
      if (!isCurrent(one) || identity?.isContested !== true) continue;
      owned.delete(one);
      if (source.commits.needs(nextOffset)) outcomes.set(source, contested(source));
    }
    const due = [...owned]
      .filter(isCurrent)
      .map((one) => ({ ...one, isNoLongerOwned: () => isNoLongerOwned(one) }));
    const startedMs = performance.now();
    const options = { retryOnFailure, confirmTopics: confirmationOf(cluster, due) };
    const errors = await traced(this.#groupId, due, () => errorsOf(store, due, options));
    if (errors.size > 0 && this.#waiting !== null) this.#waiting.followsFailure = true;
    if (due.length > 0)
      this.#events.measured('commit', {
        durationMs: performance.now() - startedMs,
        hasFailed: errors.size > 0,
      });
    const stored: NextOffset[] = [];
    for (const one of due) {
      const { source, nextOffset, jumps } = one;
      const key = keyOf(source);
      if (!isCurrent(one)) source.commits.notStored(nextOffset);
      else if (errors.has(key)) {
        source.commits.notStored(nextOffset, errors.get(key));
        outcomes.set(source, errors.get(key));
      } else {
        source.commits.stored(nextOffset, jumps);
        outcomes.set(source, null);
        stored.push({ topic: source.topic, partition: source.partition, nextOffset });
      }
    }
    if (stored.length > 0) this.#events.emit('offsets:committed', { offsets: stored });
    return outcomes;
  }
}

/** Confirms the topics of these positions again, once the last confirmation is too old. Callers share the requests. */
function confirmationOf(cluster: CommitTarget['cluster'], due: readonly WantedCommit[]): () => Promise<void> {
  let confirming = Promise.resolve();
  let confirmed = new Deadline(CONFIRMED_MS);
  return () => {
    if (!confirmed.isOver) return confirming;
    confirmed = new Deadline(Infinity);
    confirming = cluster.confirmTopics(identitiesOf(due)).then(() => {
      confirmed = new Deadline(CONFIRMED_MS);
    });
    return confirming;
  };
}

/** The errors of the positions that could not be stored, by {@link keyOf}. */
async function errorsOf(
  store: OffsetStore,
  due: readonly WantedCommit[],
  options: WriteOptions,
): Promise<ReadonlyMap<string, unknown>> {
  if (due.length === 0) return new Map();
  try {
    return await store.write(due, options);
  } catch (error) {
    return new Map(due.map((at) => [keyOf(at), error]));
  }
}

/** Publishes the write on its diagnostics channel, with the first of its errors. */
function traced(
  groupId: string,
  due: readonly WantedCommit[],
  write: () => ReturnType<typeof errorsOf>,
): ReturnType<typeof errorsOf> {
  if (due.length === 0 || !tracers.commit.isActive) return write();
  const offsets = due.map(({ topic, partition, nextOffset }) => ({ topic, partition, nextOffset }));
  let errors: ReadonlyMap<string, unknown> = new Map();
  const writing = tracers.commit.trace({ groupId, offsets }, async () => {
    errors = await write();
    for (const error of errors.values()) throw error;
  });
  return writing.catch(() => undefined).then(() => errors);
}

function behind(offset: number | null): string {
  return `${offset} was committed before it, and commits never go back. To go back, call seek first`;
}

/** A commit that has not been sent yet must not go out after the next claim of its partition either. */
function isNoLongerOwned({ source, claims }: Pick<WantedCommit, 'source' | 'claims'>): boolean {
  return claims !== source.claims || !(source.isOwned || source.state === 'releasing');
}

function isCurrent({ identity }: WantedCommit): boolean {
  return identity?.isGone !== true;
}

function noLongerOwned({ topic, partition }: PartitionTopicInfo): ConnectorError {
  const text = `${topic}/${partition} was released before this commit could start: its next owner continues from the stored offset`;
  return new ConnectorError('NOT_OWNED', text, { topic, partition });
}
