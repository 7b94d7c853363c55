/**
 * Runs a group member or a migration command in a process of its own. Reads the test driver's instructions from stdin,
 * and writes the events that it observes ("facts") to stdout.
 */
import { writeSync } from 'node:fs';
import { createInterface } from 'node:readline';

import { errorCode } from '../../../../lib/common/errorText';
import { nowMs } from '../check/History';
import type { Command } from '../member/Application';
import { isRetained, recordCrashes } from '../member/processChecks';
import { programOf } from '../member/programOf';
import type { Recorder } from '../member/recordEvents';
import { watchEventLoop } from '../member/watchEventLoop';
import { redirect, type Routes } from '../network/redirect';
import type { ProcessPlan } from '../plan/Schedule';
import { watchStalls } from './watchStalls';

const STDOUT = 1;
const PAUSE_MS = 5;

/** Writes to stdout synchronously, so that a kill loses no fact. Blocks while the pipe is full. */
function writeNow(text: string): void {
  for (let rest = Buffer.from(text); rest.length > 0;) {
    try {
      rest = rest.subarray(writeSync(STDOUT, rest));
    } catch (error) {
      if (errorCode(error) !== 'EAGAIN') throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PAUSE_MS);
    }
  }
}

const { plan, routes } = JSON.parse(process.argv[2] ?? '') as { plan: ProcessPlan; routes: Routes };
const record: Recorder = (fact, atMs = nowMs()) => writeNow(`${JSON.stringify([fact, atMs])}\n`);
recordCrashes(record);
watchStalls('member', record);
watchEventLoop((stack) => {
  record({ type: 'spin', stack });
  process.kill(process.pid, 'SIGKILL');
});
// Ignore SIGHUP, which a stalled process gets when the shell of a background run ends.
process.on('SIGHUP', () => undefined);
redirect(() => routes);

const program = programOf(plan, record);
createInterface(process.stdin).on('line', (line) => program.obey?.(JSON.parse(line) as Command));
process.stdin.on('end', () => process.exit(1)); // the parent is gone

void program.run().then((remains) => {
  // Stop stdin from keeping the process alive. The process must now exit by itself, unless something has leaked.
  process.stdin.unref();
  process.once('beforeExit', () => {
    if (isRetained(remains)) record({ type: 'leftover', what: 'its connector or a stream in memory' });
  });
});
