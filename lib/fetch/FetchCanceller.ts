import type { Cluster } from '../cluster/Cluster';
import type { MonotonicMs } from '../common/delay';
import { ResponseTimer } from '../common/ResponseTimer';
import type { BrokerConnection } from '../kafka/connection/BrokerConnection';
import type { FetchResponse } from '../kafka/protocol/fetch';
import { isHalted, type AssignedPartition, type FetcherPartitions } from './FetcherPartitions';
import { opensSession, type FetchContent } from './FetchSession';
import { SHORT_WAIT_MS } from './pacing';
import type { PendingFetch } from './PendingFetch';

/** A fetcher may cancel `BURST` fetches in a row, and then one per interval, because brokers limit the rate of logins. */
const BURST = 3;
const INTERVAL_MS = 10_000;
/** The minimum time after a seek in which the response may still begin, which saves the cancellation. */
const MIN_GRACE_MS = 10;
/** A fetch is not cancelled to save less time than this. */
const MIN_GAIN_MS = 100;

/** A fetch that has been sent, and has no complete response yet. */
interface SentFetch {
  readonly content: FetchContent;
  /** How long the broker may wait for messages. */
  readonly maxWaitMs: number;
  readonly pending: PendingFetch;
  readonly connection: Pick<BrokerConnection, 'close'>;
}

/**
 * Cancels a fetcher's idle fetch after a seek, which would otherwise wait for up to `fetch.wait.max.ms`.
 *
 * Kafka has no request for that, so the connection is closed, and the fetcher needs a new connection, login and fetch
 * session. Because of that cost, a fetch is cancelled only if all of the following hold:
 *
 * - A seek has moved a partition to messages that the fetch has not requested.
 * - The fetch does not open a fetch session. The broker would keep that session, and we would never learn its id.
 * - The fetch may wait for the whole of `fetch.wait.max.ms`, and connecting is clearly faster than the rest of that wait.
 * - The fetcher has not used up its cancellations (see `BURST`).
 *
 * A cancellation causes no warning or event, and the fetch's other partitions lose and repeat nothing. If the new
 * connection fails, for example because the password has changed, they stop as after any lost connection.
 */
export class FetchCanceller {
  readonly #partitions: FetcherPartitions;
  readonly #pool: Pick<Cluster['pool'], 'connectMs'>;
  readonly #fullWaitMs: number;
  /** The fetch in flight, if it is of a kind that may be cancelled. */
  #candidate: SentFetch | null = null;
  /** Runs from a seek until the decision about `#candidate`. */
  #grace: ResponseTimer | null = null;
  #cancelled: SentFetch | null = null;
  /** The earliest time of the next cancellation. */
  #allowedFromMs: MonotonicMs = -Infinity;
  #hasRequestedSession = false;

  /** @param fullWaitMs - the value of `fetch.wait.max.ms` */
  constructor(partitions: FetcherPartitions, pool: Pick<Cluster['pool'], 'connectMs'>, fullWaitMs: number) {
    this.#partitions = partitions;
    this.#pool = pool;
    this.#fullWaitMs = fullWaitMs;
  }

  /**
   * Returns how long the broker may wait for messages in the next fetch. The fetch that opens the fetcher's first session
   * gets only a short wait, because it cannot be cancelled, and many programs seek right after their start.
   */
  limitWait(content: FetchContent, waitMs: number): number {
    return opensSession(content) && !this.#hasRequestedSession ? Math.min(waitMs, SHORT_WAIT_MS) : waitMs;
  }

  /** Waits for the response to a fetch. Resolves with null if the fetch is cancelled. */
  async watch(fetch: SentFetch, response: Promise<FetchResponse>): Promise<FetchResponse | null> {
    if (opensSession(fetch.content)) this.#hasRequestedSession = true;
    else if (fetch.maxWaitMs === this.#fullWaitMs) this.#candidate = fetch;
    try {
      return await response;
    } catch (error) {
      if (fetch === this.#cancelled) return null;
      throw error;
    } finally {
      this.#grace?.clear();
      this.#candidate = this.#grace = this.#cancelled = null;
    }
  }

  /** Called after any change to a partition. If a seek waits for the fetch in flight, prepares to cancel that fetch. */
  onChange(assigned: AssignedPartition): void {
    const fetch = this.#candidate;
    if (fetch === null || !seekIsWaiting(assigned) || performance.now() < this.#allowedFromMs) return;
    // With live traffic, the response is about to arrive anyway. So give it as much time as a new connection would take.
    this.#grace ??= new ResponseTimer(Math.max(MIN_GRACE_MS, this.#pool.connectMs), () => {
      this.#grace = null;
      if (this.#isWorthCancelling(fetch)) this.#cancel(fetch);
    });
  }

  #isWorthCancelling({ pending }: SentFetch): boolean {
    // Once the response has begun, `dueMs` is in the past, so there is no gain.
    const gainMs = pending.dueMs - performance.now() - this.#pool.connectMs;
    return gainMs >= MIN_GAIN_MS && this.#partitions.active.some(seekIsWaiting);
  }

  #cancel(fetch: SentFetch): void {
    const burstStartMs = performance.now() - (BURST - 1) * INTERVAL_MS;
    this.#allowedFromMs = Math.max(this.#allowedFromMs, burstStartMs) + INTERVAL_MS;
    this.#cancelled = fetch;
    fetch.connection.close();
  }
}

/**
 * Returns true if a seek has moved the partition to messages that the last fetch has not requested, and that a new fetch
 * would request. A resume alone does not count, because programs pause and resume all the time for backpressure.
 */
function seekIsWaiting({ partition, requested }: AssignedPartition): boolean {
  const { isSought, offset, readableEnd } = partition.fetch;
  if (!isSought || offset === null || offset === requested?.offset || isHalted(partition)) return false;
  // The end is unknown (-1) until a response has included the partition.
  return (readableEnd < 0 || offset < readableEnd) && partition.hasSpace;
}
