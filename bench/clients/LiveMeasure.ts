import { percentilesOf, type ClientReport, type Job } from './job';
import { Measure } from './Measure';

/** Where a live message has the time of its sending, as a double. It is 0 in messages that only warm up. */
export const SENT_AT = 24;

/** Exact to a few microseconds, and the same in all processes. */
export function wallClockMs(): number {
  return performance.timeOrigin + performance.now();
}

export function measureFor(job: Job): Measure {
  return job.isLive ? new LiveMeasure(job) : new Measure(job);
}

/** Also measures latency. Prints a line when the first message arrives, for which the producer waits. */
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
