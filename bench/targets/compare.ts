import { scaled, TOPIC_KIND } from '../cells';
import { clientNamed } from '../clientTable';
import { measureCell } from '../measureCell';
import type { Surroundings } from '../surroundings';
import { measureJoins } from './measureJoins';
import { JOIN, SPEED_TARGETS } from './plan';
import type { Comparisons, JoinResult, SpeedResult } from './results';

/** Runs all comparisons that have a target. */
export async function compare(
  surroundings: Surroundings,
  rounds: number,
  percent: number,
): Promise<Comparisons> {
  // These come first, because they also warm up the broker for the joins, where milliseconds count.
  const speeds: SpeedResult[] = [];
  for (const target of SPEED_TARGETS) {
    surroundings.log(target.title);
    const planned = scaled({ ...TOPIC_KIND, messages: target.messages }, percent);
    const clients = [target.ours, target.theirs].map(clientNamed);
    speeds.push({ target, cell: await measureCell(surroundings, planned, clients, rounds) });
  }
  const joins: JoinResult[] = [];
  for (const partitions of JOIN.partitionCounts) {
    surroundings.log(`Longest silence when a second member joins, ${partitions} partitions`);
    joins.push(await measureJoins(surroundings, partitions, rounds));
  }
  return { joins, speeds };
}
