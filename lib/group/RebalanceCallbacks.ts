import { AsyncLocalStorage } from 'node:async_hooks';

import type { ConsumerRebalanceListener, PartitionOwner } from '../common/ConsumerRebalanceListener';
import type { MonotonicMs } from '../common/delay';
import { ConnectorError } from '../common/errors';
import { errorText, shortened } from '../common/errorText';
import type { Logger } from '../common/logger';
import type { TopicPartition } from '../common/types';
import { untilAnyAborted } from '../common/signals';
import type { DrainTimeout, NamedTimeout } from '../consumption/DrainTimeout';
import type { Assignment } from './Assignor';
import { consumerOfThread } from './consumerId';

/** If `beforeStartingFetchers` runs longer than this, a warning explains why no messages arrive. */
const WARN_AFTER_MS = 5_000;

/** A call of the rebalance listener that is still running, although the rebalance has stopped waiting for it. */
export interface UnfinishedCall {
  /** Resolves with true if the listener succeeds, and with false if it throws. The error is logged. Never rejects. */
  readonly succeeds: Promise<boolean>;
}

interface TimedOutCall extends UnfinishedCall {
  readonly limit: NamedTimeout;
}

/**
 * Calls the application's rebalance listener, and waits for it with a timeout, because the whole group is waiting too.
 */
export class RebalanceCallbacks {
  readonly #listener: ConsumerRebalanceListener;
  readonly #timeout: DrainTimeout;
  readonly #logger: Logger;
  /**
   * Detects connector calls that come from inside the listener. It is enabled only while we wait for the listener,
   * because an enabled AsyncLocalStorage slows down every promise.
   */
  readonly #caller = new AsyncLocalStorage<true>();
  /**
   * True while the rebalance waits for the application's rebalance listener. A listener can time out and keep running,
   * and `isCaller` must then be false inside it. Calling `#caller.disable()` does not ensure that: from Node 24 on,
   * code that is already running keeps its AsyncLocalStorage value. So `isCaller` checks this flag too.
   */
  #isWaiting = false;
  /** The running calls of `beforeStartingFetchers` with their start times, oldest first. */
  readonly #starting = new Map<Promise<void>, MonotonicMs>();
  #lastCall: Promise<void> | null = null;
  /** When the current series of failed `beforeStartingFetchers` calls began. Null if the latest call succeeded. */
  #failingSinceMs: number | null = null;

  constructor(listener: ConsumerRebalanceListener, timeout: DrainTimeout, logger: Logger) {
    this.#listener = listener;
    this.#timeout = timeout;
    this.#logger = logger;
  }

  /**
   * True if the current code was called from the rebalance listener. Such code must not wait for the rebalance, which
   * is itself waiting for the listener.
   */
  get isCaller(): boolean {
    return this.#isWaiting && this.#caller.getStore() === true;
  }

  get hasListener(): boolean {
    const listener = this.#listener;
    return listener.beforeReleasingPartitions !== undefined || listener.beforeStartingFetchers !== undefined;
  }

  /** Since when `beforeStartingFetchers` has been running or failing. Null if it is doing neither. */
  get startingSinceMs(): MonotonicMs | null {
    return this.#failingSinceMs ?? this.#starting.values().next().value ?? null;
  }

  /**
   * Clears the record of failed `beforeStartingFetchers` calls. Called when no partition is waiting for the listener
   * any more.
   */
  forgetFailure(): void {
    this.#failingSinceMs = null;
  }

  /**
   * Calls the listener's `beforeReleasingPartitions`, and waits until it finishes, times out, or the signal is aborted.
   *
   * @throws ConnectorError REBALANCE_FAILED if the listener throws during that wait
   */
  async beforeReleasingPartitions(owned: readonly TopicPartition[], signal: AbortSignal): Promise<void> {
    const name = 'beforeReleasingPartitions';
    if (this.#listener[name] === undefined) return;
    const partitions = new Map<string, Set<number>>();
    for (const { topic, partition } of owned) {
      partitions.set(topic, (partitions.get(topic) ?? new Set()).add(partition));
    }
    const call = this.#call(() => this.#listener[name]?.(partitions));
    const unfinished = await this.#waitFor(name, call, [signal]);
    if (unfinished === null || signal.aborted) return;
    this.#logger.warn(
      `${name} of the rebalance listener has not finished within ${unfinished.limit.name}, ` +
        'so the rebalance continues without it',
    );
  }

