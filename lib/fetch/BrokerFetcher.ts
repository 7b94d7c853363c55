import { performance } from 'node:perf_hooks';

import { backoff } from '../common/backoff';
import { delay } from '../common/delay';
import { ConnectorError } from '../common/errors';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import { Wakeup } from '../common/Wakeup';
import { withinTime } from '../common/withinTime';
import { WorkSlice } from '../common/WorkSlice';
import type { Context } from '../config/Context';
import type { Codecs } from '../kafka/compression/codecs';
import type { BrokerConnection } from '../kafka/connection/BrokerConnection';
import { NONE, OFFSET_OUT_OF_RANGE } from '../kafka/protocol/errorCodes';
import { FETCH, fetchRequest, type FetchResponse, type FetchedPartition } from '../kafka/protocol/fetch';
import { listOffsetsRequest } from '../kafka/protocol/listOffsets';
import { MessageCursor } from '../kafka/records/MessageCursor';
import { scanMessageSet } from '../kafka/records/messageSet';
import { LogHistory } from '../stream/LogHistory';
import type { PartitionTopicInfo } from '../stream/PartitionTopicInfo';
import { fetchFailure, isUnauthorized, partitionFailure, tooLarge } from './fetchErrors';
import { FetchOrder, type RequestedPartition } from './FetchOrder';
import { holdsBack, paceFor, type FetchPace } from './FetchPace';
import { foundNothing, readableEnd } from './logEnds';

/** The longest wait of a fetch that leaves out partitions: they must not wait for messages of the others. */
const SHORT_WAIT_MS = 10;
/** How long queued chunks may keep their response in memory while nothing else is fetched. */
const LINGER_MS = 100;
/** If a response without messages arrives sooner than this, a pause follows. */
const MIN_ROUND_MS = 10;
/** These pauses grow to the time that a fetch waits for messages by default. */
const EMPTY_BACKOFF = { firstMs: MIN_ROUND_MS, maxMs: 100 };
/** If a connection takes longer to open, its partitions count as stalled. */
const SLOW_MS = 1_000;
/**
 * Brokers may delay a response for any time to enforce a quota. The Java consumer waits this long (request.timeout.ms).
 */
const MAX_HOLD_MS = 305_000;
/** For the check whether a silent broker is alive. */
const ALIVE_LIMIT_MS = 5_000;
/** As long as the Java consumer reads from the same replica by default (metadata.max.age.ms). */
const REVIEW_MS = 300_000;

/**
 * Where a fetcher reads its partitions from. Without `client.rack`, always from their `leader`. With it (KIP-392), a
 * partition changes between these:
 *
 * - `nearest`: the leader serves the partition, or names a replica in the client's rack to read from.
 * - `replica`: this replica serves it. It may lag, or lack an offset that the leader has. So after any error the
 *   partition returns to its leader, which alone decides whether a position is out of range.
 * - `fallback`: the leader serves it, without being asked for another replica: it could name the one that has failed.
 *
 * After {@link REVIEW_MS}, `replica` and `fallback` become `nearest` again.
 */
export type ReadSource = 'leader' | 'nearest' | 'replica' | 'fallback';

/** What a fetcher needs from its manager. */
export interface BrokerFetcherSettings {
  /** `host:port`, for log and error messages. */
  readonly broker: string;
  readonly source: ReadSource;
  /** Decompresses messages. */
  readonly codecs: Codecs;
  readonly connect: (signal: AbortSignal) => Promise<BrokerConnection>;
  /** Called when positions have been set by `auto.offset.reset`. */
  readonly onReset: () => void;
  /** Called when these partitions have to wait for the broker. */
  readonly onWait: (infos: readonly PartitionTopicInfo[], error: ConnectorError) => void;
  /** Called when the broker has responded for a partition. */
  readonly onRead: (info: PartitionTopicInfo) => void;
  /** Called when the broker throttles this client because of a quota. */
  readonly onThrottled: (broker: string) => void;
  /** Called when the client is not authorized to read a partition. It is no longer fetched here. */
  readonly onUnauthorized: (info: PartitionTopicInfo, error: ConnectorError) => void;
  /** Called when the leader of a partition wants the client to read from this replica. It is no longer fetched here. */
  readonly onPreferredReplica: (info: PartitionTopicInfo, brokerId: number) => void;
  /** Called when the leaders must be asked again for the nearest replica. The partitions are no longer fetched here. */
  readonly onReview: (infos: readonly PartitionTopicInfo[]) => void;
  /** Called when this broker no longer serves these partitions. Their leaders must be looked up again. */
  readonly giveBack: (infos: readonly PartitionTopicInfo[], error: ConnectorError) => void;
}

