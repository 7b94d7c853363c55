import type { Cell } from '../cells';
import type { ClientName } from '../clientTable';
import { isRed, type RedRun, type Run } from '../figures';

/** The two sides of a comparison: 'before' is the earlier commit, and 'now' is the working tree. */
export const SIDES = ['before', 'now'] as const;
export type Side = (typeof SIDES)[number];
export type Sides<T> = Readonly<Record<Side, readonly T[]>>;

/** The runs of one client on one workload. Each round adds one run to `before` and one run to `now`. */
export interface Pair extends Sides<Run> {
  readonly cell: Cell;
  readonly client: ClientName;
}

export interface PairedResults {
  /** The hash of the earlier commit. */
  readonly against: string;
  readonly pairs: readonly Pair[];
}

export const redRunOf = ({ before, now }: Pair): RedRun | undefined => [...before, ...now].find(isRed);

/** Live traffic and backlogs get separate verdicts, so that a gain in one cannot hide a loss in the other. */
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
