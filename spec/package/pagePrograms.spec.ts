import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { transformSync } from 'esbuild';

import type { EmbeddedCluster } from '../../lib/testing';
import { startCluster } from '../support/cluster/startCluster';
import { waitFor } from '../support/waitFor';
import { withAddresses } from './support/addresses';
import { ROOT, run } from './support/commands';
import { LIKE_PM2, NodeProcess } from './support/NodeProcess';
import { unpackInto } from './support/tarball';

/** The guide says that its programs work in both kinds of groups. */
const GUIDE = ['first-messages', 'committing', 'production'].map((name) => `docs/guide/${name}.md`);
const PAGES = [
  'README.md',
  ...GUIDE,
  'docs/guide/moving-from-kafka-node.md',
  'docs/guide/moving-from-kafkajs.md',
  'docs/reference/decoding.md',
];
const ZOOKEEPER_ADDRESS = 'zk1:2181,zk2:2181/kafka';
const BROKER_ADDRESS = 'kafka1:9092,kafka2:9092';
/** The message of each topic. Each program prints it, or appends it to this file. */
const MESSAGE = '{"order":4711}';
const WRITTEN_FILE = 'orders.txt';

interface Program {
  readonly page: string;
  readonly group: string;
  readonly topic: string;
  readonly code: string;
}

/** The page's JavaScript blocks. All have the two addresses above, which `save` replaces. */
async function blocksOf(page: string): Promise<string[]> {
  const text = await readFile(path.join(ROOT, page), 'utf8');
  const addresses = { zookeeperConnect: ZOOKEEPER_ADDRESS, bootstrapServers: BROKER_ADDRESS };
  return Array.from(text.matchAll(/^```js\n(.*?)^```$/gms), ([, code = '']) =>
    withAddresses(code, addresses),
  );
}

