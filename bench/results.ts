import type { Cell } from './cells';
import type { Settings } from './clients/job';
import type { ClientName } from './clientTable';
import { isRed, type Run } from './figures';
import type { Check } from './limits';
import type { MachineFacts } from './machine';

/** All runs of one client on one workload (a cell). */
export interface ClientResult {
  readonly client: ClientName;
  readonly settings?: Settings | undefined;
  readonly messages: number;
  /** One run for each round in which the client took part. */
  readonly runs: readonly Run[];
}

export interface CellResult extends Cell {
  readonly clients: readonly ClientResult[];
}

/** When, where and how results were measured. */
export interface RunFacts {
  readonly date: string;
  readonly commit: string;
  readonly command: string;
  readonly tookMinutes: number;
  readonly machine: MachineFacts;
}

export interface BenchResults extends RunFacts {
  /** The name and version of each package that the benchmarks install, such as the other Kafka clients. */
  readonly peers: readonly string[];
  readonly cells: readonly CellResult[];
}

export function runsOf(cell: CellResult, client: ClientName): readonly Run[] | undefined {
  return cell.clients.find((result) => result.client === client)?.runs;
}

export function hasRedRun({ clients }: CellResult): boolean {
  return clients.some(({ runs }) => runs.some(isRed));
}

/** The report text and the pass/fail checks that a benchmark produces from its measurements. */
export interface Report {
  /** The main results in plain words, one paragraph each. */
  readonly summary: readonly string[];
  /** The method and the tables, as lines of Markdown. */
  readonly details: readonly string[];
  /** Further lines of Markdown, which are printed but not saved in results/. */
  readonly raw?: readonly string[];
  readonly checks: readonly Check[];
  /** Says which runs failed and why, even if a run's result appears in no check or table. */
  readonly failures?: readonly string[];
}
