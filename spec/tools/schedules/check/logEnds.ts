import type { History, Period } from './History';

/** Timestamps have whole milliseconds. */
const ROUNDING_MS = 1;

/** Where a log ended in this period. That is also where a search for a time in the period leads. */
export function endAt(
  history: History,
  partition: string,
  { fromMs, toMs }: Period,
): { least: number; most: number } {
  const marginMs = ROUNDING_MS + history.rules.slackMs;
  const produced = history.all('produced').filter((one) => one.partition === partition);
  const endBy = (ms: number): number => (produced.findLast(({ atMs }) => atMs <= ms)?.offset ?? -1) + 1;
  return { least: endBy(fromMs - marginMs), most: endBy(toMs + marginMs) };
}

/** An isolated broker still takes itself for the leader, and reports the end that its own log has. */
export function mayBeStale(history: History, member: string, period: Period): boolean {
  return history
    .faultsOf(member, period)
    .some((fault) => fault.kind === 'isolate broker' || ('isolated' in fault && fault.isolated !== null));
}