  /**
   * Calls the listener's `beforeStartingFetchers`, and waits until it finishes, times out, or a signal is aborted.
   *
   * Returns an `UnfinishedCall` if any call of that listener method is still running after the wait, and otherwise
   * null. Calls from earlier rebalances count, because they could still seek in the partitions.
   *
   * @throws ConnectorError REBALANCE_FAILED if the listener throws during the wait
   */
  async beforeStartingFetchers(
    consumerId: string,
    assignment: Assignment,
    signals: readonly AbortSignal[],
  ): Promise<UnfinishedCall | null> {
    const name = 'beforeStartingFetchers';
    if (this.#listener[name] === undefined) return null;
    const all = new Map<string, Map<number, PartitionOwner>>();
    for (const [topic, threads] of assignment) {
      const owners = Array.from(threads, ([partition, threadId]) => {
        return [partition, { consumer: consumerOfThread(threadId), threadId }] as const;
      });
      all.set(topic, new Map(owners));
    }
    const call = this.#call(() => this.#listener[name]?.(consumerId, all));
    const warnAfterMs = Math.min(WARN_AFTER_MS, this.#timeout.longest.ms);
    const text =
      `${name} of the rebalance listener has not finished after ` +
      `${warnAfterMs} ms. Its partitions deliver nothing until it finishes`;
    const warning = setTimeout(() => this.#logger.warn(text), warnAfterMs).unref();
    const startedMs = performance.now();
    const ended = (hasFailed: boolean) => (): void => {
      clearTimeout(warning);
      this.#starting.delete(call);
      if (call === this.#lastCall)
        this.#failingSinceMs = hasFailed ? (this.#failingSinceMs ?? startedMs) : null;
    };
    this.#starting.set(call, startedMs);
    this.#lastCall = call;
    call.then(ended(false), ended(true));

    const unfinished = await this.#waitFor(name, call, signals);
    if (unfinished === null && this.#starting.size === 0) return null;
    return { succeeds: Promise.allSettled(this.#starting.keys()).then(() => unfinished?.succeeds ?? true) };
  }

  /**
   * Runs a method of the rebalance listener inside an AsyncLocalStorage, which makes `isCaller` true in that method.
   * Call this only if the listener has the method, because an AsyncLocalStorage slows down every promise in the
   * process.
   */
  async #call(method: () => unknown): Promise<void> {
    this.#isWaiting = true;
    await this.#caller.run(true, method);
  }

  /** Waits for a listener call. Returns null if it finishes in time, or else a handle for the unfinished call. */
  async #waitFor(
    name: keyof ConsumerRebalanceListener,
    call: Promise<void>,
    signals: readonly AbortSignal[],
  ): Promise<TimedOutCall | null> {
    const finished = new AbortController();
    let limit: NamedTimeout | null;
    try {
      const over = untilAnyAborted([finished.signal, ...signals], (signal) =>
        this.#timeout.elapse(`${name} of the rebalance listener`, 0, signal),
      );
      limit = await Promise.race([call.then(() => null), over]);
      if (limit === null) return null;
    } catch (cause) {
      const text = `${name} of the rebalance listener threw an error: ${shortened(errorText(cause))}`;
      throw new ConnectorError('REBALANCE_FAILED', text, { cause });
    } finally {
      this.#isWaiting = false;
      this.#caller.disable();
      finished.abort();
    }
    const failed = (error: unknown): false => {
      this.#logger.error(
        `${name} of the rebalance listener threw an error after the rebalance had stopped waiting`,
        { error },
      );
      return false;
    };
    return { limit, succeeds: call.then(() => true, failed) };
  }
}
