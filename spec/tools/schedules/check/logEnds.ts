import { realServerSlackMs, timestampRoundingMs } from './exceptions';
import type { History, Period } from './History';

/**
 * The least and the greatest end offset that a log had in this period. A search for a time in the period leads there,
 * too.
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
