import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { ROOT, run } from '../../../package/support/commands';
import { installNodes, nodeIn, NODES } from '../../../package/support/nodes';

/** The first one with zstd, and the newest. CI itself runs on a Node that has none. */
const VERSIONS = ['22.15.0', ...NODES.slice(-1)];
const SPECS = ['gzip', 'zstdStream', 'corruptions.ci'].map((name) => path.join(__dirname, `${name}.spec.ts`));

describe('the specs of the codecs that use node:zlib', () => {
  let folder: string;

  beforeAll(async () => {
    folder = await mkdtemp(path.join(tmpdir(), 'nodes-'));
    await installNodes(folder, VERSIONS);
  });

  afterAll(() => rm(folder, { recursive: true, force: true }));

  it.each(VERSIONS)('pass on Node %s', async (version) => {
    const args = [
      require.resolve('jest/bin/jest'),
      '--runInBand',
      '--json',
      '-t',
      '^(damaged sets of )?(gzip|zstd)',
      ...SPECS,
    ];
    const results: unknown = JSON.parse(await run(nodeIn(folder, version), args, ROOT));

    expect(results).toMatchObject({ numPassedTestSuites: SPECS.length });
  });
});
