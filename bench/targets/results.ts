import type { RedRun } from '../figures';
import type { CellResult, RunFacts } from '../results';
import type { MemberName, PartitionCount } from './plan';

/** The pauses in delivery measured in one run, in which a second member joins a group of one. */
export interface JoinFigures {
  /** The longest gap between two new messages of a partition while the group had only one member. */
  readonly aloneMs: number;
  /** The longest gap between two new messages of a partition while a second member was joining the group. */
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
