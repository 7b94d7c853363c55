import path from 'node:path';

import type { Cell } from '../cells';
import type { Side } from '../paired/results';
import { lastLineOf } from '../runClient';
import { bootstrapServersOf, type Surroundings } from '../surroundings';
import type { ConsumeJob, Runner } from './plan';
import { PrintedOutput } from './PrintedOutput';

/**
 * Node would give a child a socket instead of a pipe, so bash makes the pipe. With `exec`, the exit code and a kill
 * still concern the command itself.
 */
const INTO_PIPE = 'exec "$@" > >(wc -lc)';

/** With the default of 500 ms, kcat would wait that long before it notices the end of a partition. */
export const KCAT_SETTING = 'fetch.wait.max.ms=10';

/** Returns a function that runs the job once, checks its output, and returns the time of the whole process. */
export function consumeTimer(
  { cluster }: Surroundings,
  job: ConsumeJob,
  cell: Cell,
  topic: string,
  builds: Readonly<Record<Side, string>>,
): (runner: Runner) => Promise<number> {
  const args = ['-b', bootstrapServersOf(cluster), '-t', topic, ...job.args(cell.messages)];
  const output = new PrintedOutput(cell);
  // kcat's JSON has one more field than ours.
  const kcatExtraBytes = args.includes('-J') ? `"broker":${String(cluster.brokers[0]?.id)},`.length : 0;
  return async (runner) => {
    const command =
      runner === 'peer'
        ? ['kcat', '-C', '-q', '-o', 'beginning', '-X', KCAT_SETTING]
        : [process.execPath, path.join(builds[runner], 'lib/cli/main.js'), 'consume', '--from-beginning'];
    const startedMs = performance.now();
    const counts = await lastLineOf(['bash', ['-c', INTO_PIPE, 'bash', ...command, ...args]]);
    const ms = performance.now() - startedMs;
    output.check(counts, runner === 'peer' ? kcatExtraBytes : 0);
    return ms;
  };
}
