import { scaled, TOPIC_KIND } from '../cells';
import type { Settings } from '../clients/job';
import { canRead, clientNamed, type Client, type ClientName } from '../clientTable';
import { isRed } from '../figures';
import { measureCell } from '../measureCell';
import type { BenchOptions } from '../options';
import { buildGoClient, peerVersions } from '../peers';
import type { BenchResults, CellResult } from '../results';
import { withCluster, type Surroundings } from '../surroundings';
import { FRANZ_GO_ROUNDS } from '../throughput/checks';
import { withMaxRounds } from '../throughput/plan';
import { LABELS, NODE_PEERS, OURS, PEER_CELLS } from './plan';

export interface PeerFigures extends Pick<BenchResults, 'peers' | 'cells'> {
  /**
   * The trial runs that find each client's fastest settings. Each candidate set of settings is tried once on each
   * workload (cell).
   */
  readonly sweeps: readonly CellResult[];
}

/**
 * For each workload (a cell), tries the candidate settings of each of the other Node clients. Then measures each client
 * both with its fastest settings and with its defaults.
 */
export async function measurePeers(
  { percent, rounds }: BenchOptions,
  log: Surroundings['log'],
): Promise<PeerFigures> {
  await buildGoClient();
  const candidates = NODE_PEERS.flatMap((peer) =>
    peer.candidates.map((settings) => ({ ...clientNamed(`${peer.name}-tuned`), settings })),
  );
  const sweeps: CellResult[] = [];
  const cells: CellResult[] = [];
  await withCluster(TOPIC_KIND, log, async (surroundings) => {
    for (const cell of PEER_CELLS.map((whole) => scaled(whole, percent))) {
      log(cell.name);
      const isInstalled = (client: Client): boolean => canRead(client, cell);
      // Run this package's client first, so that the broker is warm when the first candidate settings are tried.
      const tried = [clientNamed(OURS), ...candidates].filter(isInstalled);
      // The trials read the whole topic. A shorter run mostly measures warming up, and can choose settings at half the speed.
      const sweep = await measureCell(surroundings, cell, tried, 1);
      const clients = LABELS.map(([name]) => ({
        ...withMaxRounds(clientNamed(name), rounds),
        settings: fastestIn(sweep, name),
      }));
      sweeps.push(sweep);
      cells.push(
        await measureCell(surroundings, cell, clients.filter(isInstalled), rounds ?? FRANZ_GO_ROUNDS),
      );
    }
  });
  return { peers: peerVersions(), sweeps, cells };
}

export function fastestIn({ clients }: CellResult, name: ClientName): Settings | undefined {
  return clients
    .filter(({ client }) => client === name)
    .flatMap(({ settings, runs }) => runs.flatMap((run) => (isRed(run) ? [] : { ...run, settings })))
    .toSorted((a, b) => b.messagesPerSecond - a.messagesPerSecond)[0]?.settings;
}
