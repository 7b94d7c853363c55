import type { ProcessPlan } from '../plan/Schedule';
import { Application, type Command } from './Application';
import type { Recorder } from './recordEvents';
import { runCommand } from './runCommand';

export interface Program {
  /**
   * Runs the program to its end. Resolves with weak references to the objects that must now be garbage-collected, so
   * that the caller can check for memory leaks.
   */
  run(): Promise<WeakRef<object>[]>;
  obey?(command: Command): void;
}

/** Returns the program for a process of a schedule: a migration command or a member's application. */
export function programOf(plan: ProcessPlan, record: Recorder): Program {
  return 'kind' in plan
    ? { run: () => runCommand(plan, record).then(() => []) }
    : new Application(plan, record);
}
