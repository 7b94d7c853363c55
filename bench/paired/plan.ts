import { CELLS, type Cell } from '../cells';
import { CLIENT_NAMES, clientNamed, type ClientName } from '../clientTable';

/** The allowed regression in mean speed, CPU time or memory, as a fraction of the baseline commit's value. */
export const TOLERANCE = 0.1;
/**
 * A before/after comparison counts as decided once its result is this many standard errors from its pass/fail limit.
 */
export const CLEAR_ERRORS = 2.5;
/**
 * The minimum and maximum number of rounds in a before/after comparison. A round runs each of the two builds once. With
 * fewer than `min` rounds, the standard error cannot be estimated well.
 */
export const ROUNDS = { min: 6, max: 30 } as const;

/**
 * The benchmark clients that can be compared with an earlier commit. They all read through this package's public API.
 */
export const PAIRED_CLIENTS = CLIENT_NAMES.filter((name) => clientNamed(name).program === 'connector');

export const LOOPS: readonly ClientName[] = [
  'connector-batches',
  'connector-await',
  'connector-foreach',
  'connector-foreach-batch',
  'connector-pipeline',
];

/**
 * Shorter versions of three workloads. A machine's speed drifts over time, so many short before/after runs give a more
 * accurate comparison than a few long runs. But a run must be long enough for one full garbage collection to stay well
 * below the tolerance, because 2 MB more or less on the heap decide whether that happens.
 */
const SHORTENED: Readonly<Record<string, Partial<Cell>>> = {
  'live-12-2000': { messages: 5000, warmUpMessages: 6000 },
  'backlog-100-none': { messages: 3_000_000 },
  'backlog-1024-none': { messages: 300_000 },
};

export const SHORT_CELLS: readonly Cell[] = CELLS.filter(({ name }) => name in SHORTENED).map((cell) => ({
  ...cell,
  ...SHORTENED[cell.name],
}));
