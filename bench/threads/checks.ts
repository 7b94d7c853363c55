import type { Check } from '../limits';
import type { CellResult } from '../results';
import { MIN_ROUNDS } from '../throughput/checks';
import { ratioIn, speed } from '../throughput/medians';
import { WORK_CELLS } from './plan';

export interface ThreadResults {
  readonly rounds: number;
  readonly cells: readonly CellResult[];
}

export function threadChecksOf({ rounds, cells }: ThreadResults): Check[] {
  return WORK_CELLS.map(({ name, messages, target }) => {
    const title = `${name}: speed of two threads / \`forEach\` on the event loop`;
    const cell = cells.find((one) => one.name === name);
    if (cell === undefined) return { title, target, value: NaN, digits: 3 };
    const value = ratioIn(cell, 'work-threads', 'work-foreach', speed) ?? NaN;
    return { title, target, value, digits: 3, isTooShort: rounds < MIN_ROUNDS || cell.messages < messages };
  });
}
