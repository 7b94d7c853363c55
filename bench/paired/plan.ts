import { CELLS, type Cell } from '../cells';
import { CLIENT_NAMES, clientNamed, type ClientName } from '../clientTable';

/** The clients that read with this package's public API. */
export const PAIRED_CLIENTS = CLIENT_NAMES.filter((name) => clientNamed(name).program === 'connector');

export const LOOPS: readonly ClientName[] = [
  'connector-batches',
  'connector-await',
  'connector-foreach',
  'connector-foreach-batch',
  'connector-pipeline',
];

/** The speed of a machine drifts, so the time goes into many short pairs of runs instead of a few long ones. */
const SHORTENED: Readonly<Record<string, Partial<Cell>>> = {
  'live-12-2000': { messages: 5000, warmUpMessages: 6000 },
  'backlog-100-none': { messages: 1_000_000 },
  'backlog-1024-none': { messages: 300_000 },
};

export const SHORT_CELLS: readonly Cell[] = CELLS.filter(({ name }) => name in SHORTENED).map((cell) => ({
  ...cell,
  ...SHORTENED[cell.name],
}));

/** Even, so that each side goes first equally often. Live runs take longer, and vary less. */
export const defaultRoundsOf = ({ kind }: Cell): number => (kind === 'live' ? 2 : 6);
