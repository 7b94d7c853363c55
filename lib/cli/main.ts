#!/usr/bin/env node
import { runCommandLine } from './runCommandLine';

const stopping = new AbortController();
// A second signal ends the process at once.
for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => stopping.abort());

void runCommandLine(process.argv.slice(2), process, stopping.signal).then(
  (code) => (process.exitCode = code),
);
