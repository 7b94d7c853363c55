// eslint-disable-next-line n/no-unsupported-features/node-builtins -- in all versions that we support, with the same events
import { tracingChannel, type TracingChannel } from 'node:diagnostics_channel';

import type { RebalanceTrigger } from './events';
import type { Message, MessageBatch, NextOffset } from './types';

/**
 * The trace context for one call of the function passed to `forEach` or `forEachBatch`. Each retry is traced
 * separately.
 */
export interface WorkTrace {
  /** The `group.id` of the connector. */
  readonly groupId: string;
  /** The `threadId` of the stream that delivered the message. */
  readonly threadId: string;
  /** The message or batch that is being processed. */
  readonly item: Message<unknown, unknown> | MessageBatch<unknown, unknown>;
  /** The error of a failed call. It is set just before the tracing channel's `error` event. */
  readonly error?: unknown;
}

/**
 * The trace context for one automatic or manual offset commit. The commit counts as failed if any offset was not
 * stored.
 */
export interface CommitTrace {
  /** The `group.id` of the connector. */
  readonly groupId: string;
  /** The offsets that are being committed. */
  readonly offsets: readonly NextOffset[];
  /** The error of a failed commit. It is set just before the tracing channel's `error` event. */
  readonly error?: unknown;
}

/** The trace context for one rebalance attempt. */
export interface RebalanceTrace {
  /** The `group.id` of the connector. */
  readonly groupId: string;
  /** The reason for the rebalance. */
  readonly trigger: RebalanceTrigger;
  /** The number of this attempt, starting at 1. */
  readonly attempt: number;
  /** The error of a failed attempt. It is set just before the tracing channel's `error` event. */
  readonly error?: unknown;
}

/**
 * Wraps a tracing channel of `node:diagnostics_channel`. Callers check `isActive` first, and skip tracing if it is
 * false.
 */
class Tracer<Trace extends object> {
  readonly #channel: TracingChannel<unknown, Trace>;

  constructor(name: string) {
    this.#channel = tracingChannel(`zookeeper-consumer-connector:${name}`);
  }

  /** True if any of the five events has a subscriber. `TracingChannel.hasSubscribers` exists only since Node 20.13. */
  get isActive(): boolean {
    const { start, end, asyncStart, asyncEnd, error } = this.#channel;
    return (
      start.hasSubscribers ||
      end.hasSubscribers ||
      asyncStart.hasSubscribers ||
      asyncEnd.hasSubscribers ||
      error.hasSubscribers
    );
  }

  /**
   * Runs `action` under the tracing channel. The `asyncStart` and `asyncEnd` events are published even if the action
   * returns or throws synchronously.
   */
  trace<T>(trace: Trace, action: () => T | Promise<T>): Promise<T> {
    return this.#channel.tracePromise<unknown, [], T>(async () => await action(), trace);
  }
}

export const tracers = {
  work: new Tracer<WorkTrace>('work'),
  commit: new Tracer<CommitTrace>('commit'),
  rebalance: new Tracer<RebalanceTrace>('rebalance'),
};
