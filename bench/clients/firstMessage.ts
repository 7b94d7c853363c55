import { reportAndExit, type Job } from './job';
import { Measure } from './Measure';

/** Reports the time from the start of this process until now, when its first message has arrived, and exits. */
export function reportFirstMessage(job: Job, value: Buffer | null): void {
  const tookMs = process.uptime() * 1000;
  const measure = new Measure(job);
  measure.add(value);
  reportAndExit({ ...measure.report(), tookMs });
}
