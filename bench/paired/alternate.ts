import type { Cell } from '../cells';
import type { ClientName } from '../clientTable';
import type { Run } from '../figures';
import { isClear } from './checks';
import { LIVE_INTERVAL, ROUNDS } from './plan';
import { redRunOf, SIDES, type Pair, type Side } from './results';

/**
 * Runs both sides in each cell, round after round, and swaps their order each time. Unless `rounds` is given, it goes on
 * until the verdict is clear. A failed run ends it at once.
 */
export async function alternate(
  client: ClientName,
  cells: readonly Cell[],
  rounds: number | null,
  run: (cell: Cell, side: Side, round: number) => Promise<Run>,
): Promise<Pair[]> {
  const pairs = cells.map((cell): Pair & Record<Side, Run[]> => ({ cell, client, before: [], now: [] }));
  for (let round = 0; round < (rounds ?? ROUNDS.max); round++) {
    if (rounds === null && round >= ROUNDS.min && isClear(pairs)) break;
    const hasLive = rounds !== null || round % LIVE_INTERVAL === 0;
    for (const pair of pairs.filter(({ cell }) => hasLive || cell.kind !== 'live')) {
      for (const side of pair.now.length % 2 === 0 ? SIDES : SIDES.toReversed())
        pair[side].push(await run(pair.cell, side, round));
      if (redRunOf(pair) !== undefined) return pairs;
    }
  }
  return pairs;
}
