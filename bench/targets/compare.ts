import { scaled, TOPIC_KIND } from '../cells';
import { clientNamed } from '../clientTable';
import { measureCell } from '../measureCell';
import type { Surroundings } from '../surroundings';
import { measureJoins } from './measureJoins';
import { JOIN, SPEED } from './plan';
import type { Comparisons, JoinResult } from './results';

/**
 * Runs the "targets" benchmark: compares the throughput of coordinator groups and ZooKeeper groups, and then the pauses
 * of different clients when a member joins.
 */
export async function compare(
  surroundings: Surroundings,
  rounds: number,
  percent: number,
): Promise<Comparisons> {
  // Measure throughput first, because that warms up the broker. The pauses measured afterwards are so short that a cold
  // broker would distort them.
  surroundings.log(SPEED.title);
  const cell = scaled({ ...TOPIC_KIND, messages: SPEED.messages }, percent);
  const backlog = await measureCell(surroundings, cell, SPEED.clients.map(clientNamed), rounds);
  const joins: JoinResult[] = [];
  for (const partitions of JOIN.partitionCounts) {
    surroundings.log(`Longest silence when a second member joins, ${partitions} partitions`);
    joins.push(await measureJoins(surroundings, partitions, rounds));
  }
  return { joins, backlog };
}
