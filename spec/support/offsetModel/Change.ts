import type { Group, LogOffset, Store } from './Group';
import type { Log } from './Log';

/** The output of `export-offsets`, and what the model knows about it. */
export interface OffsetsFile {
  readonly name: string;
  readonly text: string;
  readonly offsets: readonly LogOffset[];
  readonly hasLogIds: boolean;
}

/** A reset or an import. */
export interface Change {
  readonly group: Group;
  readonly store: Store;
  /** The command and the option that gives the new offsets, such as `reset-offsets --to-latest`. */
  readonly command: string;
  /** The options that select the partitions. An import needs none. */
  readonly selection: string;
  /** Where the new offsets come from. With `position`, the user has named an offset, a shift, the start or the end. */
  readonly source: 'position' | 'time' | OffsetsFile;
  /** The offset that the command asks for in each selected partition, which may lie outside the log. */
  readonly targets: ReadonlyMap<Log, LogOffset>;
  readonly skipUnread?: boolean;
}

export function targetsOf(logs: readonly Log[], offsetOf: (log: Log) => number): Change['targets'] {
  return new Map(logs.map((log) => [log, { log, offset: offsetOf(log) }]));
}
