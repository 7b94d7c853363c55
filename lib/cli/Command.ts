import type { GroupAdmin } from '../admin/GroupAdmin';
import type { AdminOptions } from '../admin/types';
import type { OptionName, Values } from './options';
import type { Terminal } from './Terminal';

export const EXIT = {
  ok: 0,
  /** The command failed or was refused, or `verify` or `migrate status` found a problem. */
  failed: 1,
  usage: 2,
  /** The output is correct but incomplete, because some data could not be read. */
  incomplete: 3,
  interrupted: 130,
} as const;

export interface Invocation {
  readonly values: Values;
  /** The settings from the `--command-config` file and from command-line options. They are not validated yet. */
  readonly settings: Readonly<Record<string, unknown>>;
  readonly admin: (options?: AdminOptions) => GroupAdmin;
  readonly terminal: Terminal;
  /** Aborted on SIGINT (Ctrl-C) or SIGTERM, and when `terminal.closedPipe` is aborted. */
  readonly signal: AbortSignal;
}

export interface Command {
  readonly summary: string;
  /** The options that the command accepts in addition to `COMMON_OPTIONS`. */
  readonly options: readonly OptionName[];
  /** Examples for the help text. Each consists of the arguments that follow the command's name. */
  readonly examples: readonly [string, ...string[]];
  /** Resolves with the exit code. */
  run(invocation: Invocation): Promise<number>;
}
