/* This module decides how many bytes a fetcher requests, and when it sends its next fetch. */
import { backoff } from '../common/backoff';
import type { ResolvedConfig } from '../config/configTable';
import type { FetchResponse } from '../kafka/protocol/fetch';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';

/**
 * The longest acceptable throttle time. If a broker throttles a fetch for longer, the next fetch is made smaller, so
 * that messages arrive sooner.
 *
 * Smaller fetches help against a byte-rate quota, but not against a request-time quota. A request-time quota throttles
 * for at most one second (`quota.window.size.seconds`). So only a byte-rate quota can exceed this value.
 */
const WANTED_HOLD_MS = 1_000;
/** The fetch size is multiplied by this factor after an empty response whose throttle time exceeds `WANTED_HOLD_MS`. */
const LONG_CUT = 0.25;
/**
 * The fetch size is multiplied by this factor after an empty response with a short throttle time. Older brokers never
 * serve a fetch that is larger than what the quota allows in a whole quota window. If the size did not shrink at all,
 * the fetcher could repeat such a fetch forever.
 */
const SHORT_CUT = 0.99;
/**
 * Fetch sizes grow automatically while there is a backlog. `MAX_PARTITION_BYTES` limits the size for one partition.
 * `MAX_RESPONSE_BYTES` limits the sum for all partitions that have messages in a response.
 */
const MAX_PARTITION_BYTES = 8 * 1024 * 1024;
const MAX_RESPONSE_BYTES = 16 * 1024 * 1024;
/**
 * Fetch sizes shrink if a response takes longer than this, because no message can be delivered until its whole response
 * has arrived.
 */
const MAX_RESPONSE_MS = 500;
/**
 * A fetch may omit some of the fetcher's partitions, which then cannot be fetched until it returns. So the broker may
 * hold such a fetch only for this short time while it waits for messages. If the partitions are omitted because their
 * streams are full, this is only the first wait: it grows with each empty response.
 *
 * The extra fetches that `EndOfLogProbe` sends also use this wait time.
 */
export const SHORT_WAIT_MS = 10;
/**
 * If an empty response arrives in less than this time, the fetcher pauses before its next fetch, to avoid a busy loop.
 */
const MIN_ROUND_MS = 10;
/**
 * The backoff after empty responses that arrive immediately. Its maximum is the default of `fetch.wait.max.ms` in a
 * ZooKeeper group.
 */
const EMPTY_BACKOFF = { firstMs: MIN_ROUND_MS, maxMs: 100 };
/**
 * Limits how often a fetcher sends requests in a fetch session, unless it is working off a backlog. The minimum
 * interval between two fetches, in milliseconds, is the number of partitions in the session divided by this value.
 *
 * The limit protects the broker. A session makes fetches cheap for the client, so the client could send many more of
 * them. But the broker still has to visit every partition of the session for each fetch.
 */
const PARTITIONS_PER_MS = 100;
/**
 * A fetcher with many partitions pauses between fetches to spare the broker (see `PARTITIONS_PER_MS`). After an idle
 * period, it may send this many fetches in a row without that pause.
 */
const BURST_FETCHES = 8;
/**
 * A fetcher with many partitions pauses between fetches to spare the broker (see `PARTITIONS_PER_MS`). After an empty
 * response, the pause is tripled, but it grows by at most this many milliseconds.
 */
const MAX_IDLE_EXTRA_MS = 25;

/**
 * Says which of its partitions a fetcher has left out of a fetch.
 *
 * - `nothing`: none.
 * - `full`: only partitions whose streams have no space for more data.
 * - `too-much`: at least one partition that did not fit into the size limit of the request.
 */
export type LeftOut = 'nothing' | 'full' | 'too-much';

export interface PacedResponse {
  /** The throttle time that the broker has reported in the response. */
  readonly throttleMs: number;
  readonly bytes: number;
}

/**
 * Decides how many bytes a fetch requests in total: the configured maximum, or less if the broker throttles this
 * client.
 *
 * Before Kafka 2.0, a broker throttles by delaying the response, and larger responses are delayed for longer. Since
 * 2.0, a broker returns an empty response and then ignores requests for a while.
 */
export class FetchPace {
  /** True if the Fetch version lets the broker limit the size of the whole response. */
  readonly brokerLimits: boolean;
  readonly #holdsBack: boolean;
  readonly #maxBytes: number;
  #limitBytes: number;

  constructor(version: number, config: ResolvedConfig) {
    this.brokerLimits = version >= 3;
    this.#holdsBack = holdsBack(version);
    this.#maxBytes = config['fetch.max.bytes'];
    // Start small if the broker enforces quotas by delaying responses, because a large response could be delayed for
    // minutes.
    this.#limitBytes = Math.min(
      this.#maxBytes,
      this.#holdsBack ? config['fetch.message.max.bytes'] : Infinity,
    );
  }

  get limitBytes(): number {
    return this.#limitBytes;
  }

  /**
   * Adapts the size limit to a response. Returns for how many more milliseconds the broker will ignore this client's
   * requests.
   */
  adapt(response: PacedResponse): number {
    this.#limitBytes = Math.max(1, Math.min(this.#maxBytes, Math.floor(this.#wantedAfter(response))));
    // The throttle time starts when the broker responds, however long the fetch has waited there for messages. An older
    // broker has already delayed the response by that time.
    return this.#holdsBack ? 0 : response.throttleMs;
  }

  #wantedAfter({ throttleMs, bytes }: PacedResponse): number {
    if (throttleMs > WANTED_HOLD_MS)
      return bytes === 0 ? this.#limitBytes * LONG_CUT : (bytes * WANTED_HOLD_MS) / throttleMs;
    const isDropped = throttleMs > 0 && bytes === 0 && !this.#holdsBack;
    return this.#limitBytes * (isDropped ? SHORT_CUT : 2);
  }
}

