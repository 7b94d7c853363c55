import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { GroupAdmin } from '../../lib/admin';
import type { KraftCluster } from '../support/cluster/KraftCluster';
import { RealCluster } from '../support/cluster/RealCluster';
import { startCluster } from '../support/cluster/startCluster';
import { Producer } from '../support/produce/Producer';
import { report } from '../support/report';
import { BUSY_MS, waitFor, withDeadline } from '../support/waitFor';
import { addressesIn, FREE_PORTS, LOCAL_BROKER, LOCAL_ZOOKEEPER, withAddresses } from './support/addresses';
import { LIMIT_MS, ROOT, run } from './support/commands';
import { installedIn } from './support/installedIn';
import { NodeProcess } from './support/NodeProcess';
import { freshClone } from './support/snapshot';

const PARTITIONS = [0, 1, 2, 3];
/** npm puts the tools of this repository into the PATH of the specs. A user's shell does not have them. */
const PATH = (process.env['PATH'] ?? '')
  .split(path.delimiter)
  .filter((entry) => !entry.includes('node_modules'))
  .join(path.delimiter);
/** Jest sets NODE_ENV, which a user's shell does not have either. */
const USER_SHELL = { PATH, NODE_ENV: undefined };

jest.setTimeout(LIMIT_MS);

let folder: string;

beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'readme-'));
});

afterAll(() => rm(folder, { recursive: true, force: true }));

/** The first code block of a page that has this label, such as "sh install". */
async function blockOf(label: string, page = 'README.md'): Promise<string> {
  const text = await readFile(path.join(ROOT, page), 'utf8');
  const [, lines] = new RegExp(`^\`\`\`${label}\n(.*?)^\`\`\`$`, 'ms').exec(text) ?? [];
  if (lines === undefined) throw new Error(`${page} has no code block that begins with "${label}"`);
  return lines;
}

describe.each(['pack', 'run tarball'])('npm %s in a fresh clone, without npm ci,', (args) => {
  it.each([undefined, 'production'])(
    'says what to do, and packs nothing (NODE_ENV: %s)',
    async (NODE_ENV) => {
      const clone = await freshClone(await mkdtemp(path.join(folder, 'pack-')));
      await expect(run('npm', args.split(' '), clone, { ...USER_SHELL, NODE_ENV })).rejects.toThrow(
        'Run "npm ci',
      );
      expect((await readdir(clone)).filter((name) => name.endsWith('.tgz'))).toEqual([]);
    },
  );
});

