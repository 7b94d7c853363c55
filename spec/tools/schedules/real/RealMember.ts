import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

import type { Command } from '../member/Application';
import type { Recorder } from '../member/recordEvents';
import type { Routes } from '../network/redirect';
import type { ProcessPlan } from '../plan/Schedule';
import type { MemberProcess } from '../play/World';

const running = new Set<ChildProcessWithoutNullStreams>();
// Kill the members on exit, because a stalled process would not notice that its parent is gone.
process.on('exit', () => running.forEach((child) => child.kill('SIGKILL')));

/** Controls a process that runs memberProgram.ts. */
export class RealMember implements MemberProcess {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<void>;
  #isKilled = false;

  constructor(program: string, plan: ProcessPlan, routes: Routes, record: Recorder) {
    const child = spawn(process.execPath, [
      '--expose-gc',
      '--no-opt',
      '--no-deprecation',
      program,
      JSON.stringify({ plan, routes }),
    ]);
    this.#child = child;
    running.add(child);
    child.stdin.on('error', () => undefined); // `tell` may write after the process has ended
    createInterface(child.stdout).on('line', (line) => record(...(JSON.parse(line) as Parameters<Recorder>)));
    createInterface(child.stderr).on('line', (text) => record({ type: 'log', text }));
    this.#ended = once(child, 'close').then(() => {
      running.delete(child);
      if (child.exitCode === 0 || this.#isKilled) return;
      record({
        type: 'crash',
        text: `the process has ended with ${String(child.exitCode ?? child.signalCode)}`,
      });
    });
  }

  get hasEnded(): boolean {
    return !running.has(this.#child);
  }

  tell(command: Command): void {
    this.#child.stdin.write(`${JSON.stringify(command)}\n`);
  }

  stall(): void {
    this.#child.kill('SIGSTOP');
  }

  resume(): void {
    this.#child.kill('SIGCONT');
  }

  kill(): Promise<void> {
    this.#isKilled = true;
    this.#child.kill('SIGKILL');
    return this.#ended;
  }
}
