/* This module decides how many bytes a fetcher requests, and when it sends its next fetch. */
import { backoff } from '../common/backoff';
import type { ResolvedConfig } from '../config/configTable';
import type { FetchResponse } from '../kafka/protocol/fetch';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';

/**
 * Under a byte quota, fetches are sized so that the broker throttles each for about this long, because smaller
 * responses arrive sooner. A quota on request time never throttles for longer than this (`quota.window.size.seconds`),
 * so it does not shrink the fetches, which would not help.
 */
const WANTED_HOLD_MS = 1_000;
/**
 * The factor by which the fetch size shrinks after a throttled broker has returned an empty response with a long
 * throttle time.
 */
const LONG_CUT = 0.25;
/**
 * The factor by which the fetch size shrinks after an empty response with a short throttle time. It is below 1, because
 * older brokers never serve a fetch that exceeds the byte quota of their whole window, even slightly.
 */
const SHORT_CUT = 0.99;
/**
 * The limits for automatically growing fetch sizes: for one partition, and (`MAX_RESPONSE_BYTES`) for all partitions
 * with messages in a response.
 */
const MAX_PARTITION_BYTES = 8 * 1024 * 1024;
const MAX_RESPONSE_BYTES = 16 * 1024 * 1024;
/**
 * Fetch sizes shrink if a response takes longer than this, because no message can be delivered until its whole response
 * has arrived.
 */
const MAX_RESPONSE_MS = 500;
/**
 * The maximum wait time of a fetch that leaves out some partitions. It is short, so that those partitions do not have
 * to wait until the requested ones get messages.
 */
export const SHORT_WAIT_MS = 10;
/**
 * A starved partition (one that ran out of data despite a backlog) must be fetched as soon as it has space. So a fetch
 * that leaves it out waits for at most this fraction of the time since that partition last received data.
 */
const STARVED_WAIT_SHARE = 1 / 3;
/**
 * If an empty response arrives in less than this time, the fetcher pauses before its next fetch, to avoid a busy loop.
 */
const MIN_ROUND_MS = 10;
/** The backoff after empty responses that arrive immediately. Its maximum is the default of `fetch.wait.max.ms`. */
const EMPTY_BACKOFF = { firstMs: MIN_ROUND_MS, maxMs: 100 };
/**
 * With a fetch session, each fetch and the pause after it take at least 1 ms for this many partitions. A session makes
 * fetches cheap for the client, but the broker still visits every partition for each fetch. Without this limit, the
 * broker would get more fetches, and have more work, than without sessions.
 */
const PARTITIONS_PER_MS = 100;
/**
 * After an idle period, this many consecutive fetches may be sent without the pause that `PARTITIONS_PER_MS` requires.
 */
const BURST_FETCHES = 8;
/**
 * After an empty response, the pause that `PARTITIONS_PER_MS` requires is tripled, but extended by no more than this.
 */
const MAX_IDLE_EXTRA_MS = 25;

/**
 * Which partitions a fetch leaves out. `full`: those whose streams have no space. `too-much`: also some that did not
 * fit into the size limit of the request.
 */
export type LeftOut = 'nothing' | 'full' | 'too-much';

export interface PacedResponse {
  /** The throttle time that the broker has reported in the response. */
  readonly throttleMs: number;
  /** The time from sending the request to receiving the response. */
  readonly tookMs: number;
  readonly bytes: number;
}

/**
 * Decides how many bytes a fetch requests in total. That is the maximum, unless the broker throttles this client.
 * Before Kafka 2.0, a throttling broker delays the response, and the larger the response, the longer. Since 2.0, it
 * returns an empty response and then ignores requests for a while.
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
    return Math.max(0, response.throttleMs - response.tookMs);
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
 * limits a partition's throughput per round trip. So it doubles while the partition has a backlog and its stream is
 * waiting for the network, and halves otherwise.
 */
export class FetchSizes {
  readonly #minBytes: number;
  readonly #maxBytes: number;
  /**
   * The partitions whose fetch size may grow, because their streams had read everything when the response arrived.
   * Empty if the response was slow or had too many partitions.
   */
  readonly #waiting: readonly PartitionTopicInfo[];

  /**
   * @param partitions - the partitions that have messages in the response. Their data must not have been queued yet.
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
   * How many fetches have been empty since a stream last reported free space. While a stream stays full, the wait time
   * grows with this count.
   */
  #emptyRounds = 0;
  #savedMs = 0;
  /**
   * True if the last fetch had a very short wait time because of a starved partition. A quick, empty response is then
   * expected, and is no sign of a busy loop.
   */
  #isHurried = false;

  constructor(fullWaitMs: number) {
    this.#fullWaitMs = fullWaitMs;
  }

  onSpace(): void {
    this.#emptyRounds = 0;
  }

  /**
   * Returns the maximum wait time for the next fetch.
   *
   * @param starvedMs - the time since a starved partition that the fetch leaves out last received data, or Infinity
   */
  waitMs(leftOut: LeftOut, starvedMs = Infinity): number {
    const hurriedMs = Math.max(1, Math.ceil(starvedMs * STARVED_WAIT_SHARE));
    this.#isHurried = hurriedMs < MIN_ROUND_MS;
    if (leftOut === 'nothing') return this.#fullWaitMs;
    const limits = { firstMs: SHORT_WAIT_MS, maxMs: this.#fullWaitMs };
    return Math.min(hurriedMs, backoff(leftOut === 'full' ? this.#emptyRounds : 0, limits));
  }

  /**
   * Returns how long to pause after a response.
   *
   * @param hasMoved - true if the response brought any progress, such as new messages
   * @param caughtUpCount - the number of partitions in the fetch session; 0 if there is no session, or if there is a
   *   backlog
   */
  pauseMs(hasMoved: boolean, tookMs: number, caughtUpCount: number): number {
    this.#emptyRounds = hasMoved ? 0 : this.#emptyRounds + 1;
    const busyMs = Math.floor(caughtUpCount / PARTITIONS_PER_MS);
    const savedMs = Math.min(this.#savedMs + tookMs, BURST_FETCHES * busyMs) - busyMs;
    const owedMs = Math.max(0, Math.floor(-savedMs));
    this.#savedMs = savedMs + owedMs;
    const restMs = hasMoved ? owedMs : busyMs + Math.min(2 * busyMs, MAX_IDLE_EXTRA_MS);
    if (!hasMoved && tookMs < (this.#isHurried ? 1 : MIN_ROUND_MS))
      return Math.max(restMs, backoff(this.#instantRounds++, EMPTY_BACKOFF));
    this.#instantRounds = 0;
    return restMs;
  }
}