/**
 * Fetches from one broker (the JVM's ConsumerFetcherThread), over one connection and with one request at a time. It
 * ends at its first connection error and returns its partitions.
 */
export class BrokerFetcher {
  /** The fetch that has no response yet, and when the broker stops waiting for messages, by performance.now(). */
  pending: { broker: string; requested: readonly RequestedPartition[]; dueMs: number } | null = null;
  readonly #context: Context;
  readonly #settings: BrokerFetcherSettings;
  readonly #partitions = new FetchOrder();
  /** The chunks of the last response. Each of them keeps the whole response in memory. */
  #fetched: MessageCursor[] = [];
  /** Wakes the loop when there is work: a new partition, space in a queue, or a resumed partition. */
  readonly #wakeup = new Wakeup();
  /** How many responses in a row were empty and arrived at once. */
  #instantRounds = 0;
  /** How many fetches have brought nothing since a stream last had space. While one is full, each waits longer. */
  #emptyRounds = 0;
  /** Decides how many bytes a fetch requests. */
  #pace: FetchPace | null = null;
  /** When to call `onReview`, by performance.now(). */
  #reviewAtMs: number;
  #hasConnected = false;
  /** Ends the loop. */
  readonly #stopping = new AbortController();

  constructor(context: Context, settings: BrokerFetcherSettings) {
    this.#context = context;
    this.#settings = settings;
    this.#reviewAtMs = reviewTimeOf(settings.source);
  }

  get isEmpty(): boolean {
    return this.#partitions.isEmpty;
  }

  serves(info: PartitionTopicInfo): boolean {
    return this.#hasConnected && this.#partitions.all.includes(info);
  }

  add(info: PartitionTopicInfo): void {
    this.#partitions.add(info);
    this.#wakeup.wake();
  }

  wake(): void {
    this.#emptyRounds = 0;
    this.#wakeup.wake();
  }

  stop(): void {
    this.#stopping.abort();
  }

  /** Fetches until it is stopped or the broker fails. Never rejects. */
  async run(): Promise<void> {
    const { signal } = this.#stopping;
    let connection: BrokerConnection | undefined;
    try {
      connection = await this.#connect(signal);
      this.#hasConnected = true;
      while (!signal.aborted) {
        const hasRequested = await this.#round(connection, signal);
        // Brokers close connections that are idle for long, for example during a pause.
        if (!hasRequested && connection.closed) connection = await this.#connect(signal);
      }
    } catch (error) {
      if (!signal.aborted) this.#lostBroker(error);
    } finally {
      connection?.close();
      this.#partitions.settle();
      await this.#unpinFetched();
    }
  }

