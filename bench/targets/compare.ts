import { clientNamed } from '../clientTable';
import { measureCell, redCell, type Surroundings } from '../measureCell';
import type { BenchOptions } from '../options';
import { measureJoins } from './measureJoins';
import { JOIN, SPEED_TARGETS, TOPIC_KIND } from './plan';
import type { Comparisons, JoinResult, SpeedResult } from './results';

/** Runs all comparisons that have a target. */
export async function compare(
  surroundings: Surroundings,
  { rounds, messages }: Pick<BenchOptions, 'rounds' | 'messages'>,
): Promise<Comparisons> {
  // These come first, because they also warm up the broker for the joins, where milliseconds count.
  const speeds: SpeedResult[] = [];
  for (const target of SPEED_TARGETS) {
    surroundings.log(target.title);
    const planned = { ...TOPIC_KIND, messages: messages ?? target.messages };
    const clients = [target.ours, target.theirs].map(clientNamed);
    const cell = await measureCell(surroundings, planned, clients, rounds).catch((error: unknown) =>
      redCell(planned, clients, String(error)),
    );
    speeds.push({ target, cell });
  }
  const joins: JoinResult[] = [];
  for (const partitions of JOIN.partitionCounts) {
    surroundings.log(`Longest silence when a second member joins, ${partitions} partitions`);
    joins.push(await measureJoins(surroundings, partitions, rounds));
  }
  return { joins, speeds };
}
