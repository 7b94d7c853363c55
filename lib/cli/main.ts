#!/usr/bin/env node
import { setFlagsFromString } from 'node:v8';

import { runCommandLine } from './runCommandLine';

/**
 * On a machine with plenty of memory, V8 lets the heap reach several times the size of the live data before it collects
 * garbage. `consume` has little live data, so a limit would cost it many full collections, and save no memory.
 */
function limitHeapGrowth(command: string): void {
  if (command !== 'consume') setFlagsFromString('--heap-growing-percent=30');
}

const stopping = new AbortController();
// The first SIGINT or SIGTERM stops the command gracefully. The listener runs only once, so sending the same signal
// again kills the process.
for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => stopping.abort());

void runCommandLine(process.argv.slice(2), process, stopping.signal, limitHeapGrowth).then(
  (code) => (process.exitCode = code),
);
