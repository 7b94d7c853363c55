import { writeFile } from 'node:fs/promises';
import path from 'node:path';

import { BUILD, ROOT } from '../build';
import type { Cell } from '../cells';
import { canRead, clientNamed, type Client } from '../clientTable';
import { loadTopic, type LoadedTopic } from '../loadTopic';
import { currentCommit } from '../machine';
import { measure, runText, warmUpBroker } from '../measureCell';
import { UsageError, type BenchOptions } from '../options';
import { forEachCell, type Surroundings } from '../surroundings';
import { alternate } from './alternate';
import { buildCommit } from './buildCommit';
import { defaultRoundsOf } from './plan';
import type { Pair, PairedResults } from './results';

/** Measures the clients on the builds of the commit and of the working tree. Leaves the raw figures in build/. */
export async function measurePairs(
  revision: string,
  options: BenchOptions,
  log: Surroundings['log'],
): Promise<PairedResults> {
  const clientsIn = (cell: Cell): Client[] =>
    (options.clients ?? []).map(clientNamed).filter((client) => canRead(client, cell));
  const cells = options.cells.filter((cell) => clientsIn(cell).length > 0);
  if (cells.length === 0)
    throw new UsageError('These options leave no cell that one of the clients can read');
  const { commit, folder } = await buildCommit(revision);
  const pairs: Pair[] = [];
  const results = { commits: { before: commit, now: await currentCommit(ROOT) }, pairs };
  const file = path.join(BUILD, `paired-${Date.now()}.json`);
  await forEachCell(cells, log, async (surroundings, cell) => {
    const rounds = options.rounds ?? defaultRoundsOf(cell);
    const topics = new Map<Client['hasHotKey'], LoadedTopic>();
    for (const client of clientsIn(cell)) {
      const loaded = topics.get(client.hasHotKey) ?? (await warmTopic(surroundings, cell, client));
      topics.set(client.hasHotKey, loaded);
      const pair = await alternate({ cell, client: client.name }, rounds, async (side, round) => {
        const run = await measure(
          surroundings,
          cell,
          side === 'now' ? client : { ...client, folder },
          loaded,
        );
        log(
          `  ${round < rounds ? '' : 'extra '}round ${round + 1}, ${client.name}, ${side}: ${runText(run)}`,
        );
        return run;
      });
      pairs.push(pair);
      await writeFile(file, JSON.stringify(results));
    }
  });
  return results;
}

/** Loads the cell's topic, and warms up the broker, which would otherwise slow down the side that goes first. */
async function warmTopic(surroundings: Surroundings, cell: Cell, client: Client): Promise<LoadedTopic> {
  const { cluster, javaClasspath } = surroundings;
  const loaded = await loadTopic(cluster, javaClasspath, cell, cell.messages, client.hasHotKey);
  if (cell.kind === 'live') await warmUpBroker(surroundings, cell, client, loaded);
  else await measure(surroundings, cell, client, loaded);
  return loaded;
}
