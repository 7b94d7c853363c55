import type { Cell } from '../cells';
import type { ClientName } from '../clientTable';
import type { Run } from '../figures';
import { rotated } from '../measureCell';
import { isClear, pairedChecksOf, timeCheckOf, type PairedCheck } from './checks';
import { ROUNDS } from './plan';
import { byTraffic, redRunOf, SIDES, type Pair, type Side } from './results';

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
        for (const side of rotated(SIDES, round)) pair[side].push(await run(pair.cell, side, round));
        if (redRunOf(pair) !== undefined) return pairs;
      }
    }
  }
  return pairs;
}

/**
 * Times a program with a baseline commit and with the working tree, which take turns going first. If `rounds` is null,
 * rounds are added until the ratio of their times is clearly above or below its limit, up to ROUNDS.max. `others`
 * names further programs, such as another client, which take their turns in the same rounds.
 */
export async function alternateTimes<Other extends string = never>(
  rounds: number | null,
  msOf: (side: Side | NoInfer<Other>) => Promise<number>,
  others: readonly Other[] = [],
): Promise<Record<Side | Other, number[]>> {
  const sides = [...SIDES, ...others];
  const ms = Object.fromEntries(sides.map((side) => [side, [] as number[]])) as Record<
    Side | Other,
    number[]
  >;
  for (let round = 0; needsRound(round, rounds, [timeCheckOf('', ms)]); round++)
    for (const side of rotated(sides, round)) ms[side].push(await msOf(side));
  return ms;
}

function needsRound(round: number, rounds: number | null, checks: readonly PairedCheck[]): boolean {
  return round < (rounds ?? (isClear(checks) ? ROUNDS.min : ROUNDS.max));
}
