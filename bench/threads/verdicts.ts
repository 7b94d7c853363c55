import type { CellResult } from '../results';
import { UNMEASURED, type Verdict } from '../targets/verdicts';
import { ratioIn, speed } from '../throughput/medians';
import { MIN_ROUNDS } from '../throughput/verdicts';
import { WORK_CELLS } from './plan';

export interface ThreadResults {
  readonly rounds: number;
  readonly cells: readonly CellResult[];
}

export function threadVerdictsOf({ rounds, cells }: ThreadResults): Verdict[] {
  return WORK_CELLS.map(({ name, messages, atLeast }) => {
    const target = `${name}: speed of two threads / \`forEach\` on the event loop: at least ${atLeast}`;
    const cell = cells.find((one) => one.name === name);
    const ratio = cell === undefined ? null : ratioIn(cell, 'work-threads', 'work-foreach', speed);
    if (cell === undefined || ratio === null || Number.isNaN(ratio)) return { target, ...UNMEASURED };
    const isLongEnough = rounds >= MIN_ROUNDS && cell.messages >= messages;
    return { target, measured: ratio.toFixed(3), isMet: isLongEnough ? ratio >= atLeast : null };
  });
}
