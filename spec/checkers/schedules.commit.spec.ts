import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { ROOT } from '../tools/schedules/command/bundle';
import { runSeeds } from '../tools/schedules/command/runSeeds';

/** Stores the package as it is in the working tree, without touching Git's index, and returns the id of that tree. */
function treeOfPackage(changeIndex = (index: string) => index): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'git-index-'));
  const options = { cwd: ROOT, env: { ...process.env, GIT_INDEX_FILE: path.join(folder, 'index') } };
  try {
    execFileSync('git', ['add', 'lib', 'package.json'], options);
    const input = changeIndex(readFileSync(path.join(ROOT, 'lib/index.ts'), 'utf8'));
    const blob = execFileSync('git', ['hash-object', '-w', '--stdin'], { ...options, input })
      .toString()
      .trim();
    execFileSync('git', ['update-index', '--cacheinfo', `100644,${blob},lib/index.ts`], options);
    return execFileSync('git', ['write-tree'], options).toString().trim();
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function traceOf(commit?: string): Promise<string[]> {
  const [result] = await runSeeds({
    cluster: 'embedded',
    seeds: [11],
    parallel: 1,
    keepsTraces: true,
    commit,
  });
  expect(result?.deliveries).toBeGreaterThan(0);
  return readFileSync(result?.traceFile ?? '', 'utf8').split('\n');
}

it('a seed has the same history with --commit as with the same code in the working tree, even without forEachWindow', async () => {
  const expected = await traceOf();
  const actual = await traceOf(
    treeOfPackage((index) => index.replace(/^export \{ forEachWindow \}.*$/m, '')),
  );
  expect(actual.find((line, index) => line !== expected[index])).toBeUndefined();
  expect(actual).toHaveLength(expected.length);
});
