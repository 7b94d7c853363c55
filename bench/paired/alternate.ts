import type { Run } from '../figures';
import { isMuchWorse } from './checks';
import { redRunOf, SIDES, type Pair, type Side } from './results';

/**
 * Runs both sides in each round, and swaps their order. A much worse result gets as many rounds again. The first rounds
 * still count then, because dropping only bad results would favour the working tree.
 */
export async function alternate(
  subject: Pick<Pair, 'cell' | 'client'>,
  rounds: number,
  run: (side: Side, round: number) => Promise<Run>,
): Promise<Pair> {
  const runs: Record<Side, Run[]> = { before: [], now: [] };
  const pair = { ...subject, ...runs };
  const runUpTo = async (end: number): Promise<void> => {
    for (let round = runs.now.length; round < end && redRunOf(pair) === undefined; round++)
      for (const side of round % 2 === 0 ? SIDES : SIDES.toReversed())
        runs[side].push(await run(side, round));
  };
  await runUpTo(rounds);
  if (isMuchWorse(pair)) await runUpTo(2 * rounds);
  return pair;
}
