import PQueue from 'p-queue';

import { Deadline, retry } from '../common/Deadline';
import { MAX_INT } from '../common/delay';
import { ConnectorError } from '../common/errors';
import type { RebalanceStep, RebalanceTrigger } from '../common/events';
import { LogDeduplicator } from '../common/LogDeduplicator';
import { tracers } from '../common/tracing';
import { Wakeup } from '../common/Wakeup';
import type { Context } from '../config/Context';
import {
  asRebalanceError,
  growingPauses,
  isOrderly,
  kindOfFailure,
  type BlockingOwner,
} from './attemptFailures';
import { CallWait } from './CallWait';

export interface RebalanceRunsOptions {
  /** Makes one rebalance attempt, and rejects if the attempt fails. */
  readonly rebalance: (trigger: RebalanceTrigger) => Promise<void>;
  /** See `Driver.blockingOwner`. */
  readonly blockingOwner: () => Promise<BlockingOwner | null>;
  /** Returns true if the member has partitions. A cooperative one can get some in an attempt that fails. */
  readonly hasPartitions: () => boolean;
  /** Called with the planned backoff after a failed attempt. Returns the backoff to use, which may be shorter. */
  readonly pauseFor: (ms: number) => Promise<number>;
}

/** A caller that waits for a rebalance. */
interface Request {
  failures: number;
  readonly isEnough: () => boolean;
  readonly resolve: (error: ConnectorError | null) => void;
}

/**
 * Schedules a member's rebalances. Each trigger requests a "run": a series of rebalance attempts that continues until
 * one succeeds. One run is active at a time, and at most one more is queued. Once the member has joined, only `close`
 * stops the retries.
 */
export class RebalanceRuns {
  /** The context for rebalance attempts. Its logger suppresses repeated warnings. Its signal is aborted by `close`. */
  readonly context: Context;
  readonly #options: RebalanceRunsOptions;
  /** The queue that runs rebalances one at a time. `close` adds a final task, which leaves the group. */
  readonly #runs = new PQueue({ concurrency: 1 });
  /** True while a rebalance is queued but has not started. Further triggers do not queue another one. */
  #isWaiting = false;
  /** Suppresses warnings that the previous attempt has already logged. */
  readonly #warnings: LogDeduplicator;
  /** Resolves when the current attempt has ended. Never rejects. */
  #attempt: Promise<void> = Promise.resolve();
  /**
   * Holds back the application's commit and seek calls while a failed rebalance attempt is waiting to be retried. Null
   * unless the member is joining or rebalancing.
   */
  #callWait: CallWait | null = null;
  /**
   * Ends the backoff before the next rebalance attempt early, when an event suggests that a retry could now succeed.
   * Events from before the start of the current attempt do not count.
   */
  #retryNow = new Wakeup();
  readonly #closing = new AbortController();
  /** True once the member has registered with its group. Until then, `trigger` starts no rebalance. */
  #hasRegistered = false;
  /** Settles the promise of `join`. Null unless `join` is waiting for the first rebalance. */
  #joining: { resolve: () => void; reject: (error: ConnectorError) => void } | null = null;
  /** The calls of `request` that are still waiting. */
  readonly #requests = new Set<Request>();
  /** The calls of `request` that the current rebalance attempt will answer. They were all made before it started. */
  #served: readonly Request[] = [];

