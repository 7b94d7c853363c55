/** A member in a process of its own. Reads commands from stdin, and writes what it sees to stdout. */
import { createInterface } from 'node:readline';
import { writeSync } from 'node:fs';

import { nowMs } from '../check/History';
import { Application, type Command } from '../member/Application';
import { isRetained, recordCrashes } from '../member/processChecks';
import type { Recorder } from '../member/recordEvents';
import { redirect, type Routes } from '../network/redirect';
import type { MemberPlan } from '../plan/Schedule';

const STDOUT = 1;

const { plan, routes } = JSON.parse(process.argv[2] ?? '') as { plan: MemberPlan; routes: Routes };
// Synchronous, so that a kill loses nothing.
const record: Recorder = (fact, atMs = nowMs()) =>
  void writeSync(STDOUT, `${JSON.stringify([fact, atMs])}\n`);
recordCrashes(record);
redirect(() => routes);

const application = new Application(plan, record);
createInterface(process.stdin).on('line', (command) => application.obey(command as Command));
process.stdin.on('end', () => process.exit(1)); // the parent is gone

void application.run().then((remains) => {
  // Now the process must end by itself.
  process.stdin.unref();
  process.once('beforeExit', () => {
    if (isRetained(remains)) record({ type: 'leftover', what: 'its connector or a stream in memory' });
  });
});
