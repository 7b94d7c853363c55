import { isMainCell, type Cell } from '../cells';
import { canRead, CLIENT_NAMES, clientNamed, type Client, type ClientName } from '../clientTable';
import type { BenchOptions } from '../options';
import { pairsIn } from './checks';

/** They take up to a minute for a backlog, so they read only the uncompressed ones. */
const NODE_PEERS: readonly ClientName[] = ['confluent', 'platformatic', 'kafkajs'];

function defaultClientsIn(cell: Cell, isCore: boolean): ClientName[] {
  const pairs = pairsIn(cell);
  if (isCore) return pairs.filter((pair) => !pair.includes('java')).flat();
  if (cell.kind === 'live') return pairs.flat();
  const peers = isMainCell(cell) && cell.codec === 'none' ? NODE_PEERS : [];
  return [...pairs.flat(), 'connector-batches', 'franz-go', ...peers];
}

export function clientsIn(
  cell: Cell,
  { clients, isCore }: Pick<BenchOptions, 'clients' | 'isCore'>,
): Client[] {
  const chosen = clients ?? defaultClientsIn(cell, isCore);
  return CLIENT_NAMES.filter((name) => chosen.includes(name))
    .map(clientNamed)
    .filter((client) => canRead(client, cell));
}
