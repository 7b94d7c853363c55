import { AsyncLocalStorage } from 'node:async_hooks';

import type { ConsumerRebalanceListener, PartitionOwner } from '../common/ConsumerRebalanceListener';
import { delay } from '../common/delay';
import { ConnectorError } from '../common/errors';
import type { Logger } from '../common/logger';
import type { TopicPartition } from '../common/types';
import type { Assignment } from './Assignor';
import { consumerOfThread } from './consumerId';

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
    return this.#caller.getStore() === true;
  }

  /** @throws ConnectorError REBALANCE_FAILED if the listener throws */
  beforeReleasingPartitions(owned: readonly TopicPartition[]): Promise<void> {
    const partitions = new Map<string, Set<number>>();
    for (const { topic, partition } of owned) {
      partitions.set(topic, (partitions.get(topic) ?? new Set()).add(partition));
    }
    return this.#call('beforeReleasingPartitions', () =>
      this.#listener.beforeReleasingPartitions?.(partitions),
    );
  }

  /** @throws ConnectorError REBALANCE_FAILED if the listener throws */
  beforeStartingFetchers(consumerId: string, assignment: Assignment): Promise<void> {
    const all = new Map<string, Map<number, PartitionOwner>>();
    for (const [topic, threads] of assignment) {
      const owners = Array.from(threads, ([partition, threadId]) => {
        return [partition, { consumer: consumerOfThread(threadId), threadId }] as const;
      });
      all.set(topic, new Map(owners));
    }
    return this.#call('beforeStartingFetchers', () =>
      this.#listener.beforeStartingFetchers?.(consumerId, all),
    );
  }

  async #call(name: keyof ConsumerRebalanceListener, call: () => unknown): Promise<void> {
    // An AsyncLocalStorage installs hooks for all promises of the process.
    if (this.#listener[name] === undefined) return;
    const finished = new AbortController();
    const work = (async (): Promise<void> => {
      await this.#caller.run(true, call);
    })();
    try {
      const inTime = await Promise.race([
        work.then(() => true),
        delay(this.#limitMs, finished.signal).then(() => false),
      ]);
      if (inTime) return;
      const limit = `rebalance.drain.timeout.ms (${this.#limitMs})`;
      this.#logger.warn(
        `${name} of the rebalance listener has not finished within ${limit}, so the rebalance continues without it`,
      );
      work.catch((error: unknown) => {
        this.#logger.error(`${name} of the rebalance listener threw an error after ${limit}`, { error });
      });
    } catch (cause) {
      const why = cause instanceof Error ? cause.message : String(cause);
      const text = `${name} of the rebalance listener threw an error: ${why}`;
      throw new ConnectorError('REBALANCE_FAILED', text, { cause });
    } finally {
      this.#caller.disable();
      finished.abort();
    }
  }
}
