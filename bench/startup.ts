/** Measures how long `require` of the package takes in a new process, compared with the previous release. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { CLIENTS_FOLDER } from './build';
import type { ClientReport } from './clients/job';
import { nodeCommand } from './commands';
import { medianOf } from './figures';
import type { BenchOptions } from './options';
import { alternateTimes } from './paired/alternate';
import { buildCommit } from './paired/buildCommit';
import { timeCheckOf } from './paired/checks';
import type { Sides } from './paired/results';
import type { Report } from './results';

/** The default number of rounds. It is high because load times vary a lot, and each measurement is cheap. */
const ROUNDS = 60;

interface StartupFigures {
  readonly against: string;
  readonly ms: Sides<number>;
}

export async function measureStartup({ against, rounds }: BenchOptions): Promise<StartupFigures> {
  const { commit, folder } = await buildCommit(against);
  const folders = { before: folder, now: CLIENTS_FOLDER };
  const ms = await alternateTimes(rounds ?? ROUNDS, async (side) => {
    const command = nodeCommand('require', { profileFile: null }, process.execPath, folders[side]);
    const { stdout } = await promisify(execFile)(...command, { timeout: 60_000 });
    return (JSON.parse(stdout) as ClientReport).tookMs;
  });
  return { against: commit, ms };
}

export function startupReport({ against, ms }: StartupFigures): Report {
  return {
    summary: [
      `Loading the package takes ${medianOf(ms.now).toFixed(0)} ms, and ${medianOf(ms.before).toFixed(0)} ms at commit ${against}.`,
    ],
    details: ["The figures are the median times of `require` in a new process, without Node's own start."],
    checks: [timeCheckOf('Loading the package', ms)],
  };
}
