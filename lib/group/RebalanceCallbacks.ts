import { AsyncLocalStorage } from 'node:async_hooks';

import type { ConsumerRebalanceListener, PartitionOwner } from '../common/ConsumerRebalanceListener';
import { delay, type MonotonicMs } from '../common/delay';
import { ConnectorError } from '../common/errors';
import type { Logger } from '../common/logger';
import type { TopicPartition } from '../common/types';
import { untilAnyAborted } from '../common/signals';
import type { Assignment } from './Assignor';
import { consumerOfThread } from './consumerId';

/** If `beforeStartingFetchers` takes longer, the log says why no messages arrive. */
const WARN_AFTER_MS = 5_000;

/** A call that the rebalance no longer waits for. */
export interface UnfinishedCall {
  /** Resolves with false if it throws, which is logged. Never rejects. */
  readonly succeeds: Promise<boolean>;
}

/**
 * Calls the application's rebalance listener and waits for it. The time is limited, because all members of the group
 * wait.
 */
export class RebalanceCallbacks {
  readonly #listener: ConsumerRebalanceListener;
  /** `rebalance.drain.timeout.ms` */
  readonly #limitMs: number;
  readonly #logger: Logger;
  /**
   * Recognises calls that the listener makes while we wait for it. Disabled otherwise, because it would slow down every
   * promise.
   */
  readonly #caller = new AsyncLocalStorage<true>();
  /** From Node 24 on, a call that is still running keeps its store although the storage is disabled. */
  #isWaiting = false;
  /** The running calls of `beforeStartingFetchers`, with their starts. Oldest first. */
  readonly #starting = new Map<Promise<void>, MonotonicMs>();
  #lastCall: Promise<void> | null = null;
  /** The start of the first one of the last calls that have all failed; null if the last one has succeeded. */
  #failingSinceMs: number | null = null;

  constructor(listener: ConsumerRebalanceListener, limitMs: number, logger: Logger) {
    this.#listener = listener;
    this.#limitMs = limitMs;
    this.#logger = logger;
  }

  /**
   * Whether the current call comes from the listener. The rebalance waits for the listener, so such a call must not
   * wait for the rebalance.
   */
  get isCaller(): boolean {
    return this.#isWaiting && this.#caller.getStore() === true;
  }

  get hasListener(): boolean {
    const listener = this.#listener;
    return listener.beforeReleasingPartitions !== undefined || listener.beforeStartingFetchers !== undefined;
  }

  /** Since when `beforeStartingFetchers` has been running or failing; null if it is not. */
  get startingSinceMs(): MonotonicMs | null {
    return this.#failingSinceMs ?? this.#starting.values().next().value ?? null;
  }

  /** There is nothing to start, so the partitions of a failed `beforeStartingFetchers` no longer wait for it. */
  forgetFailure(): void {
    this.#failingSinceMs = null;
  }

  /**
   * Waits until the time is over or the signal is aborted.
   *
   * @throws ConnectorError REBALANCE_FAILED if the listener throws in time
   */
  async beforeReleasingPartitions(owned: readonly TopicPartition[], signal: AbortSignal): Promise<void> {
    const name = 'beforeReleasingPartitions';
    if (this.#listener[name] === undefined) return;
    const partitions = new Map<string, Set<number>>();
    for (const { topic, partition } of owned) {
      partitions.set(topic, (partitions.get(topic) ?? new Set()).add(partition));
    }
    const call = this.#call(() => this.#listener[name]?.(partitions));
    if ((await this.#waitFor(name, call, [signal])) === null || signal.aborted) return;
    this.#logger.warn(
      `${name} of the rebalance listener has not finished within rebalance.drain.timeout.ms (${this.#limitMs}), ` +
        'so the rebalance continues without it',
    );
  }

  /**
   * Waits until the time is over or one of the signals is aborted. Returns null if no call is running by then, not even
   * one of an earlier rebalance, which could still seek.
   *
   * @throws ConnectorError REBALANCE_FAILED if the listener throws in time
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
    const warnAfterMs = Math.min(WARN_AFTER_MS, this.#limitMs);
    const text = `${name} of the rebalance listener has not finished after ${warnAfterMs} ms. Its partitions deliver nothing until it has`;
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

  /** An AsyncLocalStorage installs hooks for all promises of the process, so this is only for methods that exist. */
  async #call(method: () => unknown): Promise<void> {
    this.#isWaiting = true;
    await this.#caller.run(true, method);
  }

  /** Null if the call has finished in time. */
  async #waitFor(
    name: keyof ConsumerRebalanceListener,
    call: Promise<void>,
    signals: readonly AbortSignal[],
  ): Promise<UnfinishedCall | null> {
    const finished = new AbortController();
    try {
      const over = untilAnyAborted([finished.signal, ...signals], (signal) => delay(this.#limitMs, signal));
      if (await Promise.race([call.then(() => true), over.then(() => false)])) return null;
    } catch (cause) {
      const why = cause instanceof Error ? cause.message : String(cause);
      const text = `${name} of the rebalance listener threw an error: ${why}`;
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
    return { succeeds: call.then(() => true, failed) };
  }
}
