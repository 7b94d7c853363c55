import { mkdtemp, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import type { Cell } from './cells';
import type { Client } from './clientTable';
import { loadTopic } from './loadTopic';
import { measure, runText } from './measureCell';
import { selfTimes, type CpuProfile } from './selfTimes';
import type { Surroundings } from './surroundings';

const FUNCTIONS = 30;

/**
 * Runs `client` once to warm up the broker, and again under Node's CPU profiler. Returns a text that lists the
 * functions in which the client spent the most time between its first and its last message.
 */
export async function profile(surroundings: Surroundings, cell: Cell, client: Client): Promise<string> {
  const { cluster, javaClasspath } = surroundings;
  const loaded = await loadTopic(cluster, javaClasspath, cell, cell.messages, client.hasHotKey);
  const folder = await mkdtemp(path.join(tmpdir(), 'bench-profile-'));
  const file = path.join(folder, `${client.name}.cpuprofile`);
  const run = (profileFile: string | null) => measure(surroundings, cell, client, loaded, profileFile);
  const figures = [await run(null), await run(file)];
  const lines = figures.map((run) => `${client.name}: ${runText(run)}`);
  const times = selfTimes(JSON.parse(await readFile(file, 'utf8')) as CpuProfile);
  for (const { name, share, ms } of times.slice(0, FUNCTIONS)) {
    lines.push(`${(share * 100).toFixed(1).padStart(6)}% ${ms.toFixed(0).padStart(6)} ms  ${name}`);
  }
  return [...lines, file].join('\n');
}
