import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readlink, rename, rm, symlink, unlink } from 'node:fs/promises';
import path from 'node:path';

import { waitFor } from '../waitFor';
import { isRunning } from './isRunning';

/**
 * How long to wait for another process's build. The slowest build is a Maven run that has to download every jar over a
 * slow network.
 */
const BUILD_LIMIT_MS = 600_000;

/**
 * Creates the folder `target` by calling `build`, unless this or another process has already created it. `build` fills
 * a temporary folder that is then renamed, so `target` is never incomplete. Targets in the same parent folder are built
 * one at a time, because concurrent builds could damage Maven's local repository.
 */
export async function buildOnce(target: string, build: (folder: string) => Promise<void>): Promise<string> {
  if (existsSync(target)) return target;
  const parent = path.dirname(target);
  await mkdir(parent, { recursive: true });
  const lock = path.join(parent, '.lock');
  await takeLock(lock);
  try {
    if (!existsSync(target)) await buildAndRename(target, build);
  } finally {
    await unlink(lock);
  }
  return target;
}

async function buildAndRename(target: string, build: (folder: string) => Promise<void>): Promise<void> {
  await removeLeftovers(target);
  const folder = await mkdtemp(`${target}.`);
  try {
    await build(folder);
    await rename(folder, target);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/**
 * Removes the temporary build folders that killed processes have left behind. The caller holds the lock, so no other
 * build is using them.
 */
async function removeLeftovers(target: string): Promise<void> {
  const parent = path.dirname(target);
  for (const name of await readdir(parent)) {
    if (name.startsWith(`${path.basename(target)}.`)) {
      await rm(path.join(parent, name), { recursive: true, force: true });
    }
  }
}

/**
 * Waits for the lock and takes it. The lock is a symbolic link whose target is the owner's process id, so one atomic
 * call both creates the lock and records the owner.
 *
 * A waiting process removes the lock if its owner has died. That removal is not atomic: if two processes attempt it at
 * the same moment, one may remove the other's new lock, and both then run their builds.
 */
async function takeLock(lock: string): Promise<void> {
  await waitFor(() => tryLock(lock), {
    timeoutMs: BUILD_LIMIT_MS,
    intervalMs: 50,
    description: `the lock ${lock}, held by another build`,
  });
}

async function tryLock(lock: string): Promise<boolean> {
  try {
    await symlink(String(process.pid), lock);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    const holder = Number(await readlink(lock).catch(() => ''));
    if (holder > 0 && !isRunning(holder)) await unlink(lock).catch(() => undefined);
    return false;
  }
}