  async #connect(signal: AbortSignal): Promise<BrokerConnection> {
    const { broker, connect, onWait } = this.#settings;
    const slow = new ConnectorError('BROKER_UNREACHABLE', `broker ${broker} does not respond`, { broker });
    const timer = setTimeout(() => onWait(this.#partitions.all, slow), SLOW_MS);
    try {
      return await connect(signal);
    } finally {
      clearTimeout(timer);
    }
  }

  /**
   * One fetch, after looking up unknown positions. Returns false if there was nothing to fetch; it has then waited for
   * work.
   */
  async #round(connection: BrokerConnection, signal: AbortSignal): Promise<boolean> {
    const { config, events } = this.#context;
    const { broker, source } = this.#settings;
    if (performance.now() >= this.#reviewAtMs) this.#review();
    const unknown = this.#partitions.all.filter((info) => info.fetchOffset === null && info.failure === null);
    if (unknown.length > 0) {
      this.#handleErrors(await this.#resetPositions(unknown, connection, signal));
      this.#settings.onReset();
    }
    const maxVersion = source === 'nearest' || source === 'replica' ? 11 : 10;
    const version = connection.versions.choose({ api: FETCH, maxVersion });
    const pace = (this.#pace ??= paceFor(version, config));
    const { requested, leftOut, enoughBytes } = this.#partitions.choose(version >= 3, pace.limitBytes);
    if (requested.length === 0) {
      await this.#waitForWork(signal);
      return false;
    }

    const fullWaitMs = config['fetch.wait.max.ms'];
    const waitMs =
      leftOut === 'nothing'
        ? fullWaitMs
        : backoff(leftOut === 'full' ? this.#emptyRounds : 0, { firstMs: SHORT_WAIT_MS, maxMs: fullWaitMs });
    const startedMs = performance.now();
    this.pending = { broker, requested, dueMs: startedMs + fullWaitMs };
    const response = await connection.request(
      fetchRequest({
        maxVersion,
        maxWaitMs: waitMs,
        minBytes: Math.min(config['fetch.min.bytes'], enoughBytes),
        maxBytes: pace.limitBytes,
        isolationLevel: config['isolation.level'],
        rack: config['client.rack'] ?? '',
        partitions: requested.map(({ info, offset, maxBytes }) => ({
          topic: info.topic,
          partition: info.partition,
          offset,
          maxBytes,
        })),
      }),
      {
        signal,
        timeoutMs: config['socket.timeout.ms'],
        ...(holdsBack(version) && { isHeldBack: () => this.#isHeldBack(startedMs, requested, signal) }),
      },
    );
    this.pending = null;
    const { errorCode, throttleMs, partitions } = response;
    if (errorCode !== NONE) throw fetchFailure(errorCode, broker);
    const durationMs = performance.now() - startedMs;
    const bytes = partitions.reduce((sum, { records }) => sum + records.length, 0);
    events.measured('fetch', { durationMs, bytes, throttleMs });
    const throttledMs = pace.adapt({ throttleMs, tookMs: durationMs, bytes });
    if (throttleMs > 0) this.#settings.onThrottled(broker);
    const moved = await this.#accept(requested, response, signal);
    this.#partitions.settle();
    this.#emptyRounds = moved ? 0 : this.#emptyRounds + 1;
    const tookMs = performance.now() - startedMs;
    if (throttledMs > 0) await delay(throttledMs, signal);
    else if (moved || tookMs >= MIN_ROUND_MS) this.#instantRounds = 0;
    else await delay(backoff(this.#instantRounds++, EMPTY_BACKOFF), signal);
    return true;
  }

  /**
   * Looks up the start of partitions whose position is unknown or out of range (`auto.offset.reset`). Returns the errors
   * of those for which the broker returned no offset.
   */
  async #resetPositions(
    infos: readonly PartitionTopicInfo[],
    connection: BrokerConnection,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<PartitionTopicInfo, ConnectorError>> {
    const { config, events } = this.#context;
    const { broker } = this.#settings;
    const requested = infos.map((info) => ({ info, revision: info.revision }));
    const timeFor = ({ isAdded, outOfRangeOffset }: PartitionTopicInfo): 'smallest' | 'largest' =>
      isAdded && outOfRangeOffset === null ? 'smallest' : config['auto.offset.reset'];
    const response = await connection.request(
      listOffsetsRequest(
        infos.map((info) => ({ topic: info.topic, partition: info.partition, time: timeFor(info) })),
        config['isolation.level'],
      ),
      { signal, timeoutMs: config['socket.timeout.ms'] },
    );
    const offsets = new Map(response.map((one) => [keyOf(one), one]));
    const failures = new Map<PartitionTopicInfo, ConnectorError>();
    for (const { info, revision } of requested) {
      if (info.revision !== revision) continue; // a seek has set the position
      const listed = offsets.get(keyOf(info));
      const { topic, partition, outOfRangeOffset: from } = info;
      if (listed === undefined || listed.offset === null) {
        failures.set(info, partitionFailure(info, from, listed?.errorCode ?? NONE, broker));
        continue;
      }
      const { offset: to } = listed;
      events.emit('offset:reset', {
        topic,
        partition,
        from,
        to,
        why: from === null ? 'none' : 'out-of-range',
      });
      info.resetsInARow += 1;
      info.reset(from, to, new LogHistory(info.history.topic));
    }
    return failures;
  }

  /**
   * Whether a broker that has not responded for `socket.timeout.ms` is alive. Then it is delaying the response because
   * of a quota.
   */
  async #isHeldBack(
    sinceMs: number,
    [one]: readonly RequestedPartition[],
    signal: AbortSignal,
  ): Promise<boolean> {
    const { broker, connect, onThrottled } = this.#settings;
    const isOver = performance.now() - sinceMs > MAX_HOLD_MS;
    if (isOver || one === undefined || !(await isAlive(one.info, connect, signal))) return false;
    onThrottled(broker);
    return true;
  }

  /** Waits for work. */
  async #waitForWork(signal: AbortSignal): Promise<void> {
    const sinceMs = performance.now();
    await this.#wakeup.wait(signal, this.#fetched.length > 0 ? LINGER_MS : undefined);
    if (performance.now() - sinceMs >= LINGER_MS) await this.#unpinFetched();
  }

  /**
   * Processes a response, and lets the event loop turn if the response is large. Returns true if there was anything
   * new.
   */
  async #accept(
    requested: readonly RequestedPartition[],
    { partitions, isCut }: FetchResponse,
    signal: AbortSignal,
  ): Promise<boolean> {
    const expected = new Map(requested.map((one) => [keyOf(one.info), one]));
    const errors = new Map<PartitionTopicInfo, ConnectorError>();
    let moved = false;
    await this.#unpinFetched();
    const slice = new WorkSlice();
    for (const fetched of partitions) {
      if (slice.isOver) await slice.next();
      if (signal.aborted) return moved;
      const key = keyOf(fetched);
      const one = expected.get(key);
      expected.delete(key);
      // Ignore the response if the position has been moved in the meantime.
      if (one === undefined || one.revision !== one.info.revision || one.offset !== one.info.fetchOffset)
        continue;
      const { info } = one;
      if (fetched.errorCode === NONE) {
        this.#settings.onRead(info);
        info.highWatermark = fetched.highWatermark;
        info.readableEnd = readableEnd(fetched, this.#context.config);
        if (fetched.preferredReplica >= 0) {
          moved = true;
          this.#partitions.remove(info);
          this.#settings.onPreferredReplica(info, fetched.preferredReplica);
        } else if (this.#enqueue(one, fetched, isCut && fetched === partitions.at(-1))) {
          moved = true;
          this.#partitions.moveToEnd(info);
        } else foundNothing(info, fetched, partitions, this.#context.config);
        continue;
      }
      const isOutOfRange = fetched.errorCode === OFFSET_OUT_OF_RANGE && this.#settings.source !== 'replica';
      if (isOutOfRange && info.resetsInARow === 0) {
        info.outOfRangeOffset = one.offset;
        info.fetchOffset = null;
        moved = true;
        continue;
      }
      errors.set(info, partitionFailure(info, one.offset, fetched.errorCode, this.#settings.broker));
    }
    this.#handleErrors(errors);
    return moved;
  }

  /**
   * Detaches the queued chunks from the last response, so that they do not keep all of it in memory. A slow or paused
   * stream may leave one small chunk of it for hours. Most chunks have been read by the next response, so little is
   * copied.
   */
  async #unpinFetched(): Promise<void> {
    const slice = new WorkSlice();
    for (const cursor of this.#fetched.splice(0)) {
      if (slice.isOver) await slice.next();
      cursor.unpin();
    }
  }

  /** Queues the fetched messages. Returns true if there were any. */
  #enqueue(requested: RequestedPartition, fetched: FetchedPartition, isCut: boolean): boolean {
    const { config } = this.#context;
    const { codecs } = this.#settings;
    const { info, offset, maxBytes } = requested;
    const { records, abortedTransactions } = fetched;
    if (records.length === 0) return false;
    const scan = scanMessageSet(records, fetched.highWatermark);
    const nextOffset = Math.max(offset, scan.nextOffset);
    if (nextOffset === offset && !scan.damaged) {
      info.memory.neededBytes = scan.needsBytes > maxBytes ? scan.needsBytes : maxBytes * 2;
      // A fetch that was made smaller to save memory says nothing about the configured sizes.
      if (maxBytes < info.fetchSizeBytes && !isCut) return true;
      // Not even one complete message: request more, up to the limit. A message that was too long for the connection is
      // above the limit already.
      const limitBytes = config['fetch.max.bytes'];
      if (scan.partial && (isCut || info.fetchSizeBytes >= limitBytes)) {
        this.#fail(
          info,
          tooLarge(info, offset, records.subarray(scan.validBytes), scan.needsBytes, limitBytes),
        );
      }
      info.fetchSizeBytes = Math.min(limitBytes, Math.max(scan.needsBytes, info.fetchSizeBytes * 2));
      // If there is not even the beginning of a message, this is the padding of a converted set (transaction markers),
      // or a compressed set whose last messages are gone. What follows may need more space, or may not have been
      // written yet.
      return scan.partial;
    }
    info.fetchOffset = nextOffset;
    info.fetchHistory.record(offset, scan.epochs);
    info.endsInDamage = scan.damaged;
    info.fetchSizeBytes = config['fetch.message.max.bytes'];
    info.resetsInARow = 0;
    const memory = info.memory.hold(records.length);
    const options = { codecs, abortedTransactions, memory };
    const cursor = new MessageCursor(records, offset, info.topic, info.partition, options);
    this.#fetched.push(cursor);
    info.queue.put({ kind: 'messages', info, revision: info.revision, cursor, memory, nextOffset });
    return true;
  }

  /**
   * Handles partitions that the broker did not serve: they look for another leader, or they fail. What a replica does
   * not serve, the leader may.
   */
  #handleErrors(errors: ReadonlyMap<PartitionTopicInfo, ConnectorError>): void {
    const givenBack: PartitionTopicInfo[] = [];
    let last: ConnectorError | undefined;
    for (const [info, error] of errors) {
      if (error.retriable || this.#settings.source === 'replica') {
        givenBack.push(info);
        last = error;
      } else if (isUnauthorized(error)) {
        this.#partitions.remove(info);
        this.#settings.onUnauthorized(info, error);
      } else this.#fail(info, error);
    }
    if (last !== undefined) this.#giveBack(givenBack, last);
  }

  #review(): void {
    this.#reviewAtMs = Infinity;
    const infos = this.#partitions.all;
    for (const info of infos) this.#partitions.remove(info);
    this.#settings.onReview(infos);
  }

  /** The partition stays here, but is not fetched until a seek restarts it. */
  #fail(info: PartitionTopicInfo, error: ConnectorError): void {
    info.failure = error;
    info.queue.put({ kind: 'failure', info, revision: info.revision, error });
  }

  #giveBack(infos: readonly PartitionTopicInfo[], error: ConnectorError): void {
    const { config, events } = this.#context;
    const { broker, giveBack } = this.#settings;
    for (const info of infos) {
      this.#partitions.remove(info);
      info.resetsInARow = 0;
    }
    events.emit('fetch:failed', { broker, error, retryInMs: config['refresh.leader.backoff.ms'] });
    giveBack(infos, error);
  }

  #lostBroker(cause: unknown): void {
    const { broker } = this.#settings;
    const text = `fetching from ${broker} failed: ${String(cause)}`;
    const error = ConnectorError.is(cause)
      ? cause
      : new ConnectorError('BROKER_ERROR', text, { broker, cause });
    this.#giveBack(this.#partitions.all, error);
  }
}

/**
 * Whether a broker responds on a second connection while the first one is silent. Any response about the partition will
 * do.
 */
async function isAlive(
  { topic, partition }: TopicPartition,
  connect: (signal: AbortSignal) => Promise<BrokerConnection>,
  signal: AbortSignal,
): Promise<boolean> {
  const late = (): Error => new Error(`no response within ${ALIVE_LIMIT_MS} ms`);
  try {
    await withinTime({ limitMs: ALIVE_LIMIT_MS, late, signal }, async (ending) => {
      const connection = await connect(ending);
      try {
        const question = { topic, partition, time: 'largest' } as const;
        await connection.request(listOffsetsRequest([question], 'read_uncommitted'), {
          signal: ending,
        });
      } finally {
        connection.close();
      }
    });
    return true;
  } catch {
    return false;
  }
}

/** When the leaders must be asked again for the nearest replica, by performance.now(). */
function reviewTimeOf(source: ReadSource): number {
  return source === 'replica' || source === 'fallback' ? performance.now() + REVIEW_MS : Infinity;
}
