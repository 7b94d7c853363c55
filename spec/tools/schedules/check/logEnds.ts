import { realServerSlackMs, timestampRoundingMs } from './exceptions';
import type { History, Period } from './History';

/**
 * Returns the lowest and the highest end offset that the partition's log had during the period. A look-up by timestamp,
 * for any time in the period, must also return an offset in this range.
 */
export function endAt(
  history: History,
  partition: string,
  { fromMs, toMs }: Period,
): { least: number; most: number } {
  const marginMs = timestampRoundingMs(history) + realServerSlackMs(history);
  const produced = history.all('produced').filter((one) => one.partition === partition);
  const endBy = (ms: number): number => (produced.findLast(({ atMs }) => atMs <= ms)?.offset ?? -1) + 1;
  return { least: endBy(fromMs - marginMs), most: endBy(toMs + marginMs) };
}