/** The programs that load the package and connect; the other blocks of a page are parts of one. */
async function programsOf(page: string): Promise<Program[]> {
  return (await blocksOf(page)).flatMap((code) => {
    const group = /'group\.id': '(.+?)'/.exec(code)?.[1];
    const topic = /createMessageStreams\(\{ (\w+):/.exec(code)?.[1];
    const connects = code.includes(ZOOKEEPER_ADDRESS) || code.includes(BROKER_ADDRESS);
    const isWhole = code.includes("'zookeeper-consumer-connector'") && connects;
    return isWhole && group !== undefined && topic !== undefined ? [{ page, group, topic, code }] : [];
  });
}

/** The same program for a coordinator group, with the settings that the README names for this. */
async function forCoordinator(program: Program): Promise<Program> {
  const settings = (await blocksOf('README.md')).find((code) => code.startsWith("  'group.membership'"));
  const code = program.code.replace(/^ *'zookeeper\.connect': .*\n/m, settings ?? '');
  return { ...program, code };
}

function forZookeeper(program: Program): Program {
  const settings = /'group\.membership': .*\n *'bootstrap\.servers': .*(\n *'session\.timeout\.ms': .*)?/;
  return { ...program, code: program.code.replace(settings, `'zookeeper.connect': '${ZOOKEEPER_ADDRESS}',`) };
}

describe('the programs on the pages', () => {
  let folder: string;
  let cluster: EmbeddedCluster;

  beforeAll(async () => {
    folder = await mkdtemp(path.join(tmpdir(), 'programs-'));
    await unpackInto(folder, ['@nestjs']);
    cluster = await startCluster({ kafka: '1.1', topics: { orders: 1, images: 1 } });
    cluster.produce('orders', [MESSAGE]);
    cluster.produce('images', [MESSAGE]);
  });

  afterAll(async () => {
    await cluster.stop();
    await rm(folder, { recursive: true, force: true });
  });

  /** Saves a program in a new folder, with the addresses of the cluster. */
  async function save({
    group,
    code,
  }: Pick<Program, 'group' | 'code'>): Promise<{ home: string; file: string }> {
    const home = await mkdtemp(path.join(folder, group));
    const file = path.join(home, code.includes('require(') ? 'program.cjs' : 'program.mjs');
    const connected = code
      .replace(ZOOKEEPER_ADDRESS, cluster.zookeeperConnect)
      .replace(BROKER_ADDRESS, cluster.bootstrapServers);
    await writeFile(file, connected);
    return { home, file };
  }

  /** Runs a program until it has the message, stops it as a service manager does, and resolves with its exit code. */
  async function runUntilRead(
    program: Pick<Program, 'group' | 'code'>,
    otherFiles: Readonly<Record<string, string>> = {},
    expected = /4711/,
  ): Promise<number | null> {
    const { home, file } = await save(program);
    for (const [name, text] of Object.entries(otherFiles)) await writeFile(path.join(home, name), text);
    await using node = new NodeProcess([file], home);
    const hasMessage = async (): Promise<boolean> =>
      expected.test(node.output) || (await readFile(path.join(home, WRITTEN_FILE), 'utf8')).includes('4711');
    await waitFor(hasMessage, {
      description: `the message in what ${file} writes`,
      details: () => node.output,
    });
    // A program that reads to the end exits by itself. A signal during its exit would kill it.
    if (!program.code.includes("until: 'end'")) node.child.kill('SIGTERM');
    return await node.exitCode();
  }

  it('read a topic, and commit and leave the group at SIGTERM or at its end', async () => {
    const programs = (await Promise.all(PAGES.map(programsOf))).flat();
    expect([...new Set(programs.map(({ page }) => page))]).toEqual(PAGES);
    const converted = programs.map((one) => (GUIDE.includes(one.page) ? forZookeeper(one) : one));
    for (const program of converted.filter(({ code }) => code.includes(ZOOKEEPER_ADDRESS))) {
      const { page, group, topic } = program;
      const exitCode = await runUntilRead(program);
      const members = [...cluster.znodes(`/consumers/${group}/ids`).keys()].slice(1);
      const offset = `/consumers/${group}/offsets/${topic}/0`;
      const stored = cluster.znodes(offset).get(offset);
      const result = { page, group, exitCode, members, stored };
      expect(result).toEqual({ page, group, exitCode: 0, members: [], stored: '1' });
    }
  });

  it('do the same in a coordinator group with the settings from the README', async () => {
    const programs = (await Promise.all(PAGES.map(programsOf))).flat();
    for (const program of await Promise.all(programs.map(forCoordinator))) {
      expect(program.code).toContain("'group.membership': 'coordinator'");
      const { page, group, topic } = program;
      const exitCode = await runUntilRead(program);
      const { members } = cluster.describeGroup(group);
      const stored = cluster.committedOffsets(group).get(topic)?.get(0)?.offset;
      const result = { page, group, exitCode, members, stored };
      expect(result).toEqual({ page, group, exitCode: 0, members: [], stored: 1 });
    }
  });

  it('read from the cluster that the last program in the guide to testing starts', async () => {
    const file = 'server.mjs';
    const server = (await blocksOf('docs/guide/testing.md')).at(-1) ?? '';
    await writeFile(path.join(folder, file), server);
    await using node = new NodeProcess([file], folder);
    await node.untilPrinted('bootstrap.servers:');

    const [, address = ''] = /^zookeeper\.connect: (.+)$/m.exec(node.output) ?? [];
    const [quickStart = ''] = await blocksOf('README.md');
    const code = quickStart.replace(ZOOKEEPER_ADDRESS, address);
    expect(await runUntilRead({ group: 'my-group', code }, {}, /^0 a$/m)).toBe(0);
  });

  describe('under a supervisor that only logs unhandled rejections', () => {
    const FAILING_WORK = "console.log = () => { throw new Error('the work has failed'); };";

    async function expectCleanFailure(original: Pick<Program, 'group' | 'topic' | 'code'>): Promise<void> {
      const group = `failing-${original.group}`;
      const code = original.code
        .replace(/(?<=group\.id['"]: ['"])/, 'failing-')
        .replace('sleep(5_000)', 'sleep(0)');
      const { home, file } = await save({ group, code: `${FAILING_WORK}\n${code}` });
      await mkdir(path.join(home, WRITTEN_FILE)); // so that appending fails, too
      await using node = new NodeProcess([...LIKE_PM2, file], home);
      expect(await node.exitCode()).toBe(1);
      expect(node.output).toMatch(/the work has failed|EISDIR/);
      expect(cluster.describeGroup(group).members).toEqual([]);
      expect(cluster.committedOffsets(group).get(original.topic)?.get(0)?.offset ?? 0).toBe(0);
    }

    async function startProduction(change: (code: string) => string): Promise<NodeProcess> {
      const [code = ''] = await blocksOf('docs/guide/production.md');
      const group = 'supervised';
      const { home, file } = await save({ group, code: change(code.replace('thumbnails', group)) });
      return new NodeProcess([...LIKE_PM2, file], home);
    }

    it.each(PAGES)('log a failure, leave the group and exit with 1: %s', async (page) => {
      expect.hasAssertions();
      for (const program of await programsOf(page)) await expectCleanFailure(await forCoordinator(program));
    });

    it('do the same in the provider for NestJS', async () => {
      const page = await readFile(path.join(ROOT, 'docs/guide/moving-from-kafkajs.md'), 'utf8');
      const [, provider = ''] = /^```ts\n(.*?)^```$/ms.exec(page) ?? [];
      expect(provider).toContain('retries: 5');
      const source = `${provider.replace('retries: 5', 'retries: 0')}
        const save = console.log;
        const application = { module: class {}, providers: [OrdersConsumer] };
        require('@nestjs/core').NestFactory.createApplicationContext(application);`;
      const tsconfigRaw = { compilerOptions: { experimentalDecorators: true } };
      const { code } = transformSync(source, { loader: 'ts', format: 'cjs', tsconfigRaw });
      await expectCleanFailure({ group: 'invoices-server', topic: 'orders', code });
    });

    it('exit with 1 if a setting of the production program is invalid', async () => {
      await using node = await startProduction((code) => code.replace("ms': 5_000", "ms': 'soon'"));
      expect(await node.exitCode()).toBe(1);
      expect(node.output).toContain('CONFIG_INVALID');
    });

    it('exit at SIGTERM if the work of the production program hangs', async () => {
      await using node = await startProduction((code) =>
        code
          .replace("'group.id'", "'rebalance.drain.timeout.ms': 100, 'group.id'")
          .replace('await sleep(5_000)', "console.log('hanging'); await sleep(1e9)"),
      );
      await node.untilPrinted('hanging');
      node.child.kill('SIGTERM');
      expect(await node.exitCode()).toBe(0);
      expect(cluster.describeGroup('supervised')).toMatchObject({ state: 'Empty', members: [] });
    });
  });

  describe('at SIGTERM in the middle of a backlog', () => {
    const COUNT = 500;
    const SLOW = 'await new Promise((go) => setTimeout(go, 50));';

    beforeAll(() => {
      cluster.createTopic('backlog', { partitions: 1 });
      const messages = Array.from({ length: COUNT }, (_, n) => ({ key: `k${n}`, value: `message ${n}` }));
      cluster.produce('backlog', messages);
    });

    async function interrupt(
      group: string,
      code: string,
    ): Promise<{ exitCode: number | null; output: string }> {
      const { home, file } = await save({
        group,
        code: code.replace(/\b(orders|images|prices)\b/g, 'backlog'),
      });
      await using node = new NodeProcess([file], home);
      await node.untilPrinted('message 2');
      node.child.kill('SIGTERM');
      const exitCode = await node.exitCode();
      expect(node.output).not.toContain(`message ${COUNT - 1}`);
      return { exitCode, output: node.output };
    }

    it('exit with 1 if they are a job', async () => {
      const job = (await programsOf('docs/guide/committing.md')).find(({ code }) =>
        code.includes("until: 'end'"),
      );
      const code = job?.code.replace('console.log(value);', `{ console.log(value); ${SLOW} }`) ?? '';
      expect((await interrupt('job', code)).exitCode).toBe(1);
    });

    it('exit with 0 if they are a service', async () => {
      const [service = ''] = await blocksOf('docs/guide/production.md');
      const code = service.replace('thumbnails', 'service').replace('await sleep(5_000);', SLOW);
      expect((await interrupt('service', code)).exitCode).toBe(0);
    });

    it('exit with 0 if they fill the cache of the recipe, which is then not ready', async () => {
      const recipe =
        (await blocksOf('docs/guide/recipes.md')).find((code) => code.includes('onReady(cache)')) ?? '';
      const code = `import { ZookeeperConsumerConnector, decoders } from 'zookeeper-consumer-connector';
        const settings = { 'bootstrap.servers': '${BROKER_ADDRESS}' };
        const onReady = () => console.log('ready');
        process.on('SIGTERM', () => connector.shutdown());
        ${recipe.replaceAll('forEach(apply', `forEach(async (one) => { console.log(one.value); ${SLOW} apply(one); }`)}`;
      const { exitCode, output } = await interrupt('cache', code);
      expect([exitCode, output.includes('ready')]).toEqual([0, false]);
    });
  });

  it('run the work in threads, if they are from the page on worker threads', async () => {
    const blocks = await blocksOf('docs/reference/threads.md');
    const at = blocks.findIndex((code) => code.includes('forEachInThread('));
    const [loop = '', work = ''] = blocks.slice(at);
    const start = `import { ZookeeperConsumerConnector } from 'zookeeper-consumer-connector';
      const settings = { 'zookeeper.connect': '${ZOOKEEPER_ADDRESS}', 'auto.offset.reset': 'smallest' };
      const connector = new ZookeeperConsumerConnector({ ...settings, 'group.id': 'threads' });
      process.on('SIGTERM', () => connector.shutdown());`;
    const program = { group: 'threads', code: `${start}\n${loop}` };
    expect(await runUntilRead(program, { 'work.mjs': work }, /^0@0 shrinks to \d+ bytes$/m)).toBe(0);
    expect(cluster.znodes('/consumers').get('/consumers/threads/offsets/images/0')).toBe('1');
  });

  it("pass as tests in Node's runner, if they are from the guide to testing", async () => {
    const file = path.join(folder, 'orders.test.mjs');
    const tests = (await blocksOf('docs/guide/testing.md')).filter((code) => /^test\(/m.test(code));
    await writeFile(file, tests.join('\n'));
    expect(await run(process.execPath, ['--test', '--test-reporter=tap', file], folder)).toContain(
      '# pass 3',
    );
  });
});
