// Causes the first fault of each section of docs/troubleshooting.md, finds it with the page's code, and applies the fix.
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { Readable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { format } from 'node:util';

import { decoders, ZookeeperConsumerConnector, type ConnectorConfig } from '../../../lib';
import type { EmbeddedClusterOptions } from '../../../lib/testing';
import { blockEventLoop } from '../../support/blockEventLoop';
import { startCluster, type Started } from '../../support/cluster/startCluster';
import { collectGarbage } from '../../support/collectGarbage';
import type { GroupKind } from '../../support/group/Member';
import { NO_AUTO_COMMIT, TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { blocksOf, run } from '../../support/pageCode';
import { columnsOf, containing, zkconsumer } from '../../support/zkconsumer';
import { strategies } from '../support/coordinatorOptions';

const ROOT = path.join(__dirname, '../../..');
const PAGE = 'troubleshooting.md';
const TEXT = readFileSync(path.join(ROOT, 'docs', PAGE), 'utf8');
const MIB = 1024 * 1024;

type Group = TestGroup<Started>;
type Result = Awaited<ReturnType<typeof zkconsumer>>;

/** Starts a cluster with the page's names. Disposing of the group stops the cluster too. */
async function billing(membership: GroupKind, orders = 1, options?: EmbeddedClusterOptions): Promise<Group> {
  const kafka = membership === 'zookeeper' ? '3.9' : '4';
  const cluster = await startCluster({ kafka, chroot: '/kafka', ...options });
  const properties = { 'heartbeat.interval.ms': membership === 'coordinator' ? 100 : undefined };
  const group = await TestGroup.on(cluster, { name: 'billing', membership, topics: { orders }, properties });
  return group.defer(() => cluster.stop());
}

const withoutChroot = (group: Group): string => group.zookeeperConnect.replace('/kafka', '');

/** The commands below a heading, without `npx zkconsumer`. */
function commandsOf(heading: string, page = PAGE): string[] {
  const lines = blocksOf(page, heading, 'sh').join('').trim().split('\n');
  return lines.map((line) => line.replace('npx zkconsumer ', ''));
}

/** Runs a command on the group's cluster. A coordinator group has no ZooKeeper, so it leaves out that option. */
function execute(group: Group, command = '', input = ''): Promise<Result> {
  const line = group.membership === 'zookeeper' ? command : command.replace(/ --zookeeper \S+/, '');
  const addresses = new Map([
    ['kafka1:9092', group.bootstrapServers],
    ['zk1:2181/kafka', group.zookeeperConnect],
    ['zk1:2181', withoutChroot(group)],
  ]);
  const words = Array.from(line.matchAll(/'([^']*)'|\S+/g), ([word, quoted]) => quoted ?? word);
  const args = words.map((word, at) => {
    if (!['-b', '--zookeeper'].includes(words[at - 1] ?? '')) return word;
    const address = addresses.get(word);
    if (address === undefined) throw new Error(`${word} is not one of the page's addresses`);
    return address;
  });
  return zkconsumer(args, { stdin: Readable.from([Buffer.from(input)]) });
}

async function succeed(...args: Parameters<typeof execute>): Promise<Result> {
  const result = await execute(...args);
  expect(result).toEqual({ ...result, code: 0 });
  return result;
}

/** Runs a js block of the page, and returns the arguments of each call of `console`, including later calls. */
async function printedBy(code = '', variables: Readonly<Record<string, unknown>>): Promise<unknown[][]> {
  const printed: unknown[][] = [];
  const log = (...args: unknown[]): void => void printed.push(args);
  await run(code, { ...variables, console: { log, debug: log, info: log, warn: log, error: log } });
  return printed;
}

const codeOf = (heading: string): string => blocksOf(PAGE, heading).join('');

/** For each row of a table, what the column "What you see" quotes. */
function signsIn(text: string): string[][] {
  const tables = text.split('\n\n').filter((paragraph) => /^\| Cause +\| What you see/.test(paragraph));
  const cells = tables.flatMap((table) => table.split('\n').slice(2)).map((row) => row.split(' | ')[1] ?? '');
  return cells.map((cell) => Array.from(cell.matchAll(/`([^`]+)`/g), ([, sign = '']) => sign));
}

/** Expects `seen` to contain all that the section quotes for its likeliest cause. */
function expectSigns(heading: string, seen: unknown): void {
  const [signs = []] = signsIn(TEXT.slice(TEXT.indexOf(`## ${heading}\n`)));
  expect(signs).not.toEqual([]);
  for (const sign of signs) expect(format('%o', seen)).toContain(sign);
}

const valuesOf = ({ messages }: Pick<LocalMember, 'messages'>): unknown[] =>
  messages.map(({ value }) => value);

/** Lets a new member read to the end of the topic and leave, and returns the values. */
async function readToEnd(group: Group, properties: Partial<ConnectorConfig> = {}): Promise<string[]> {
  const member = await group.join({ consume: false, properties });
  const values: string[] = [];
  await member.stream().forEach(({ value }) => void values.push(String(value)), { until: 'end' });
  await group.leave(member);
  return values;
}

it('the tables quote only codes and log lines that the source has', () => {
  const source = readdirSync(path.join(ROOT, 'lib'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts') && !name.startsWith('testing'))
    .map((name) => readFileSync(path.join(ROOT, 'lib', name), 'utf8'))
    .join('\n')
    .replace(/[`'"] \+\n\s*[`'"]/g, '');
  const signs = signsIn(TEXT).flat();
  const fromNode = ['ECONNREFUSED', 'ENOTFOUND', 'arrayBuffers', 'heapUsed'];
  expect(signs).toContain('was interrupted and will be repeated');
  expect(signs.filter((sign) => !fromNode.includes(sign) && !source.includes(sign))).toEqual([]);
});

it('Three checks', async () => {
  await using group = await billing('zookeeper');
  const [health, logging] = blocksOf(PAGE, 'Three checks');
  const settings = { 'zookeeper.connect': group.zookeeperConnect, 'group.id': 'billing' };
  group.cluster.produce('orders', ['a', 'b']);
  const connectors: ZookeeperConsumerConnector[] = [];
  const log = await printedBy(`${logging} connectors.push(connector);`, {
    ZookeeperConsumerConnector,
    settings,
    connectors,
  });
  await using connector = connectors[0];

  expect(await printedBy(health, { connector })).toEqual([['NOT_RUNNING', containing(' '), containing(' ')]]);
  await connector?.createMessageStreams({ orders: 1 });
  expect(await printedBy(health, { connector })).toEqual([]);
  expect(log.flat()).toContainEqual(containing('rebalance finished'));
  const described = await succeed(group, commandsOf('Three checks')[0]);
  expect(columnsOf(described, 'LOG-END-OFFSET', 'OWNER')).toEqual([`2 ${connector?.consumerId}-0`]);
});

describe.each(['zookeeper', 'coordinator'] as const)('in a %s group', (membership) => {
  it('The consumer cannot connect', async () => {
    const heading = 'The consumer cannot connect';
    const [groups] = commandsOf(heading);
    await using stopped = await startCluster();
    const unreachable = stopped.bootstrapServers;
    await stopped.stopBroker(1);
    const advertising = (address: string): Record<string, string> => ({
      'advertised.listeners': `PLAINTEXT://${address}`,
    });
    await using group = await billing(membership, 1, { brokerProperties: advertising(unreachable) });
    group.cluster.produce('orders', ['a']);

    const { code, stderr } = await execute(group, groups);
    expect(code).not.toBe(0);
    expect(stderr).toMatch(new RegExp(`${unreachable}.*advertised.listeners`));
    expectSigns(heading, stderr);

    await group.cluster.stopBroker(1);
    await group.cluster.startBroker(1, { properties: advertising(group.bootstrapServers) });
    await succeed(group, groups);
    expect(await readToEnd(group)).toEqual(['a']);
  });

  it('One partition is stuck', async () => {
    const heading = 'One partition is stuck';
    await using group = await billing(membership, 5);
    const values = [...Array<string>(204).fill('1'), 'not JSON', '2'];
    group.cluster.produce('orders', [
      ...values.map((value) => ({ partition: 4, value })),
      { partition: 0, value: '1' },
    ]);

    const member = await group.join({ streams: { valueDecoder: decoders.json } });
    await group.until('the error', () => member.errors.length > 0);
    member.consume();
    await member.untilReceived(205);
    await member.connector.commitOffsets();
    expectSigns(heading, [member.errors, member.logged]);
    const rows = columnsOf(
      await succeed(group, commandsOf(heading)[0]),
      'PARTITION',
      'CURRENT-OFFSET',
      'LAG',
    );
    expect(rows.filter((row) => !/ [0-]$/.test(row))).toEqual(['4 204 2']);

    await group.leave(member);
    const [, skip] = commandsOf('Skip a stuck message', 'guide/alerts.md');
    await succeed(group, `${skip} --zookeeper zk1:2181/kafka`);
    expect(await readToEnd(group)).toEqual(['2']);
  });

  it('The group reads everything again', async () => {
    const [groups, describeGroup] = commandsOf('The group reads everything again');
    await using group = await billing(membership);
    group.cluster.produce('orders', ['old']);
    await readToEnd(group);
    group.cluster.produce('orders', ['new']);

    expect(await readToEnd(group, { 'group.id': 'billing-2' })).toEqual(['old', 'new']);
    expect(columnsOf(await succeed(group, groups), 'GROUP').sort()).toEqual(['billing', 'billing-2']);
    expect(columnsOf(await succeed(group, describeGroup), 'CURRENT-OFFSET')).toEqual(['1']);

    expect(await readToEnd(group)).toEqual(['new']);
  });

  it('Messages are missing', async () => {
    const [consume, describeGroup, rewind = ''] = commandsOf('Messages are missing');
    await using group = await billing(membership);
    group.cluster.produce('orders', [{ key: 'k', value: 'a' }]);
    const store = (): Promise<never> => new Promise(() => undefined);

    const hasty = await group.join({ handle: () => void store() });
    await hasty.untilReceived(1);
    await group.leave(hasty);
    expect(hasty.logged).toEqual({ warnings: [], errors: [] });
    expect((await succeed(group, consume)).stdout).toBe('0:0 k a\n');
    expect(columnsOf(await succeed(group, describeGroup), 'CURRENT-OFFSET')).toEqual(['1']);

    expect(columnsOf(await succeed(group, rewind), 'CURRENT-OFFSET', 'NEW-OFFSET')).toEqual(['1 0']);
    expect(await readToEnd(group)).toEqual([]);
    await succeed(group, `${rewind} --execute`);
    expect(await readToEnd(group)).toEqual(['a']);
  });

  it.each([
    [100, [['NOT_OWNED', containing('orders/1')]], ['a']],
    [25_000, [], []],
  ])('Commits fail, with a drain timeout of %i ms', async (drainMs, errors, repeated) => {
    await using group = await billing(membership, 2);
    group.cluster.produce('orders', [{ partition: 1, value: 'a' }]);
    const properties = { 'rebalance.drain.timeout.ms': drainMs, 'auto.commit.enable': false };
    const first = await group.join({ consume: false, properties });
    const second = group.prepare();
    const stop = new AbortController();
    let joining: Promise<unknown> | undefined;
    const storeAll = async (): Promise<void> => {
      const rebalances = first.eventsOf('rebalance:started').length;
      joining = second.start();
      await group.until('the rebalance', () => first.eventsOf('rebalance:started').length > rebalances);
      if (repeated.length > 0) await second.untilReceived(1);
      stop.abort();
    };
    const stream = { batches: () => first.stream().batches({ signal: stop.signal }) };

    expect(await printedBy(codeOf('Commits fail'), { connector: first.connector, stream, storeAll })).toEqual(
      errors,
    );

    await joining;
    await group.untilOwned(second, [1]);
    group.cluster.produce('orders', [{ partition: 1, value: 'b' }]);
    await second.untilReceived(repeated.length + 1);
    expect(valuesOf(second)).toEqual([...repeated, 'b']);
  });
});

it('No messages arrive', async () => {
  const heading = 'No messages arrive';
  const [consume = '', members] = commandsOf(heading);
  await using group = await billing('zookeeper');
  group.cluster.produce('orders', ['a', 'b']);

  const mistaken = await group.join({ topics: { ordres: 1 } });
  await group.until('the problem', () =>
    mistaken.connector.health().problems.some(({ code }) => code === 'NO_TOPIC'),
  );
  expectSigns(heading, { 'health()': mistaken.connector.health(), log: mistaken.logged });
  expect(await execute(group, consume.replace('orders', 'ordres'))).toMatchObject({
    code: 1,
    stderr: containing('ordres'),
  });
  await group.leave(mistaken);

  await (await group.join()).untilReceived(2);
  expect((await succeed(group, consume)).stdout).toBe('b\n');
  expect((await succeed(group, members)).stdout).toMatch(/member1.*orders/);
});

it('A forgotten chroot', async () => {
  const [exporting = '', importing = ''] = commandsOf('A forgotten chroot');
  await using group = await billing('zookeeper');
  group.cluster.produce('orders', ['old']);
  const mistaken = await group.join({
    properties: { 'zookeeper.connect': withoutChroot(group), 'bootstrap.servers': group.bootstrapServers },
  });
  await mistaken.untilReceived(1);
  await group.until('the warning', () => mistaken.logged.warnings.join().includes('"A forgotten chroot"'));
  await group.leave(mistaken);
  group.cluster.produce('orders', ['new']);

  const { stdout } = await succeed(group, exporting.replace(' > offsets.csv &&', ''));
  await succeed(group, importing.replace('offsets.csv', '-'), stdout);

  expect(await readToEnd(group)).toEqual(['new']);
});

it('Some messages arrive twice', async () => {
  await using group = await billing('zookeeper');
  group.cluster.produce('orders', [{ key: 'k', value: 'a' }]);

  const crashing = await group.joinProcess({
    properties: { ...NO_AUTO_COMMIT, 'zookeeper.session.timeout.ms': 3000 },
  });
  await group.until('the message', () => crashing.messages.length > 0);
  await group.kill(crashing);
  const successor = await group.join();
  await successor.untilReceived(1);
  expect(valuesOf(successor)).toEqual(['a']);
  expect((await succeed(group, commandsOf('Some messages arrive twice')[0])).stdout).toBe('0:0 k a\n');

  await group.leave(successor);
  expect(await readToEnd(group)).toEqual([]);
});

it.each([
  ['none', ['paid', 'placed']],
  ['key', ['placed', 'paid']],
] as const)('Messages are out of order, with the order %s', async (order, expected) => {
  await using group = await billing('coordinator');
  group.cluster.produce('orders', [
    { key: 'k', value: 'placed' },
    { key: 'k', value: 'paid' },
    { key: 'other', value: 'last' },
  ]);
  const member = await group.join({ consume: false });
  const stored: string[] = [];

  await member.stream().forEach(
    async ({ offset, value }) => {
      if (offset === 0) await group.until('the last message', () => stored.includes('last'));
      stored.push(String(value));
    },
    { concurrency: 10, order, until: 'end' },
  );

  expect(stored.filter((value) => value !== 'last')).toEqual(expected);
  const { stdout } = await succeed(group, commandsOf('Messages are out of order')[0]);
  expect(stdout).toBe('k 0:0 placed\nk 0:1 paid\nother 0:2 last\n');
});

it('The group keeps rebalancing', async () => {
  const heading = 'The group keeps rebalancing';
  await using group = await billing('zookeeper');
  const blockOnce = async (sessionMs: number): Promise<{ printed: unknown[][]; warnings: string[] }> => {
    const member = await group.join({ properties: { 'zookeeper.session.timeout.ms': sessionMs } });
    const printed = await printedBy(codeOf(heading), { connector: member.connector });
    blockEventLoop(1500);
    group.cluster.produce('orders', ['a']);
    await member.untilReceived(1);
    await group.leave(member);
    return { printed, warnings: member.logged.warnings };
  };

  expectSigns(heading, await blockOnce(1000));
  expect(await blockOnce(30_000)).toEqual({ printed: [], warnings: [] });
});

it('A member cannot join or is fenced', async () => {
  const heading = 'A member cannot join or is fenced';
  await using group = await billing('coordinator', 2);
  const join = (strategy: string): Promise<LocalMember> => group.join({ properties: strategies(strategy) });
  await join('range');

  expectSigns(heading, await join('cooperative-sticky').catch(String));
  expect((await succeed(group, commandsOf(heading)[0])).stdout).toContain('member0');

  expect((await join('cooperative-sticky,range')).owned).toHaveLength(1);
});

it('The lag keeps growing', async () => {
  await using group = await billing('coordinator');
  const member = await group.join({ consume: false });
  const mostCallsAtOnce = async (options: object, whileBehind?: () => Promise<void>): Promise<number> => {
    group.cluster.produce(
      'orders',
      Array.from({ length: 100 }, (_, key) => ({ key: String(key), value: 'a' })),
    );
    let [running, most] = [0, 0];
    let checking: Promise<void> | undefined;
    const store = async (): Promise<void> => {
      most = Math.max(most, ++running);
      await (checking ??= whileBehind?.());
      await nextTurn();
      running -= 1;
    };
    await member.stream().forEach(store, { ...options, until: 'end' });
    return most;
  };
  let printed: unknown[][] = [];

  const before = await mostCallsAtOnce({}, async () => {
    printed = await printedBy(codeOf('The lag keeps growing'), { connector: member.connector });
  });

  expect(printed).toEqual([
    ['records-lag-sum', expect.closeTo(100, -1)],
    ['records-queued', expect.closeTo(100, -1)],
    ['fetch-latency-avg', expect.any(Number)],
  ]);
  expect(before).toBe(1);
  expect(await mostCallsAtOnce({ concurrency: 10 })).toBe(1);
  expect(await mostCallsAtOnce({ concurrency: 10, order: 'key' })).toBe(10);
});

it('Memory keeps growing', async () => {
  await using group = await billing('coordinator');
  const value = Buffer.alloc(1024);
  for (let batch = 0; batch < 1024; batch += 1)
    group.cluster.produce(
      'orders',
      Array.from({ length: 32 }, (_, at) => ({ key: `${batch}-${at}`, value })),
    );
  const member = await group.join({ consume: false });
  const { connector } = member;
  const measure = async (): Promise<{ arrayBuffers: number; queued: number }> => {
    await collectGarbage();
    const printed = await printedBy(codeOf('Memory keeps growing'), { connector });
    return printed[0]?.[0] as { arrayBuffers: number; queued: number };
  };
  const cache = new Map<string, Buffer>();
  const fillCache = async (code: string): ReturnType<typeof measure> => {
    await connector.seek({ topic: 'orders', partition: 0, nextOffset: 0 });
    const isWanted = (id: string): boolean => id.endsWith('-0');
    await run(code, { stream: member.stream().messages({ until: 'end' }), cache, isWanted });
    expect(cache.size).toBe(1024);
    return measure();
  };
  const [copying = ''] = blocksOf('reference/performance.md', 'Keep some of the messages');

  const withViews = await fillCache(copying.replace('ownCopy(value)', 'value'));
  const withCopies = await fillCache(copying);

  expect(withViews.queued).toBeLessThan(MIB);
  expect(withViews.arrayBuffers - withCopies.arrayBuffers).toBeGreaterThan(16 * MIB);
});

it('Shutdown is slow, or the process does not exit', async () => {
  const heading = 'Shutdown is slow, or the process does not exit';
  await using group = await billing('coordinator');
  group.cluster.produce('orders', ['a', 'b']);
  const shutDownInLoop = async (wait?: (member: LocalMember) => Promise<unknown>): Promise<string[]> => {
    const member = await group.join({ consume: false });
    let printing: Promise<unknown> | undefined;
    for await (const _ of member.stream()) {
      printing = printedBy(codeOf(heading), { connector: member.connector });
      if (wait) await Promise.race([printing, wait(member)]);
    }
    expect(await printing).toEqual([[expect.stringMatching(/^the shutdown took \d+ ms$/)]]);
    return member.logged.warnings;
  };

  // The body gives up at the first warning, so that the test need not wait for the drain timeout.
  expectSigns(
    heading,
    await shutDownInLoop(({ logged }) => group.until('a warning', () => logged.warnings[0])),
  );

  expect((await shutDownInLoop()).join()).not.toContain('rebalance.drain.timeout.ms');
  expect(await readToEnd(group)).toEqual([]);
});