/** Returns true if brokers with this Fetch version (Kafka 0.9 to 1.1) enforce a quota by delaying the response. */
export function holdsBack(version: number): boolean {
  return version >= 1 && version <= 7;
}

/**
 * Decides, from one response, how many bytes to request for each of its partitions in the next fetch. The fetch size
 * limits how much of a partition arrives per round trip. The size is doubled if the partition has a backlog and its
 * stream has run out of data. Otherwise it shrinks back towards `fetch.message.max.bytes`.
 */
export class FetchSizes {
  readonly #minBytes: number;
  readonly #maxBytes: number;
  /**
   * The partitions whose fetch size may grow, because their streams had run out of data when the response arrived.
   *
   * The list is empty if the response as a whole rules out larger sizes. For example, it may have been slow. Or it may
   * have covered so many partitions that doubling their sizes would exceed the size limit of a response.
   */
  readonly #waiting: readonly PartitionTopicInfo[];

  /**
   * Call this before the response's messages are queued, because it checks which queues have run empty.
   *
   * @param partitions - the partitions that have messages in the response
   */
  constructor(
    config: ResolvedConfig,
    partitions: readonly PartitionTopicInfo[],
    { throttleMs, tookMs }: Pick<FetchResponse, 'throttleMs'> & { readonly tookMs: number },
  ) {
    const responseBytes = Math.min(MAX_RESPONSE_BYTES, config['fetch.max.bytes']);
    const isLimited = config.given.has('fetch.message.max.bytes') || throttleMs > 0;
    this.#minBytes = config['fetch.message.max.bytes'];
    this.#maxBytes = isLimited
      ? 0
      : Math.min(MAX_PARTITION_BYTES, Math.floor(responseBytes / partitions.length));
    // Grow only if the size can at least double. A smaller gain is not worth the larger buffers.
    const mayGrow = this.#maxBytes >= 2 * this.#minBytes && tookMs <= MAX_RESPONSE_MS;
    this.#waiting = mayGrow ? partitions.filter(({ queue, memory }) => queue.isDry && memory.isEmpty) : [];
  }

  /** Returns the size for the partition's next fetch, which starts at `offset`. */
  nextFor(partition: PartitionTopicInfo, offset: number): number {
    const { readableEnd, sizeBytes } = partition.fetch;
    if (offset >= readableEnd) return this.#minBytes;
    const wantedBytes = this.#waiting.includes(partition) ? sizeBytes * 2 : sizeBytes >> 1;
    return Math.max(this.#minBytes, Math.min(this.#maxBytes, wantedBytes));
  }
}

/**
 * Decides how long the broker may wait for messages in each fetch, and how long the fetcher pauses after the response.
 */
export class FetchTiming {
  /** The normal wait time of a fetch (`fetch.wait.max.ms`). */
  readonly #fullWaitMs: number;
  /** How many consecutive responses were empty and arrived immediately. */
  #instantRounds = 0;
  /**
   * The number of consecutive empty responses since a stream last reported free space.
   *
   * The count matters when a fetch omits partitions because their streams are full. The higher the count, the longer
   * the broker may hold such a fetch while it waits for messages.
   */
  #emptyRounds = 0;
  #savedMs = 0;

  constructor(fullWaitMs: number) {
    this.#fullWaitMs = fullWaitMs;
  }

  onSpace(): void {
    this.#emptyRounds = 0;
  }

  /** Returns how long the broker may wait for messages in the next fetch. */
  waitMs(leftOut: LeftOut): number {
    if (leftOut === 'nothing') return this.#fullWaitMs;
    const limits = { firstMs: SHORT_WAIT_MS, maxMs: this.#fullWaitMs };
    return backoff(leftOut === 'full' ? this.#emptyRounds : 0, limits);
  }

  /**
   * Returns how long to pause after a response.
   *
   * @param hasMoved - true if the response brought any progress, such as new messages
   * @param caughtUpCount - the number of partitions in the fetch session. More partitions mean a longer pause, to spare
   *   the broker. The caller passes 0 if there is no session, or while the fetcher is working off a backlog.
   */
  pauseMs(hasMoved: boolean, tookMs: number, caughtUpCount: number): number {
    this.#emptyRounds = hasMoved ? 0 : this.#emptyRounds + 1;
    const busyMs = Math.floor(caughtUpCount / PARTITIONS_PER_MS);
    const savedMs = Math.min(this.#savedMs + tookMs, BURST_FETCHES * busyMs) - busyMs;
    const owedMs = Math.max(0, Math.floor(-savedMs));
    this.#savedMs = savedMs + owedMs;
    const restMs = hasMoved ? owedMs : busyMs + Math.min(2 * busyMs, MAX_IDLE_EXTRA_MS);
    if (!hasMoved && tookMs < MIN_ROUND_MS)
      return Math.max(restMs, backoff(this.#instantRounds++, EMPTY_BACKOFF));
    this.#instantRounds = 0;
    return restMs;
  }
}
