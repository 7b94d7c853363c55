import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { build } from 'esbuild';

import { startCluster } from '../support/cluster/startCluster';
import { range } from '../support/members/readOn';
import { waitFor } from '../support/waitFor';
import { ROOT } from './support/commands';
import { installNodes, nodeIn, NODES } from './support/nodes';
import { unpackInto } from './support/tarball';
import { runThreadProgram, threadProgram } from './support/threadProgram';

const PACKAGE = 'zookeeper-consumer-connector';
const PRINT = 'export default ({ value }) => console.log(`got ${value}`);';
const PRINT_VERB = 'export default ({ value }) => console.log(`${verb} ${value}`);';
const BOTH_READ = { lines: ['got a', 'got b'], committed: 2 };

/** Node cannot run this by itself, because of the enum and the import without an extension. */
const TYPESCRIPT = {
  'verb.ts': "export enum Verb { Got = 'got' }",
  'work.ts': `import type { Message } from '${PACKAGE}';
    import { Verb } from './verb';
    export default ({ value }: Message): void => console.log(Verb.Got, String(value));`,
};

let folder: string;

beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'threads-'));
  await unpackInto(folder);
  await symlink(path.join(ROOT, 'node_modules', 'tsx'), path.join(folder, 'node_modules', 'tsx'));
  await installNodes(folder);
});

afterAll(() => rm(folder, { recursive: true, force: true }));

/** A new folder with these files, which finds the package and tsx. */
async function projectWith(files: Readonly<Record<string, string>>): Promise<string> {
  const project = await mkdtemp(path.join(folder, 'project-'));
  for (const [name, text] of Object.entries(files)) await writeFile(path.join(project, name), text);
  return project;
}

describe.each(NODES)('forEachInThread on Node %s', (version) => {
  const node = (): string => nodeIn(folder, version);

  it('works in a program on the command line', async () => {
    const project = await projectWith({ 'work.mjs': PRINT });
    const args = ['--input-type=module', '-e', threadProgram('esm', 'work.mjs')];
    expect(await runThreadProgram(node(), args, project)).toEqual(BOTH_READ);
  });

  it('runs the --import preloads in the thread, also one that listens to its port', async () => {
    const project = await projectWith({
      'main.mjs': threadProgram('esm', 'work.mjs'),
      'setup.mjs': `import { parentPort } from 'node:worker_threads';
        parentPort?.on('message', () => {});
        globalThis.verb = await new Promise((resolve) => setTimeout(resolve, 50, 'got'));`,
      'work.mjs': PRINT_VERB,
    });
    const args = ['--import', './setup.mjs', 'main.mjs'];
    expect(await runThreadProgram(node(), args, project)).toEqual(BOTH_READ);
  });

  it('replaces a thread that exhausts its heap, and fails only that message', async () => {
    const project = await projectWith({
      'main.mjs': threadProgram('esm', 'work.mjs'),
      // Without the await, Node 24 may never stop the loop.
      'work.mjs': `export default async ({ value }) => {
        for (let list = null; String(value) === 'huge'; ) list = await { list, numbers: Array(1000).fill(0) };
      };`,
    });
    // Node aborts the process if a thread exceeds its limit by 16 MiB at once. Node 24's young generation is large
    // enough for that by default (docs/reference/threads.md warns of the abort).
    const args = ['--max-old-space-size=64', '--max-semi-space-size=4', 'main.mjs'];
    expect(await runThreadProgram(node(), args, project, ['a', 'huge', 'b'])).toEqual({
      lines: ['1 has failed: ERR_WORKER_OUT_OF_MEMORY'],
      committed: 3,
    });
  });

  it('prints all output of the work before the process exits, although the work has left a timer', async () => {
    const project = await projectWith({
      'main.mjs': threadProgram('esm', 'work.mjs'),
      'work.mjs': `setInterval(() => undefined, 1000); ${PRINT}`,
    });
    const values = range(0, 20_000).map(String);
    const { lines } = await runThreadProgram(node(), ['main.mjs'], project, values);
    expect(lines).toEqual(values.map((value) => `got ${value}`));
  });
});

