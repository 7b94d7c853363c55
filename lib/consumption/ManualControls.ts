import type { Cluster } from '../cluster/Cluster';
import { closedError, ConnectorError } from '../common/errors';
import { excerpt } from '../common/excerpt';
import {
  nextOffsetGiven,
  partitionGiven,
  partitionsGiven,
  pauseTargetsGiven,
  seekTargetGiven,
  type LogPlace,
} from '../common/partitionArguments';
import { keyOf, namesOf, without } from '../common/partitionNames';
import type { NextOffsetLike, PauseTarget, SeekTarget } from '../common/positionTypes';
import type { NextOffset, TopicPartition } from '../common/types';
import type { Context } from '../config/Context';
import { lookUpOffset } from '../fetch/lookUpOffset';
import { offsetsOf, type OffsetSource } from '../fetch/offsetSource';
import type { Codecs } from '../kafka/compression/codecs';
import type { ConnectorStream } from '../stream/MessageStream';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import type { Claim } from './Claim';
import type { Consumption } from './Consumption';
import { wantedCommit, wantedOf, type WantedCommit } from './OffsetCommits';

const YEAR_MS = 365 * 24 * 60 * 60 * 1000;
/** The year of Kafka's first release. No message is older. */
const FIRST_TIME_MS = Date.UTC(2011, 0);

export interface ManualControlsOptions {
  readonly consumption: Consumption;
  readonly codecs: Codecs;
  /**
   * Resolves when the current rebalance attempt has ended (see `GroupMembership.rebalanceSettled`). Rejects if the
   * connector has ended.
   */
  readonly attempt: () => Promise<void>;
  readonly hasStreams: () => boolean;
  /** Returns true if the current call was made from inside the application's rebalance listener. */
  readonly isListener: () => boolean;
}

