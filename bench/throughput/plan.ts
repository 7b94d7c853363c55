import { isMainCell, isNamed, type Cell } from '../cells';
import { canRead, CLIENT_NAMES, clientNamed, type ClientName } from '../clientTable';
import type { Entry } from '../measureCell';
import type { BenchOptions } from '../options';
import { MIN_ROUNDS, pairsIn } from './checks';

/** Where a client gets one round although no target needs it. All clients in all cells and rounds would take hours. */
interface Allowance {
  /** The share of a backlog that it reads. */
  readonly share: number;
  readonly runsIn: (cell: Cell) => boolean;
}

const isMainOrPlain = (cell: Cell): boolean =>
  isMainCell(cell) || (cell.kind === 'backlog' && cell.codec === 'none');

const UNLESS_LIVE: Allowance = { share: 1, runsIn: (cell) => cell.kind !== 'live' };
const OWN: Allowance = { share: 1, runsIn: isMainOrPlain };
/** The cost of delivering a single message shows with small ones. In a shorter run, compiling would hide it. */
const SINGLE_MESSAGES: Allowance = { share: 1, runsIn: (cell) => isNamed(cell, 'backlog-100') };
const NODE_PEER: Allowance = { share: 0.2, runsIn: isMainOrPlain };

const ALLOWANCES: Readonly<Partial<Record<ClientName, Allowance>>> = {
  'connector-batches': UNLESS_LIVE,
  'connector-node24': OWN,
  'connector-await': SINGLE_MESSAGES,
  'connector-foreach': SINGLE_MESSAGES,
  bare: OWN,
  'bare-await': { share: 1, runsIn: (cell) => SINGLE_MESSAGES.runsIn(cell) || isNamed(cell, 'live-12') },
  'franz-go': UNLESS_LIVE,
  java: UNLESS_LIVE,
  confluent: NODE_PEER,
  platformatic: NODE_PEER,
  kafkajs: NODE_PEER,
  'kafka-node': { share: 0.05, runsIn: isMainCell },
};

/** Both sides of a target run in every round, as do clients that are asked for by name. */
export function entriesOf(cell: Cell, { clients, isCore, rounds }: BenchOptions): Entry[] {
  const pairs = pairsIn(cell).filter((pair) => !isCore || !pair.includes('java'));
  const needed = clients ?? pairs.flat();
  return CLIENT_NAMES.flatMap((name) => {
    const [client, allowance] = [clientNamed(name), ALLOWANCES[name]];
    const isExtra = clients === null && !isCore && allowance?.runsIn(cell) === true;
    if (!canRead(client, cell) || !(needed.includes(name) || isExtra)) return [];
    // A small topic can fit into one response, which would hide the latency.
    const share = cell.latencyMs > 0 || cell.kind === 'live' ? 1 : (allowance?.share ?? 1);
    const messages = Math.ceil(cell.messages * share);
    return [{ client, messages, rounds: needed.includes(name) ? (rounds ?? MIN_ROUNDS) : 1 }];
  });
}
