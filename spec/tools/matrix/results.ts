import type { GroupKind } from '../../support/group/Member';
import type { Codec } from './releases';

/** The results for the messages of one codec. */
export interface CodecResult {
  /** Messages that the brokers have accepted. */
  readonly produced: number;
  /** How many of them were delivered, each counted once. */
  readonly delivered: number;
  /**
   * The message format and the version of the fetches with messages, as observed on the connections of the
   * Node members.
   */
  readonly format: string;
  readonly fetch: string;
}

/** The results of one run against one real cluster. */
export interface MatrixCell {
  /** The folder of jars in spec/support/cluster/jars. */
  readonly release: string;
  /** According to the jars. */
  readonly kafka: string;
  /** According to the server. */
  readonly zookeeper: string;
  /** According to the producer. */
  readonly producer: string;
  readonly codecs: Readonly<Partial<Record<Codec, CodecResult>>>;
  /** Messages that the JVM member received. */
  readonly jvmDelivered: number;
  /** Rebalances of the Node members that changed something. */
  readonly rebalances: number;
  readonly date: string;
  /** The commit of the code, with "+changes" if lib has uncommitted changes. */
  readonly commit: string;
  readonly node: string;
  /** Everything that went wrong. */
  readonly errors: readonly string[];
}

/** The results that the run itself determines. */
export type CellFindings = Omit<MatrixCell, 'date' | 'commit' | 'node'>;

/** The results of one group without other clients (`joinLeaveKill`) on real brokers. */
export interface GroupCell {
  readonly kafka: string;
  readonly membership: GroupKind;

  readonly date: string;
  readonly commit: string;
  readonly node: string;
  /** Everything that went wrong. */
  readonly errors: readonly string[];
}

/** The content of results.json. */
export interface MatrixResults {
  readonly cells: readonly MatrixCell[];
  readonly groups?: readonly GroupCell[];
}

/** Replaces the cells of the same releases, and sorts all cells by version. */
export function withCells(results: MatrixResults, newer: readonly MatrixCell[]): MatrixResults {
  const byRelease = new Map([...results.cells, ...newer].map((cell) => [cell.release, cell]));
  return { ...results, cells: [...byRelease.values()].sort(byVersion) };
}

/** Replaces the result of the same release and membership, and sorts all by version. */
export function withGroup(results: MatrixResults, newer: GroupCell): MatrixResults {
  const { groups = [] } = results;
  const others = groups.filter(
    ({ kafka, membership }) => kafka !== newer.kafka || membership !== newer.membership,
  );
  const nameOf = ({ kafka, membership }: GroupCell): string => `${kafka} ${membership}`;
  return {
    ...results,
    groups: [...others, newer].sort((a, b) => nameOf(a).localeCompare(nameOf(b), 'en', { numeric: true })),
  };
}

function byVersion(a: MatrixCell, b: MatrixCell): number {
  return a.release.localeCompare(b.release, 'en', { numeric: true });
}