// tsx installs itself with module.register, which Node 20.0 lacks.
describe.each(NODES.filter((version) => version !== '20.0.0'))('under tsx on Node %s', (version) => {
  describe.each([
    ['node --import tsx', ['--import', 'tsx']],
    ['the tsx command', [path.join(ROOT, 'node_modules', '.bin', 'tsx')]],
  ])('with %s', (_, args) => {
    it('a preload may be TypeScript', async () => {
      const project = await projectWith({
        ...TYPESCRIPT,
        'main.mjs': threadProgram('esm', 'work.mjs'),
        'setup.ts': "import { Verb } from './verb'; Object.assign(globalThis, { verb: Verb.Got });",
        'work.mjs': PRINT_VERB,
      });
      const all = [...args, '--import', './setup.ts', '--max-old-space-size=500', 'main.mjs'];
      expect(await runThreadProgram(nodeIn(folder, version), all, project)).toEqual(BOTH_READ);
    });

    it.each([
      { type: 'commonjs', format: 'cjs', start: '' },
      { type: 'module', format: 'esm', start: 'await Promise.resolve();' },
    ] as const)('the work may be TypeScript in a project of type $type', async ({ type, format, start }) => {
      const project = await projectWith({
        ...TYPESCRIPT,
        'work.ts': start + TYPESCRIPT['work.ts'],
        'package.json': JSON.stringify({ type }),
        'main.ts': threadProgram(format, 'work.ts'),
      });
      expect(await runThreadProgram(nodeIn(folder, version), [...args, 'main.ts'], project)).toEqual(
        BOTH_READ,
      );
    });
  });

  it('the work may be TypeScript with --require tsx/cjs', async () => {
    const project = await projectWith({ ...TYPESCRIPT, 'main.ts': threadProgram('cjs', 'work.ts') });
    const args = ['--require', 'tsx/cjs', 'main.ts'];
    expect(await runThreadProgram(nodeIn(folder, version), args, project)).toEqual(BOTH_READ);
  });

  it('the installed ConsumerGroupExample runs with --worker-threads', async () => {
    await using cluster = await startCluster({ topics: { t: 1 } });
    cluster.produce('t', ['hello']);
    const file = `node_modules/${PACKAGE}/examples/ConsumerGroupExample.ts`;
    const options = [cluster.zookeeperConnect, 'g', 't', '1', '--worker-threads'];
    const child = spawn(nodeIn(folder, version), ['--import', 'tsx', file, ...options], { cwd: folder });
    const exited = once(child, 'close');
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (output += String(data)));
    try {
      await waitFor(() => output.includes('value "hello"'), {
        description: 'the message',
        details: () => output,
      });
    } finally {
      child.kill();
    }
    expect(await exited).toEqual([0, null]);
    expect(cluster.znodes('/consumers').get('/consumers/g/offsets/t/0')).toBe('1');
  });
});

describe.each([
  { format: 'cjs', js: '' },
  {
    format: 'esm',
    js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);",
  },
] as const)('forEachInThread in a bundle of the format $format', ({ format, js }) => {
  async function runBundle(external: string[]): ReturnType<typeof runThreadProgram> {
    const extension = format === 'esm' ? '.mjs' : '.cjs';
    const project = await projectWith({
      ...TYPESCRIPT,
      'main.js': threadProgram(format, `out/work${extension}`),
    });
    await build({
      absWorkingDir: project,
      entryPoints: ['main.js', 'work.ts'],
      outdir: 'out',
      outExtension: { '.js': extension },
      format,
      banner: { js },
      external,
      bundle: true,
      platform: 'node',
      logLevel: 'error',
    });
    return runThreadProgram(process.execPath, [`out/main${extension}`], project);
  }

  it('works if the package is external, and the work a second entry point', async () => {
    expect(await runBundle([PACKAGE])).toEqual(BOTH_READ);
  });

  it('says what to change if the package is inside', async () => {
    const { lines } = await runBundle([]);
    expect(lines).toEqual([expect.stringMatching(/^CONFIG_INVALID: .*is bundled\. Keep it external/)]);
  });
});
