import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';

import { bundle, ROOT } from '../schedules/command/bundle';
import type { LargeGroup, RequestCounts } from './largeGroup';
import type { UnevenFigures, UnevenWork } from './unevenWork';
import type { Figures, Workload } from './Workload';

/** The folder in which worker.ts is bundled. It is inside the repository, so that the bundle finds node_modules. */
const FOLDER = path.join(ROOT, 'build', 'deploys');
const SEED = 1;
/** The timeout of the child process that runs a workload. It is generous, because it only has to end endless loops. */
const LIMIT_MS = 300_000;

/**
 * Runs `workload` with a simulated clock and network, and returns the measured figures. It uses a child process,
 * because the simulation permanently replaces the timers and sockets of its process.
 */
export function measure(workload: Workload): Promise<Figures>;
export function measure(workload: UnevenWork): Promise<UnevenFigures>;
export function measure(workload: LargeGroup): Promise<RequestCounts>;
export async function measure(workload: Workload | UnevenWork | LargeGroup): Promise<unknown> {
  await mkdir(FOLDER, { recursive: true });
  const folder = await mkdtemp(path.join(FOLDER, 'program-'));
  try {
    const program = path.join(folder, 'main.js');
    await bundle(path.join(__dirname, 'worker.ts'), program, { edits: [], commit: undefined });
    const args = [program, JSON.stringify({ workload, seed: SEED })];
    const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: LIMIT_MS });
    return JSON.parse(stdout) as unknown;
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