describe("the README's lines, typed in a fresh clone,", () => {
  let clone: string;
  /** The folder in which the installation leaves the user. */
  let project: string;
  let typed: string;

  beforeAll(async () => {
    typed = (await blockOf('sh demo')) + (await blockOf('sh install'));
    clone = await freshClone(folder);
    // Without -e, a failure would go unnoticed. With it, one before "&&" still would, so each command gets its own line.
    const lines = `${typed.replaceAll(' && ', '\n')}pwd`;
    const output = await run('sh', ['-ec', lines], clone, USER_SHELL);
    project = output.trim().split('\n').at(-1) ?? '';
  });

  it('run npm ci once, and install at most 45 packages and no install script', async () => {
    expect(typed.match(/npm ci/g)).toHaveLength(1);
    const { releases, withScripts } = await installedIn(project);
    report(`The README's installation: ${releases.length} packages`);
    expect(releases).toContain('kafka-node@5.0.0');
    expect(releases.length).toBeLessThanOrEqual(45);
    expect(withScripts).toEqual([]);
  });

  it('let the quick start read from the embedded cluster', async () => {
    const command = `exec ${(await blockOf('sh cluster')).trim()} -- ${FREE_PORTS.join(' ')}`;
    const npm = spawn('sh', ['-c', command], { cwd: clone, env: { ...process.env, ...USER_SHELL } });
    // This event comes only when the cluster has ended too, because it writes to the same pipes.
    const closed = once(npm, 'close');
    let output = '';
    for (const stream of [npm.stdout, npm.stderr]) stream.on('data', (data) => (output += String(data)));
    try {
      await waitFor(() => output.includes('Ctrl-C'), { description: 'the cluster', details: () => output });
      await writeFile(
        path.join(project, 'consume.mjs'),
        withAddresses(await blockOf('js'), addressesIn(output)),
      );
      await using node = new NodeProcess(['consume.mjs'], project);
      await node.untilPrinted('0 {"id":"order-0"}');
      node.child.kill('SIGINT');
      expect(await node.exitCode()).toBe(0);
    } finally {
      npm.kill('SIGTERM');
      await withDeadline(closed, BUSY_MS, 'the end of the cluster');
    }
  });

  /** Writes a message to each partition, runs the command until it has printed them all, and presses Ctrl-C. */
  async function expectToRead(
    cluster: RealCluster | KraftCluster,
    command: string,
    cwd: string,
  ): Promise<void> {
    await cluster.createTopic('orders', { partitions: PARTITIONS.length });
    const producer = new Producer({
      brokers: cluster.brokers,
      magic: cluster instanceof RealCluster ? 0 : 2,
    });
    try {
      for (const partition of PARTITIONS)
        await producer.send('orders', partition, [{ value: `m${partition}` }]);
    } finally {
      producer.close();
    }

    const env = { ...process.env, ...USER_SHELL };
    const example = spawn('sh', ['-c', `exec ${command}`], { cwd, env });
    const closed = once(example, 'close');
    let [stdout, stderr] = ['', ''];
    example.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
    example.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
    try {
      await waitFor(() => stdout.split('\n').length > PARTITIONS.length, {
        description: 'all messages',
        timeoutMs: 120_000,
        details: () => stdout + stderr,
      });
      example.kill('SIGINT');
      await withDeadline(closed, BUSY_MS, 'the end of the example');
    } finally {
      example.kill('SIGKILL');
    }

    // Only the number of the thread is known in advance, not the consumer id before it.
    const printed = stdout
      .trim()
      .split('\n')
      .map((line) => line.replace(/^\w+-example_\S+-(?=\d )/, 'thread '));
    expect(printed.sort()).toEqual([
      'thread 0  orders/0  offset 0  key null  value "m0"',
      'thread 0  orders/1  offset 0  key null  value "m1"',
      'thread 1  orders/2  offset 0  key null  value "m2"',
      'thread 1  orders/3  offset 0  key null  value "m3"',
    ]);
    expect(stderr).toMatch(/committed and left the group\n$/);
    expect(example.exitCode).toBe(0);
  }

  /** The README's command with the address of a test cluster, so that it never connects to the one in the README. */
  async function commandFor(block: string, placeholder: string, address: string): Promise<string> {
    const command = await blockOf(`sh ${block}`);
    expect(command).toContain(placeholder);
    return command.replace(placeholder, address);
  }

  /** Installs the example into the project, as the guide says. */
  async function projectWithExample(): Promise<string> {
    await run(
      'sh',
      ['-ec', await blockOf('sh examples', 'docs/guide/first-messages.md')],
      project,
      USER_SHELL,
    );
    return project;
  }

  describe.each([
    ['in the clone', () => Promise.resolve(clone)],
    ["in the project, after the guide's steps", projectWithExample],
  ])('%s,', (_, prepare) => {
    let cwd: string;

    beforeAll(async () => {
      cwd = await prepare();
    });

    it('end with the example reading from a real Kafka 0.8.2.2', async () => {
      await using cluster = await startCluster({ on: 'real', kafka: '0.8.2.2' });
      await expectToRead(
        cluster,
        await commandFor('zookeeper', LOCAL_ZOOKEEPER, cluster.zookeeperConnect),
        cwd,
      );
      await using zookeeper = await cluster.zookeeper();
      for (const partition of PARTITIONS) {
        const node = await zookeeper.get(`/consumers/zk-example/offsets/orders/${partition}`);
        expect(node?.data?.toString()).toBe('1');
      }
    });

    it('end with the example reading from a real Kafka 4.4.0', async () => {
      await using cluster = await startCluster({ on: 'real', kraft: true, kafka: '4.4.0' });
      const servers = cluster.brokers.map(({ host, port }) => `${host}:${port}`).join(',');
      await expectToRead(cluster, await commandFor('kafka4', LOCAL_BROKER, servers), cwd);
      const admin = new GroupAdmin({ 'bootstrap.servers': servers }, { timeoutMs: BUSY_MS });
      expect((await admin.describeGroup('kafka4-example')).lag).toBe(0);
    });
  });
});
