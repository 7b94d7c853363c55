import type { Cell } from '../cells';
import { canRead, clientNamed, type Client } from '../clientTable';
import { loadTopic, type LoadedTopic } from '../loadTopic';
import { measure, runText, warmUpBroker } from '../measureCell';
import { UsageError, type BenchOptions } from '../options';
import { forEachCluster, type Surroundings } from '../surroundings';
import { alternate } from './alternate';
import { buildCommit } from './buildCommit';
import { LOOPS } from './plan';
import type { Pair, PairedResults } from './results';

/** Measures each client with two builds of the package: the commit `options.against`, and the working tree. */
export async function measurePairs(options: BenchOptions, log: Surroundings['log']): Promise<PairedResults> {
  const clients = (options.clients ?? LOOPS).map(clientNamed);
  const cells = options.pairedCells.filter((cell) => clients.some((client) => canRead(client, cell)));
  if (cells.length === 0)
    throw new UsageError('These options leave no cell that one of the clients can read');
  const { commit, folder } = await buildCommit(options.against);
  const pairs: Pair[] = [];
  await forEachCluster(cells, log, async (surroundings, here) => {
    const topics = new Map<string, LoadedTopic>();
    for (const client of clients) {
      const readable = here.filter((cell) => canRead(client, cell));
      const own = await alternate(client.name, readable, options.rounds, async (cell, side, round) => {
        const contents = `${cell.name}${client.hasHotKey ? ' with one key' : ''}`;
        const loaded = topics.get(contents) ?? (await warmTopic(surroundings, cell, client));
        topics.set(contents, loaded);
        const run = await measure(
          surroundings,
          cell,
          side === 'now' ? client : { ...client, folder },
          loaded,
        );
        log(`${client.name}, round ${round + 1}, ${cell.name}, ${side}: ${runText(run)}`);
        return run;
      });
      pairs.push(...own);
    }
  });
  return { against: commit, pairs };
}

/**
 * Fills a topic for the workload `cell`, and warms up the broker by running `client` on it. A cold broker would put
 * whichever build is measured first at a disadvantage.
 */
async function warmTopic(surroundings: Surroundings, cell: Cell, client: Client): Promise<LoadedTopic> {
  const { cluster, javaClasspath } = surroundings;
  const loaded = await loadTopic(cluster, javaClasspath, cell, cell.messages, client.hasHotKey);
  if (cell.kind === 'live') await warmUpBroker(surroundings, cell, client, loaded);
  else await measure(surroundings, cell, client, loaded);
  return loaded;
}
