#!/usr/bin/env node
import { setFlagsFromString } from 'node:v8';

import { runCommandLine } from './runCommandLine';

// On a machine with much memory, V8 lets the heap grow to several times its content before it collects garbage.
setFlagsFromString('--heap-growing-percent=30');

const stopping = new AbortController();
// A second signal ends the process at once.
for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => stopping.abort());

void runCommandLine(process.argv.slice(2), process, stopping.signal).then(
  (code) => (process.exitCode = code),
);
