import PQueue from 'p-queue';

import { Deadline, retry } from '../common/Deadline';
import { MAX_INT } from '../common/delay';
import { ConnectorError } from '../common/errors';
import type { RebalanceStep, RebalanceTrigger } from '../common/events';
import { LogDeduplicator } from '../common/LogDeduplicator';
import { tracers } from '../common/tracing';
import { Wakeup } from '../common/Wakeup';
import type { Context } from '../config/Context';
import { asRebalanceError, growingPauses, kindOfFailure, logFailure } from './attemptFailures';
import { CallWait } from './CallWait';

export interface RebalanceRunsOptions {
  /** One attempt. Rejects if it failed. */
  readonly rebalance: (trigger: RebalanceTrigger) => Promise<void>;
  /** Called before the pause after a failed attempt; may shorten it. */
  readonly pauseFor: (ms: number) => Promise<number>;
}

/** A caller that waits for a rebalance. */
interface Request {
  failures: number;
  readonly isEnough: () => boolean;
  readonly resolve: (error: ConnectorError | null) => void;
}

/**
 * When a member rebalances. A trigger requests a run; at most one waits, and one runs at a time. A run makes attempts until one
 * succeeds. Once the member has joined, only `close` ends this.
 */
export class RebalanceRuns {
  /** For the work of the attempts: `close` aborts its signal, and its logger drops the warnings that they repeat. */
  readonly context: Context;
  readonly #options: RebalanceRunsOptions;
  /** One at a time; the last one is the work of `close`. */
  readonly #runs = new PQueue({ concurrency: 1 });
  /** True while a run waits for its turn: another trigger adds nothing. */
  #isWaiting = false;
  /** Keeps attempts from repeating their warnings. */
  readonly #warnings: LogDeduplicator;
  /** The current attempt; resolves at its end, never rejects. */
  #attempt: Promise<void> = Promise.resolve();
  /** Keeps the application's calls waiting between attempts; null unless the member is joining or rebalancing. */
  #callWait: CallWait | null = null;
  /** Something that may let the next attempt succeed has happened since the current one started. */
  #retryNow = new Wakeup();
  readonly #closing = new AbortController();
  /** Whether triggers count already. */
  #hasRegistered = false;
  /** Settles `join`; null before it is called and after it has settled. */
  #joining: { resolve: () => void; reject: (error: ConnectorError) => void } | null = null;
  /** The calls of `request` that still wait. */
  readonly #requests = new Set<Request>();
  /** Those that were made before the current attempt. */
  #served: readonly Request[] = [];

  constructor(context: Context, options: RebalanceRunsOptions) {
    this.#options = options;
    this.#warnings = new LogDeduplicator(context.logger);
    this.context = { ...context, logger: this.#warnings.logger, signal: this.#closing.signal };
  }

  /** Resolves when the current attempt has ended, and the further ones that `CallWait` allows for. */
  get rebalanceSettled(): Promise<void> {
    const current = this.#attempt;
    return this.#callWait?.ended.then(() => current) ?? current;
  }

  /**
   * Registers and rebalances. Resolves after the first successful rebalance, or after `rebalance.max.retries` attempts while more
   * follow. Rejects if the member is refused, or cannot register within the limit: servers may still be starting.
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

  /** Requests a run, unless one waits already. */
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
   * Requests a run, and waits for the attempts that start from now on: until one succeeds, `rebalance.max.retries` have
   * failed, or the member closes. Resolves with the error of the last one, if any.
   *
   * @param isEnough - whether a failed attempt has already done what the caller needs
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

  /** Resolves `join` and the requests that the current attempt serves. An attempt that goes on may do so before its end. */
  releaseCallers(): void {
    this.#joined();
    for (const request of this.#served) request.resolve(null);
  }

  /** Ends the pause between two attempts. */
  retryNow(): void {
    this.#retryNow.wake();
  }

  /**
   * Ends the current run, then runs `leave`. Each request has a time limit, but with slow servers these add up. So after
   * `limitMs`, `giveUp` must make the remaining requests fail at once.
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

  /** Ends an attempt once the shutdown has begun. Slow work that starts now would use up the time of the last commit. */
  throwIfClosing(): void {
    if (this.#isClosing()) throw new ConnectorError('CONNECTOR_CLOSED', 'the connector is shutting down');
  }

  /** Runs a step of an attempt and reports how long it took. */
  async step<T>(step: RebalanceStep, work: () => T | Promise<T>): Promise<T> {
    this.throwIfClosing();
    const startedMs = performance.now();
    const result = await work();
    this.context.events.emit('rebalance:step', { step, durationMs: performance.now() - startedMs });
    return result;
  }

  /** Runs a step whose failure must not stop the next ones. */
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
      this.#retryNow = new Wakeup(); // earlier events, above all the trigger of this run, must not shorten the pause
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
        // Once the member has joined, it keeps trying: someone may correct what is wrong.
        if (this.#joining !== null && kindOfFailure(error) === 'permanent') {
          this.#joining.reject(error);
          return;
        }
        const retryInMs = pauseAfter(error);
        events.emit('rebalance:failed', { attempt, error, retryInMs });
        this.#callWait?.attemptFailed(error);
        failingSinceMs ??= performance.now();
        logFailure(this.context.logger, error, performance.now() - failingSinceMs);
        if (attempt >= config['rebalance.max.retries']) this.#joined();
        for (const request of this.#served) {
          if (++request.failures >= config['rebalance.max.retries'] || request.isEnough())
            request.resolve(error);
        }
        await this.#retryNow.wait(this.context.signal, await pauseFor(retryInMs));
      }
    }
  }

  /** Ends the wait of commits and seeks, unless another run is queued. */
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
