import type { GroupAdmin } from '../admin/GroupAdmin';
import type { AdminOptions } from '../admin/types';
import type { OptionName, Values } from './options';
import type { Terminal } from './Terminal';

export const EXIT = {
  ok: 0,
  /** The command has failed or was refused, or `verify` or `migrate status` has found something. */
  failed: 1,
  usage: 2,
  /** The output is correct, but something could not be read. */
  incomplete: 3,
  interrupted: 130,
} as const;

export interface Invocation {
  readonly values: Values;
  /** From `--command-config` and from options. Not validated yet. */
  readonly settings: Readonly<Record<string, unknown>>;
  readonly admin: (options?: AdminOptions) => GroupAdmin;
  readonly terminal: Terminal;
  /** Aborted by Ctrl-C, and when printed text finds the pipe closed. */
  readonly signal: AbortSignal;
}

export interface Command {
  readonly summary: string;
  /** In addition to the common options. */
  readonly options: readonly OptionName[];
  /** The arguments after the command's name. */
  readonly examples: readonly [string, ...string[]];
  /** Resolves with the exit code. */
  run(invocation: Invocation): Promise<number>;
}
