import type { Cell } from '../cells';
import type { ClientName } from '../clientTable';
import type { Run } from '../figures';
import { isClear, pairedChecksOf, timeCheckOf, type PairedCheck } from './checks';
import { ROUNDS } from './plan';
import { byTraffic, redRunOf, SIDES, type Pair, type Side, type Sides } from './results';

/**
 * Compares a baseline commit with the working tree. Each round runs both builds on each workload in `cells`, and the
 * builds take turns going first. If `rounds` is null, rounds are added until the checks clearly pass or fail, up to
 * ROUNDS.max. Workloads with live traffic run before those with a backlog. Returns early if a run fails.
 */
export async function alternate(
  client: ClientName,
  cells: readonly Cell[],
  rounds: number | null,
  run: (cell: Cell, side: Side, round: number) => Promise<Run>,
): Promise<Pair[]> {
  const pairs = cells.map((cell): Pair & Record<Side, Run[]> => ({ cell, client, before: [], now: [] }));
  for (const [, judged] of byTraffic(pairs)) {
    for (let round = 0; needsRound(round, rounds, pairedChecksOf(judged)); round++) {
      for (const pair of judged) {
        for (const side of orderIn(round)) pair[side].push(await run(pair.cell, side, round));
        if (redRunOf(pair) !== undefined) return pairs;
      }
    }
  }
  return pairs;
}

/**
 * Times a program with a baseline commit and with the working tree, which take turns going first. If `rounds` is null,
 * rounds are added until the ratio of their times is clearly above or below its limit, up to ROUNDS.max.
 */
export async function alternateTimes(
  rounds: number | null,
  msOf: (side: Side) => Promise<number>,
): Promise<Sides<number>> {
  const ms: Record<Side, number[]> = { before: [], now: [] };
  for (let round = 0; needsRound(round, rounds, [timeCheckOf('', ms)]); round++)
    for (const side of orderIn(round)) ms[side].push(await msOf(side));
  return ms;
}

function needsRound(round: number, rounds: number | null, checks: readonly PairedCheck[]): boolean {
  return round < (rounds ?? (isClear(checks) ? ROUNDS.min : ROUNDS.max));
}

const orderIn = (round: number): readonly Side[] => (round % 2 === 0 ? SIDES : SIDES.toReversed());
