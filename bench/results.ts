import type { Cell } from './cells';
import type { ClientName } from './clientTable';
import type { Run } from './figures';
import type { MachineFacts } from './machine';

/** All runs of one client in one cell. */
export interface ClientResult {
  readonly client: ClientName;
  readonly messages: number;
  /** One for each of its rounds. */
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
  /** Names and versions of what is installed for the benchmark. */
  readonly peers: readonly string[];
  readonly cells: readonly CellResult[];
}

export function runsOf(cell: CellResult, client: ClientName): readonly Run[] | undefined {
  return cell.clients.find((result) => result.client === client)?.runs;
}

/** The outcome of a part that formats its figures as it measures. */
export interface Report {
  readonly lines: readonly string[];
  readonly isMet: boolean;
}
