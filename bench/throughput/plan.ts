import { TOPIC_KIND, type Cell } from '../cells';
import { canRead, CLIENT_NAMES, clientNamed, type Client, type ClientName } from '../clientTable';
import { PEER_CELLS } from '../nodePeers/plan';
import type { BenchOptions } from '../options';
import { clientsWithLimitIn, clientsWithRatioIn, FRANZ_GO_ROUNDS, MIN_ROUNDS } from './checks';

function gateClientsIn(cell: Cell): ClientName[] {
  const limited = clientsWithLimitIn(cell);
  if (limited.length > 0) return limited;
  return [cell.kind === 'live' ? 'connector-await' : 'connector-batches'];
}

function comparedClientsIn(cell: Cell): ClientName[] {
  // The "peers" benchmark already compares `batches()` with other Kafka clients on the workloads in PEER_CELLS, which
  // include the default workload (TOPIC_KIND). Skip those clients here, so that no result is published twice.
  if (cell.name === TOPIC_KIND.name) return [...gateClientsIn(cell), 'connector-await'];
  if (PEER_CELLS.some(({ name }) => name === cell.name)) return [];
  const names: ClientName[] = [...gateClientsIn(cell), ...clientsWithRatioIn(cell), 'franz-go'];
  if (cell.kind === 'backlog') names.push('java');
  return names;
}

export function roundsIn(
  cell: Cell,
  options: Pick<BenchOptions, 'clients' | 'rounds' | 'isCompared'>,
): number {
  if (options.rounds !== null) return options.rounds;
  if (clientsIn(cell, options).some(({ name }) => name === 'franz-go')) return FRANZ_GO_ROUNDS;
  return options.isCompared || clientsWithLimitIn(cell).length > 0 ? MIN_ROUNDS : 1;
}

export function clientsIn(
  cell: Cell,
  { clients, isCompared }: Pick<BenchOptions, 'clients' | 'isCompared'>,
): Client[] {
  const chosen = clients ?? (isCompared ? comparedClientsIn(cell) : gateClientsIn(cell));
  return CLIENT_NAMES.filter((name) => chosen.includes(name))
    .map(clientNamed)
    .filter((client) => canRead(client, cell));
}

/**
 * Returns `client` limited to MIN_ROUNDS runs, because some clients take minutes per run. The connector and franz-go
 * are not limited, because comparing them needs more runs. No client is limited if --rounds was given.
 */
export function withMaxRounds(client: Client, rounds: BenchOptions['rounds']): Client {
  const needsAll = rounds !== null || client.program === 'connector' || client.program === 'go';
  return needsAll ? client : { ...client, maxRounds: MIN_ROUNDS };
}