  constructor(context: Context, options: RebalanceRunsOptions) {
    this.#options = options;
    this.#warnings = new LogDeduplicator(context.logger);
    this.context = { ...context, logger: this.#warnings.logger, signal: this.#closing.signal };
  }

  /**
   * Resolves when the current rebalance attempt has ended. If attempts are failing, it also waits for the retries, up
   * to the limit that `CallWait` sets.
   */
  get rebalanceSettled(): Promise<void> {
    const current = this.#attempt;
    return this.#callWait?.ended.then(() => current) ?? current;
  }

  /**
   * Joins the group in two steps.
   *
   * First it calls `register`. Failures are retried for up to `limitMs`, because the servers may still be starting. The
   * promise rejects after that time, or if the servers refuse this member permanently.
   *
   * Then it runs the first rebalance. The promise resolves when an attempt succeeds, or when `rebalance.max.retries`
   * attempts have failed (see `#afterFailure` for the exception). In the second case, the attempts continue in the
   * background. The promise rejects if an attempt fails with a permanent error before then.
   */
  async join(register: () => Promise<void>, limitMs: number): Promise<void> {
    this.#callWait = new CallWait(this.context.config);
    await this.#runs.add(() => this.#register(register, limitMs));
    if (this.#callWait.hasEnded) this.#callWait = null;
    if (this.#isClosing()) throw closedWhileStarting();
    const joined = new Promise<void>((resolve, reject) => (this.#joining = { resolve, reject }));
    this.#hasRegistered = true;
    this.trigger('created');
    await joined;
  }

  /** Queues a rebalance, unless one is already queued. Also ends the backoff of a rebalance that is being retried. */
  trigger(trigger: RebalanceTrigger): void {
    this.retryNow();
    if (!this.#hasRegistered || this.#isWaiting || this.#isClosing()) return;
    this.#isWaiting = true;
    this.#callWait ??= new CallWait(this.context.config);
    void this.#runs.add(async () => {
      this.#isWaiting = false;
      await this.#run(trigger);
      this.#runEnded();
    });
  }

  /**
   * Queues a rebalance, and waits for its result. Only attempts that start after this call count. Resolves with null
   * when an attempt succeeds or the member closes. Resolves with the last error after `rebalance.max.retries` failed
   * attempts (see `#afterFailure` for the exception).
   *
   * @param isEnough - called after each failed attempt. If it returns true, the wait ends early.
   */
  request(trigger: RebalanceTrigger, isEnough = (): boolean => false): Promise<ConnectorError | null> {
    if (this.#isClosing()) return Promise.resolve(null);
    return new Promise((resolve) => {
      const request: Request = {
        failures: 0,
        isEnough,
        resolve: (error) => {
          this.#requests.delete(request);
          resolve(error);
        },
      };
      this.#requests.add(request);
      this.trigger(trigger);
    });
  }

  /**
   * Ends the wait of everyone who has called `join` or `request` and is waiting for the current rebalance attempt. A
   * long-running attempt may call this before it has finished, so that these callers can proceed.
   */
  releaseCallers(): void {
    this.#joined();
    for (const request of this.#served) request.resolve(null);
  }

  /** Skips the rest of the backoff between two attempts. */
  retryNow(): void {
    this.#retryNow.wake();
  }

  /**
   * Stops the current rebalance, and then calls `leave`. If the shutdown is still running after `limitMs`, calls
   * `giveUp`, which must make all remaining requests fail at once. This overall limit is needed because the timeouts of
   * individual requests add up when the servers are slow.
   */
  async close(
    leave: () => Promise<void>,
    { limitMs, giveUp }: { readonly limitMs: number; readonly giveUp: () => void },
  ): Promise<void> {
    this.#closing.abort();
    this.#callWait?.end();
    this.#joining?.reject(closedWhileStarting());
    for (const request of this.#requests) request.resolve(null);
    const late = (): void => {
      this.context.logger.warn(`the shutdown has taken ${limitMs} ms, and no longer waits for the servers`);
      giveUp();
    };
    const timer = setTimeout(late, Math.min(limitMs, MAX_INT));
    await this.#runs.add(leave).finally(() => clearTimeout(timer));
  }

  /**
   * Throws if the shutdown has begun. A rebalance attempt calls this before slow work, because that work would use up
   * the time that the shutdown needs for its final offset commit.
   */
  throwIfClosing(): void {
    if (this.#isClosing()) throw new ConnectorError('CONNECTOR_CLOSED', 'the connector is shutting down');
  }

  /** Runs one step of a rebalance attempt, and emits `rebalance:step` with its duration. */
  async step<T>(step: RebalanceStep, work: () => T | Promise<T>): Promise<T> {
    this.throwIfClosing();
    const startedMs = performance.now();
    const result = await work();
    this.context.events.emit('rebalance:step', { step, durationMs: performance.now() - startedMs });
    return result;
  }

  /** Runs a step, and logs its error instead of throwing, so that the following steps still run. */
  async try(step: RebalanceStep, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.context.logger.error(`could not ${step}`, { error });
    }
  }

  async #register(register: () => Promise<void>, limitMs: number): Promise<void> {
    const { config, logger, signal } = this.context;
    const attempt = (): Promise<ConnectorError | null> => {
      this.#warnings.beginRound();
      return register().then(
        () => null,
        (cause: unknown) => {
          const error = asRebalanceError(cause);
          this.#callWait?.attemptFailed(error);
          return error;
        },
      );
    };
    const pauseAfter = growingPauses(config);
    const failure = await retry(new Deadline(limitMs, signal), attempt, {
      pauseMs: (error) =>
        error === null || signal.aborted || kindOfFailure(error) === 'permanent' ? null : pauseAfter(error),
      onRetry: (error) => logger.warn('the group cannot be joined yet', { error }),
    }).catch(closedWhileStarting);
    if (failure !== null) throw failure;
  }

  async #run(trigger: RebalanceTrigger): Promise<void> {
    const { config, events } = this.context;
    const { rebalance, pauseFor } = this.#options;
    const pauseAfter = growingPauses(config);
    let failingSinceMs: number | null = null;
    for (let attempt = 1; !this.#isClosing(); attempt += 1) {
      // Use a new Wakeup for each attempt. Otherwise an event from before the attempt, such as the one that triggered
      // the rebalance, would cut short the backoff after it.
      this.#retryNow = new Wakeup();
      this.#served = [...this.#requests];
      events.emit('rebalance:started', { attempt, trigger });
      this.#warnings.beginRound();
      const running = tracers.rebalance.isActive
        ? tracers.rebalance.trace({ groupId: config['group.id'], trigger, attempt }, () => rebalance(trigger))
        : rebalance(trigger);
      this.#attempt = running.catch(() => undefined);
      try {
        await running;
        this.#warnings.endRound();
        this.#callWait?.attemptSucceeded();
        this.releaseCallers();
        return;
      } catch (cause) {
        if (this.#isClosing()) return;
        const error = asRebalanceError(cause);
        // A permanent error fails only the initial join. Later, the member keeps retrying, because an operator may fix
        // the cause.
        if (this.#joining !== null && kindOfFailure(error) === 'permanent') {
          this.#joining.reject(error);
          return;
        }
        const retryInMs = pauseAfter(error);
        events.emit('rebalance:failed', { attempt, error, retryInMs });
        this.#callWait?.attemptFailed(error);
        failingSinceMs ??= performance.now();
        await this.#afterFailure(attempt, error, performance.now() - failingSinceMs);
        await this.#retryNow.wait(this.context.signal, await pauseFor(retryInMs));
      }
    }
  }

  /** Logs a failed attempt, and ends the waits of `join` and `request` that have lasted long enough. */
  async #afterFailure(attempt: number, error: ConnectorError, failingMs: number): Promise<void> {
    const { config, logger } = this.context;
    const hasRetried = attempt >= config['rebalance.max.retries'];
    // The first attempts fail in every ordinary rebalance, so they cause no further requests.
    const owner = hasRetried ? await this.#options.blockingOwner() : null;
    const isExpected = isOrderly(error, failingMs, owner, config);
    if (isExpected) logger.info('a rebalance attempt failed; trying again', { error });
    else logger.warn('the rebalance keeps failing; trying again until it succeeds', { error });
    // A drain can outlast the default number of attempts. Streams without partitions would only look ready.
    const awaitsDrain =
      isExpected &&
      owner === 'announced' &&
      !config.given.has('rebalance.max.retries') &&
      !this.#options.hasPartitions();
    if (hasRetried && !awaitsDrain) this.#joined();
    for (const request of this.#served) {
      const isExhausted = ++request.failures >= config['rebalance.max.retries'] && !awaitsDrain;
      if (isExhausted || request.isEnough()) request.resolve(error);
    }
  }

  /**
   * Called after a rebalance. Lets the application's waiting commits and seeks proceed, unless another rebalance is
   * queued.
   */
  #runEnded(): void {
    if (this.#isWaiting && this.#callWait?.hasEnded === false) return;
    this.#callWait?.end();
    this.#callWait = this.#isWaiting && !this.#isClosing() ? new CallWait(this.context.config) : null;
  }

  #isClosing(): boolean {
    return this.#closing.signal.aborted;
  }

  #joined(): void {
    this.#joining?.resolve();
    this.#joining = null;
  }
}

function closedWhileStarting(): ConnectorError {
  return new ConnectorError('CONNECTOR_CLOSED', 'the connector was shut down while it started');
}
