import { delay } from '../common/delay';
import type { Context } from '../config/Context';
import { HealthCheck } from './HealthCheck';
import { Metrics } from './Metrics';
import type { ConnectorMetrics } from './metricTable';
import type { ConnectorView } from './ConnectorView';
import { OpenTransactions } from './OpenTransactions';
import type { Health } from './problems';

const SAMPLE_MS = 1_000;
const REFRESH_MS = 5_000;

/**
 * Provides a connector's health and metrics, and runs the periodic tasks that keep them up to date. To avoid needless
 * requests, two lookups start only on demand. The lookup of end offsets starts after the application first calls
 * `metrics()`. The lookup of partition owners starts after it first calls `health()`.
 */
export class HealthAndMetrics {
  readonly #context: Context;
  readonly #metrics: Metrics;
  readonly #health: HealthCheck;
  readonly #transactions: OpenTransactions;
  readonly #wanted = new Set<'metrics' | 'health'>();

  constructor(context: Context, source: ConnectorView) {
    this.#context = context;
    this.#metrics = new Metrics(context, source);
    this.#health = new HealthCheck(context, source);
    this.#transactions = new OpenTransactions(context.logger, () => source.consumption.claimed.owned);
  }

  /** Starts the periodic tasks, which run until the context's signal is aborted. */
  start(): void {
    const { signal } = this.#context;
    const every = async (intervalMs: number, task: () => unknown): Promise<void> => {
      while (!signal.aborted) {
        await task();
        await delay(intervalMs, signal);
      }
    };
    void every(SAMPLE_MS, () => {
      this.#metrics.sample();
      this.#health.sample();
      this.#transactions.sample();
    });
    void every(REFRESH_MS, () => this.#health.checkZookeeper());
    void every(REFRESH_MS, () => this.#wanted.has('metrics') && this.#metrics.refreshEnds());
    void every(REFRESH_MS, () => this.#wanted.has('health') && this.#health.refreshOwners());
  }

  metrics(): ConnectorMetrics {
    this.#wanted.add('metrics');
    return this.#metrics.read();
  }

  topicLags(): ReadonlyMap<string, number> {
    return this.#metrics.topicLags();
  }

  health(): Health {
    this.#wanted.add('health');
    return this.#health.read();
  }
}
