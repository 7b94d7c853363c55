/** The length of the measurement window. It equals the default `metrics.sample.window.ms` of the Java clients. */
const WINDOW_SECONDS = 30;

interface Second {
  readonly second: number;
  count: number;
  sum: number;
  max: number;
}

export interface Reading {
  readonly countRate: number;
  readonly sumRate: number;
  readonly avg: number;
  readonly max: number;
}

/**
 * Collects statistics on a series of measurements. `count` and `sum` cover all measurements so far. The rates, the
 * average and the maximum cover a window of 30 seconds.
 */
export class Meter {
  count = 0;
  sum = 0;
  readonly #startedMs = performance.now();
  /**
   * One bucket for each second that has measurements, oldest first. The buckets cover the 30 s up to the latest
   * measurement.
   */
  #seconds: Second[] = [];

  record(value: number): void {
    const second = Math.floor(this.#ageSeconds());
    let current = this.#seconds.at(-1);
    if (current?.second !== second) {
      current = { second, count: 0, sum: 0, max: 0 };
      this.#seconds = [...this.#since(second - WINDOW_SECONDS), current];
    }
    current.count += 1;
    current.sum += value;
    current.max = Math.max(current.max, value);
    this.count += 1;
    this.sum += value;
  }

  /**
   * Returns the current statistics. The rates cover the last 30 seconds. `avg` and `max` cover the 30 seconds up to the
   * latest measurement, so that they do not drop to 0 between rare events such as commits and rebalances.
   */
  read(): Reading {
    const age = this.#ageSeconds();
    const first = Math.max(0, Math.floor(age) - WINDOW_SECONDS);
    const [recent, last] = [totalOf(this.#since(first)), totalOf(this.#seconds)];
    const seconds = Math.max(1, age - first);
    return {
      countRate: recent.count / seconds,
      sumRate: recent.sum / seconds,
      avg: last.sum / Math.max(1, last.count),
      max: last.max,
    };
  }

  #since(first: number): Second[] {
    return this.#seconds.filter(({ second }) => second >= first);
  }

  #ageSeconds(): number {
    return (performance.now() - this.#startedMs) / 1000;
  }
}

function totalOf(seconds: readonly Second[]): Omit<Second, 'second'> {
  return seconds.reduce(
    (total, { count, sum, max }) => ({
      count: total.count + count,
      sum: total.sum + sum,
      max: Math.max(total.max, max),
    }),
    { count: 0, sum: 0, max: 0 },
  );
}
