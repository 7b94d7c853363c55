import { percentilesOf, type ClientReport, type Job } from './job';
import { Measure } from './Measure';

/**
 * In runs with live traffic, each message's value holds its send time as a double at this byte offset. Warm-up messages
 * have a send time of 0.
 */
export const SENT_AT = 24;

/** The wall clock time, exact to a few microseconds and comparable between processes. */
export function wallClockMs(): number {
  return performance.timeOrigin + performance.now();
}

export function measureFor(job: Job): Measure {
  return job.isLive ? new LiveMeasure(job) : new Measure(job);
}

/**
 * A `Measure` that also records latency. On the first message it prints "reading", which tells the producer that the
 * client is ready.
 */
class LiveMeasure extends Measure {
  readonly #latenciesMs: number[] = [];
  #isReading = false;

  override add(value: Buffer | null): boolean {
    if (!this.#isReading) process.stdout.write('reading\n');
    this.#isReading = true;
    const sentAtMs = value?.readDoubleLE(SENT_AT) ?? 0;
    if (sentAtMs === 0) return false;
    this.#latenciesMs.push(wallClockMs() - sentAtMs);
    return super.add(value);
  }

  override report(): ClientReport {
    return { ...super.report(), latencyMs: percentilesOf(this.#latenciesMs) };
  }
}
