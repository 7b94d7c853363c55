import type { RedRun } from '../figures';
import type { CellResult, RunFacts } from '../results';
import type { MemberName, PartitionCount } from './plan';

/** The longest silence of any partition in one run. A silence is the gap between two new messages of a partition. */
export interface JoinFigures {
  /** The longest silence while the first member was alone. */
  readonly aloneMs: number;
  /** The longest silence while the second member joined. */
  readonly joinMs: number;
}

export type JoinRun = JoinFigures | RedRun;

export interface JoinResult {
  readonly partitions: PartitionCount;
  /** The runs of each client, one per round. */
  readonly runs: Readonly<Record<MemberName, readonly JoinRun[]>>;
}

export interface Comparisons {
  readonly joins: readonly JoinResult[];
  readonly backlog: CellResult;
}

export type TargetResults = RunFacts & Comparisons;
