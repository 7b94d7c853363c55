import type { Cell } from '../cells';
import type { ClientName } from '../clientTable';
import { isRed, type RedRun, type Run } from '../figures';

/** The two builds that are compared: 'before' is an earlier commit (the baseline), and 'now' is the working tree. */
export const SIDES = ['before', 'now'] as const;
export type Side = (typeof SIDES)[number];
export type Sides<T> = Readonly<Record<Side, readonly T[]>>;

/** The runs of one client on one workload. Each round adds one run to `before` and one run to `now`. */
export interface Pair extends Sides<Run> {
  readonly cell: Cell;
  readonly client: ClientName;
}

export interface PairedResults {
  /** The hash of the commit that the working tree was compared with. */
  readonly against: string;
  readonly pairs: readonly Pair[];
}

export const redRunOf = ({ before, now }: Pair): RedRun | undefined => [...before, ...now].find(isRed);

/**
 * The two kinds of workload: reading messages as they are produced, and reading a topic that was filled beforehand.
 * Each kind passes or fails separately, so that a gain in one cannot hide a regression in the other.
 */
const TRAFFICS = ['live traffic', 'backlogs'] as const;
export type Traffic = (typeof TRAFFICS)[number];

export function byTraffic<T extends Pair>(pairs: readonly T[]): [Traffic, T[]][] {
  return TRAFFICS.flatMap((traffic): [Traffic, T[]][] => {
    const own = pairs.filter(({ cell }) => (cell.kind === 'live') === (traffic === 'live traffic'));
    return own.length === 0 ? [] : [[traffic, own]];
  });
}

export function byClient(pairs: readonly Pair[]): [ClientName, Pair[]][] {
  const names = new Set(pairs.map(({ client }) => client));
  return [...names].map((name) => [name, pairs.filter(({ client }) => client === name)]);
}