/** Implements the application's own commits, seeks and pauses. They may be called at any point of a rebalance. */
export class ManualControls {
  readonly #context: Context;
  readonly #options: ManualControlsOptions;
  readonly #consumption: Consumption;
  /**
   * The number of seeks so far, which gives each seek a sequence number. `#lastSeeks` maps each partition key to the
   * sequence number of the last seek that took effect. This keeps a slow seek from overwriting a later one.
   */
  #seekCount = 0;
  readonly #lastSeeks = new Map<string, number>();
  /** Seeks that share a source also share their requests. */
  readonly #offsetSources = {
    read_committed: new WeakMap<Cluster, OffsetSource<TopicPartition>>(),
    read_uncommitted: new WeakMap<Cluster, OffsetSource<TopicPartition>>(),
  };
  /** The partitions for which a warning about an ignored commit has already been logged. */
  readonly #ignored = new WeakSet<PartitionTopicInfo>();
  #hasWarnedOfMetadata = false;

  constructor(context: Context, options: ManualControlsOptions) {
    this.#context = context;
    this.#options = options;
    this.#consumption = options.consumption;
  }

  /**
   * Commits the processed messages of one stream or, without an argument, of all streams.
   *
   * In the latter case, the caller may be a loop body that has finished its message, but it may also be a timer or
   * another loop. So a message or window in progress is committed only when it has been processed.
   */
  async commitAll(stream?: ConnectorStream): Promise<void> {
    const { claimed, streams, automaticCommits } = this.#consumption;
    const isMeant = ({ queue }: PartitionTopicInfo): boolean => queue === (stream?.queue ?? queue);
    const inProgress = [...streams].flatMap(({ inProgress }) => inProgress?.partition ?? []);
    if (stream === undefined) {
      for (const one of streams) {
        this.#commitWhenProcessed(one);
        this.#commitAfterWindow(one);
      }
    }
    const gone = [...claimed.all, ...inProgress].filter(
      (partition) => !partition.isOwned && isMeant(partition),
    );
    // If there is an assignment, continue without any await. Messages could be delivered during an await, and would
    // wrongly be included in this commit.
    if (claimed.claim === null) await this.#untilClaimed();
    // Throw if this member has no assignment. Do not throw for a call from the rebalance listener, because it is normal
    // to have nothing to commit at that point.
    if (claimed.claim === null && this.#options.hasStreams() && !this.#options.isListener()) {
      const why =
        this.#whyLeft() ??
        (this.#context.signal.aborted ? 'the connector is shutting down' : 'the last rebalance failed');
      throw new ConnectorError('COMMIT_FAILED', `no partition is claimed at the moment, because ${why}`);
    }
    const missedOffsetOf = (partition: PartitionTopicInfo): number | null =>
      inProgress.includes(partition) ? partition.reader.deliveredOffset : partition.finishedOffset;
    for (const { source, nextOffset } of wantedOf(gone, missedOffsetOf)) {
      if (!source.isOwned && source.commits.needs(nextOffset))
        this.#warnOfIgnored(
          source,
          nextOffset,
          'this member has given up the partition, and its next owner continues from the stored offset',
        );
    }
    const owned = claimed.owned.filter(isMeant);
    for (const partition of owned) automaticCommits.partialBatches.onFullCommit(partition);
    // If a loop body commits after each message, the late commit of the previous message has already written its
    // offset.
    const onlyIfChanged = stream === undefined && inProgress.length > 0;
    const wanted = wantedOf(owned, ({ finishedOffset }) => finishedOffset);
    await this.#commit(wanted.map((one) => ({ ...one, onlyIfChanged })));
  }

  /** Commits exactly these offsets. If a partition is listed several times, its last entry wins. */
  async commitExactly(offsets: Iterable<NextOffsetLike>): Promise<void> {
    const { claimed, streams, automaticCommits } = this.#consumption;
    const given = partitionsGiven(offsets, 'commitOffsets takes a list of { topic, partition, nextOffset }');
    const checked = given.map((at) => nextOffsetGiven('commitOffsets', at));
    this.#warnOfMetadata(given);
    if (claimed.claim === null) await this.#untilClaimed();
    const meant = this.#options.isListener() ? this.#onlyOwned(checked) : checked;
    const byPartition = new Map(meant.map((at) => [this.#owned(at), at.nextOffset]));
    const wanted = [...byPartition].flatMap(([partition, nextOffset]) => {
      if (partition.commits.isTruncated(nextOffset)) {
        const why =
          'the log was truncated below that offset, so the commit would skip new messages that have not been delivered';
        this.#warnOfIgnored(partition, nextOffset, why);
        return [];
      }
      if (partition.overridesAutoReset(nextOffset)) partition.seek(nextOffset);
      // A window has to be read to its end, so it cannot be left after this offset.
      if (!streams.isInWindow(partition))
        automaticCommits.partialBatches.onExactCommit(partition, nextOffset);
      return wantedCommit(partition, nextOffset);
    });
    await this.#commit(wanted);
  }

  /** Moves a partition's position. This also restarts a partition that has stopped because of an error. */
  async seek(to: SeekTarget | NextOffsetLike): Promise<void> {
    const { claimed, streams, automaticCommits } = this.#consumption;
    partitionGiven(to, 'seek takes { topic, partition, nextOffset }');
    const target = seekTargetGiven(to);
    const at = { topic: to.topic, partition: to.partition };
    this.#warnOfKeptPartition(at);
    const number = (this.#seekCount += 1);
    for (;;) {
      if (claimed.claim === null) await this.#untilClaimed();
      // A refused seek to a time or to an end of the log moves nothing, because only a broker knows where it leads.
      if (typeof target === 'number' && claimed.get(at)?.isOwned !== true) claimed.seekRefused(at, target);
      const partition = this.#owned(at);
      let nextOffset: number | null;
      if (typeof target !== 'number') nextOffset = await this.#lookUp(partition, target.place);
      else if (looksLikeTime(target, partition)) nextOffset = await this.#confirmedOffset(partition, target);
      else nextOffset = target;
      // Do nothing if a later seek of this partition has taken effect in the meantime.
      if (number < (this.#lastSeeks.get(keyOf(at)) ?? 0)) return;
      if (nextOffset === null) continue;
      // A seek sets the processed offset, so the next commit could include messages that the window has not written.
      if (streams.isInWindow(partition)) {
        const text = `${keyOf(at)} has messages in an unfinished window. Abort the loop's signal, await the loop, and then seek`;
        throw new ConnectorError('STREAM_BUSY', text, at);
      }
      this.#lastSeeks.set(keyOf(at), number);
      const { reader, failure } = partition;
      // If the seek replaces a missing or out-of-range offset, have the new position committed at once. Otherwise the
      // application would have to choose a position again after a crash, and might then skip messages.
      if (reader.processedOffset === null || failure?.code === 'OFFSET_OUT_OF_RANGE')
        automaticCommits.positionsChanged();
      partition.seek(nextOffset);
      return;
    }
  }

  /**
   * Pauses partitions or whole topics.
   *
   * @throws ConnectorError NOT_OWNED if a listed partition is not owned, or if the connector has no stream for a listed
   *   topic
   */
  pause(partitions: Iterable<PauseTarget>): void {
    const targets = pauseTargetsGiven('pause', partitions);
    for (const at of targets) {
      if (at.partition !== undefined) this.#owned(at);
      else if (!this.#consumption.streams.reads(at.topic)) {
        const text = `topic ${excerpt(at.topic)} cannot be paused, because this connector has no stream for it`;
        throw new ConnectorError('NOT_OWNED', text, { topic: at.topic });
      }
    }
    this.#consumption.claimed.setPaused(targets, true);
  }

  /**
   * Resumes partitions or whole topics. This member need not own them. For example, the application may resume a paused
   * partition that has moved to another member. The partition is then no longer paused if it comes back.
   */
  resume(partitions: Iterable<PauseTarget>): void {
    this.#consumption.claimed.setPaused(pauseTargetsGiven('resume', partitions), false);
  }

  /**
   * Waits for the next assignment, or for the end of the current rebalance attempt. Inside the rebalance listener it
   * returns at once, because the rebalance is waiting for the listener.
   */
  async #untilClaimed(): Promise<void> {
    if (!this.#options.isListener()) await this.#consumption.untilClaimed(this.#options.attempt());
  }

  /**
   * Filters the offsets that the rebalance listener commits. After a lost session, its buffer is from partitions that
   * the member no longer owns. A rejection would fail the rebalance, and so would each retry.
   */
  #onlyOwned(offsets: readonly NextOffset[]): NextOffset[] {
    const gone = without(offsets, this.#consumption.claimed.owned);
    if (gone.length > 0)
      this.#context.logger.warn(
        `commitOffsets has ignored the offsets of ${namesOf(gone)} in the rebalance listener: this member does not own ` +
          'them at the moment, and their next owner continues from the stored offsets',
      );
    return without(offsets, gone);
  }

  /**
   * Returns the state object of an owned partition.
   *
   * @throws ConnectorError NOT_OWNED
   */
  #owned({ topic, partition }: TopicPartition): PartitionTopicInfo {
    const found = this.#consumption.claimed.get({ topic, partition });
    if (found?.isOwned === true) return found;
    const why = this.#whyLeft();
    const text = `${topic}/${partition} is not owned by this member at the moment${why === null ? '; see ownedPartitions()' : `, because ${why}`}`;
    throw new ConnectorError('NOT_OWNED', text, { topic, partition });
  }

  /**
   * If the member has left its group because the application exceeded `max.poll.interval.ms`, returns a text that
   * explains this. Otherwise returns null.
   */
  #whyLeft(): string | null {
    const [stream] = this.#consumption.streams;
    if (stream === undefined || !this.#consumption.streams.areAllLeftOut) return null;
    return (
      `this member has left its group: ${stream.name} has not asked for its next message within max.poll.interval.ms ` +
      `(${this.#context.config['max.poll.interval.ms']}). ${stream.hasLoop ? 'Process messages faster, or raise that setting' : 'Read it with a loop'}`
    );
  }

  /**
   * Asks the partition's leader for the earliest offset, the latest offset, or the offset for a time. Returns null if
   * this member gives up the partition during the look-up. The caller should then try again, because the partition may
   * be assigned to this member again.
   */
  async #lookUp(partition: PartitionTopicInfo, place: LogPlace): Promise<number | null> {
    const { claimCount } = partition;
    const { cluster } = this.#consumption.claimed.claim as Claim;
    const { config, signal } = this.#context;
    // With `read_committed`, a search by time would end at the start of an older transaction that is still open.
    const isolationLevel = typeof place === 'number' ? 'read_uncommitted' : config['isolation.level'];
    const sources = this.#offsetSources[isolationLevel];
    const source =
      sources.get(cluster) ?? offsetsOf(cluster, { isolationLevel, codecs: this.#options.codecs, signal });
    sources.set(cluster, source);
    const [result] = await Promise.allSettled([lookUpOffset<TopicPartition>(partition, place, source)]);
    if (signal.aborted) throw closedError();
    if (!partition.isOwned || partition.claimCount !== claimCount) return null;
    if (result.status === 'rejected') throw result.reason;
    if (ConnectorError.is(result.value)) throw result.value;
    return result.value.offset;
  }

  /**
   * Returns a number that looks like a time if it can also be an offset of this partition.
   * Like `#lookUp`, it returns null if this member gives up the partition meanwhile.
   *
   * @throws ConnectorError OFFSET_INVALID, because a seek beyond the end would skip the partition's backlog
   */
  async #confirmedOffset(owned: PartitionTopicInfo, nextOffset: number): Promise<number | null> {
    const end = await this.#lookUp(owned, 'largest');
    if (end === null) return null;
    if (fitsLog(nextOffset, end)) return nextOffset;
    const text =
      `seek: nextOffset ${nextOffset} looks like a time, but a number is an offset, and ${keyOf(owned)} ` +
      `ends at offset ${end}. To start at a time, pass a Date`;
    throw new ConnectorError('OFFSET_INVALID', text, { topic: owned.topic, partition: owned.partition });
  }

  /**
   * The late commit: commits the stream's message in progress, if it has one, when its loop asks for the next message.
   * It is dropped after a seek, because the application has not asked to commit the new position.
   */
  #commitWhenProcessed(stream: ConnectorStream): void {
    if (stream.inProgress === null) return;
    const { partition, offset } = stream.inProgress;
    const { seekCount } = partition.reader;
    stream.whenProcessed(() => {
      if (!partition.isOwned || partition.reader.seekCount !== seekCount) return;
      this.#commitLate([partition], `the message at offset ${offset} of ${keyOf(partition)}`);
    });
  }

  /** Commits the stream's unfinished window, if it has one, when the call for it has resolved. */
  #commitAfterWindow({ window, name }: ConnectorStream): void {
    window?.whenProcessed(() => this.#commitLate([...window.partitions], `a window of ${name}`));
  }

  /** @param what - the work that is committed, as a warning names it */
  #commitLate(partitions: readonly PartitionTopicInfo[], what: string): void {
    for (const partition of partitions)
      this.#consumption.automaticCommits.partialBatches.onFullCommit(partition);
    const wanted = wantedOf(partitions, ({ finishedOffset }) => finishedOffset);
    this.#commit(wanted.map((one) => ({ ...one, onlyIfChanged: true }))).catch((error: unknown) =>
      this.#context.logger.warn(
        `${what}, which was in progress during commitOffsets(), could not be committed afterwards. To wait for such a ` +
          'commit and get its error, call stream.commitOffsets()',
        { error },
      ),
    );
  }

  #commit(wanted: readonly WantedCommit[]): Promise<void> {
    const { commits, claimed } = this.#consumption;
    const told = wanted.map((one) => ({
      ...one,
      onIgnored: (why: string) => this.#warnOfIgnored(one.source, one.nextOffset, why),
    }));
    return commits.commit(claimed.claim, told, { retryOnFailure: true });
  }

  /**
   * Warns once if the application passes `metadata` with an offset. kafkajs stores that field, but this client does
   * not.
   */
  #warnOfMetadata(given: readonly TopicPartition[]): void {
    if (this.#hasWarnedOfMetadata || !given.some((at) => 'metadata' in at && Boolean(at.metadata))) return;
    this.#hasWarnedOfMetadata = true;
    this.#context.logger.warn(
      'commitOffsets stores only the offsets, not their metadata. Keep that elsewhere',
    );
  }

  #warnOfKeptPartition(to: TopicPartition): void {
    const { logger } = this.#context;
    const { claimed, isCooperative } = this.#consumption;
    if (this.#options.isListener() && isCooperative && claimed.get(to)?.state === 'reading')
      logger.warn(
        `the rebalance listener seeks ${keyOf(to)}, which has stayed with this member and is still being read, so messages may be ` +
          'repeated or skipped. In a cooperative member, seek only the partitions that the listener is called with',
      );
  }

  /**
   * Logs that a commit was ignored. The first such commit of each partition is logged as a warning, and later ones at
   * debug level. An application that often commits out of order would otherwise fill the log with warnings.
   */
  #warnOfIgnored(partition: PartitionTopicInfo, nextOffset: number, why: string): void {
    const level = this.#ignored.has(partition) ? 'debug' : 'warn';
    this.#ignored.add(partition);
    this.#context.logger[level](
      `commitOffsets has ignored offset ${nextOffset} of ${keyOf(partition)}: ${why}`,
    );
  }
}

/**
 * True if the number reads as a time from 2011 until a year from now, in seconds, milliseconds or microseconds, and is
 * not known to fit the partition's log.
 *
 * Real offsets reach the size of a time in seconds, and seeks to them must work without a leader. So seconds do not
 * count in the rebalance listener, where the log's end is unknown, and a seek beyond it replays the partition.
 */
function looksLikeTime(nextOffset: number, partition: PartitionTopicInfo): boolean {
  const { state, highWatermark, reader } = partition;
  if (fitsLog(nextOffset, Math.max(highWatermark, reader.deliveredOffset ?? 0))) return false;
  const isDelivering = state === 'reading' || state === 'draining';
  const timesMs = [nextOffset, nextOffset / 1000, ...(isDelivering ? [nextOffset * 1000] : [])];
  return timesMs.some((ms) => ms >= FIRST_TIME_MS && ms < Date.now() + YEAR_MS);
}

/**
 * True if a log that ends at `end` is at least half as long, which leaves room for a deliberate seek beyond its end.
 */
function fitsLog(nextOffset: number, end: number): boolean {
  return nextOffset <= 2 * end;
}
