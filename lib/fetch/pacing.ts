/* How much a fetcher requests, and when. */
import { backoff } from '../common/backoff';
import type { ResolvedConfig } from '../config/configTable';
import type { FetchResponse } from '../kafka/protocol/fetch';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';

/**
 * We request only as much as a byte quota delays for about this long: the smaller the response, the sooner it arrives. A quota
 * on request time, which smaller fetches do not help, never delays longer (`quota.window.size.seconds`).
 */
const WANTED_HOLD_MS = 1_000;
/** What is left of the limit after the broker has dropped a response, with a long delay and with a short one. */
const LONG_CUT = 0.25;
/** Not 1: older brokers never serve a fetch that exceeds the byte quota of their whole window, even if only just. */
const SHORT_CUT = 0.99;
/** Sizes do not grow beyond these, for one partition and for all that have messages in a response. */
const MAX_PARTITION_BYTES = 8 * 1024 * 1024;
const MAX_RESPONSE_BYTES = 16 * 1024 * 1024;
/** After a slower response, sizes shrink: no message is delivered before all of its response has arrived. */
const MAX_RESPONSE_MS = 500;
/** The longest wait of a fetch that leaves out partitions: they must not wait for messages of the others. */
export const SHORT_WAIT_MS = 10;
/**
 * A partition that has starved must be fetched as soon as it has space. So a fetch that leaves it out waits for at most this
 * share of the time since that partition's last chunk.
 */
const STARVED_WAIT_SHARE = 1 / 3;
/** If a response without messages arrives sooner than this, a pause follows. */
const MIN_ROUND_MS = 10;
/** These pauses grow to the time that a fetch waits for messages by default. */
const EMPTY_BACKOFF = { firstMs: MIN_ROUND_MS, maxMs: 100 };
/**
 * A session makes fetches cheap for the client, but the broker still visits every partition in each of them. Unless a fetch
 * and its pause take 1 ms for this many partitions, it would get more fetches and work harder than without sessions.
 */
const PARTITIONS_PER_MS = 100;
/** After a quiet time, this many fetches in a row need no pause. */
const BURST_FETCHES = 8;
/** After a response without messages, the pause alone is up to three times as long, but at most this much longer. */
const MAX_IDLE_EXTRA_MS = 25;

/** Which partitions a fetch leaves out: those of full streams, or also those that did not fit into the size limit. */
export type LeftOut = 'nothing' | 'full' | 'too-much';

export interface PacedResponse {
  /** How long the broker says that it throttles this client. */
  readonly throttleMs: number;
  /** From the request to the response. */
  readonly tookMs: number;
  readonly bytes: number;
}

/**
 * Decides how many bytes a fetch requests. Usually this is the maximum. If a broker throttles this client, it delays a
 * larger response for longer (up to 2.0), or returns nothing and ignores requests for a time (since then).
 */
export class FetchPace {
  /** Whether the broker limits the size of the whole response. */
  readonly brokerLimits: boolean;
  readonly #holdsBack: boolean;
  readonly #maxBytes: number;
  #limitBytes: number;

  constructor(version: number, config: ResolvedConfig) {
    this.brokerLimits = version >= 3;
    this.#holdsBack = holdsBack(version);
    this.#maxBytes = config['fetch.max.bytes'];
    // A large response could be delayed for minutes.
    this.#limitBytes = Math.min(
      this.#maxBytes,
      this.#holdsBack ? config['fetch.message.max.bytes'] : Infinity,
    );
  }

  get limitBytes(): number {
    return this.#limitBytes;
  }

  /** Adapts the limit to a response, and returns how long the broker will still ignore requests. */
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

/** Brokers from 0.9 to 1.1 enforce a quota by delaying the response itself. */
export function holdsBack(version: number): boolean {
  return version >= 1 && version <= 7;
}

/**
 * Decides, for one response, how much its partitions request next. A partition gets no more than its fetch size per round
 * trip. So that size doubles while the partition is behind and its stream waits for the network, and halves otherwise.
 */
export class FetchSizes {
  readonly #minBytes: number;
  readonly #maxBytes: number;
  /** The partitions whose streams had read everything when the response arrived. Sizes grow only if there are few. */
  readonly #waiting: readonly PartitionTopicInfo[];

  /** @param partitions - the partitions with messages in the response, before any of them is queued */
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
    // Less than twice the size is not worth larger buffers.
    const mayGrow = this.#maxBytes >= 2 * this.#minBytes && tookMs <= MAX_RESPONSE_MS;
    this.#waiting = mayGrow ? partitions.filter(({ queue, memory }) => queue.isDry && memory.isEmpty) : [];
  }

  /** The size of the partition's next fetch, which starts at this offset. */
  nextFor(partition: PartitionTopicInfo, offset: number): number {
    const { readableEnd, sizeBytes } = partition.fetch;
    if (offset >= readableEnd) return this.#minBytes;
    const wantedBytes = this.#waiting.includes(partition) ? sizeBytes * 2 : sizeBytes >> 1;
    return Math.max(this.#minBytes, Math.min(this.#maxBytes, wantedBytes));
  }
}

/** Decides how long the broker waits for messages in each fetch, and how long a fetcher pauses after it. */
export class FetchTiming {
  /** `fetch.wait.max.ms` */
  readonly #fullWaitMs: number;
  /** How many responses in a row were empty and arrived at once. */
  #instantRounds = 0;
  /** How many fetches have brought nothing since a stream last had space. While one is full, each waits longer. */
  #emptyRounds = 0;
  #savedMs = 0;
  /** Whether the last wait was cut short for a starved partition, so that a quick response is no sign of a busy loop. */
  #isHurried = false;

  constructor(fullWaitMs: number) {
    this.#fullWaitMs = fullWaitMs;
  }

  onSpace(): void {
    this.#emptyRounds = 0;
  }

  /** @param starvedMs - see `FetchChoice` */
  waitMs(leftOut: LeftOut, starvedMs = Infinity): number {
    const hurriedMs = Math.max(1, Math.ceil(starvedMs * STARVED_WAIT_SHARE));
    this.#isHurried = hurriedMs < MIN_ROUND_MS;
    if (leftOut === 'nothing') return this.#fullWaitMs;
    const limits = { firstMs: SHORT_WAIT_MS, maxMs: this.#fullWaitMs };
    return Math.min(hurriedMs, backoff(leftOut === 'full' ? this.#emptyRounds : 0, limits));
  }

  /**
   * The pause after a response.
   *
   * @param hasMoved - whether there was anything new
   * @param caughtUpCount - the number of partitions in the session; 0 without one, or if there is a backlog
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
