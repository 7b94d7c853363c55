// Two copies of the service of "Export to a file" in docs/guide/recipes.md share a group, with default settings and live traffic.
import { randomBytes } from 'node:crypto';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { gunzipSync } from 'node:zlib';

import type { OwnedPartition } from '../../lib';
import { startCluster } from '../support/cluster/startCluster';
import type { Brokers } from '../support/cluster/TestCluster';
import { LineProcess } from '../support/LineProcess';
import { range } from '../support/members/readOn';
import { blocksOf } from '../support/pageCode';
import { Producer } from '../support/produce/Producer';
import { report } from '../support/report';
import { replaced } from '../support/sinkService';
import { JOIN_LIMIT_MS, waitFor } from '../support/waitFor';
import { bundlePageProgram } from './support/bundleProgram';

const PARTITIONS = 4;
const [RECIPE = ''] = blocksOf('guide/recipes.md', 'Export to a file');
/** Lets the spec see the copy's partitions, and makes the end of its input a SIGTERM. */
const OBSERVER = `setInterval(() => console.log(JSON.stringify(connector.ownedPartitions())), 100);
  connector.on('partitions:lost', () => console.log('lost'));
  process.stdin.on('end', () => process.kill(process.pid)).resume();`;

class Copy extends LineProcess {
  readonly seen: { owned: OwnedPartition[]; hasLost: boolean };

  constructor(program: string, folder: string, maxFileBlocks = 'unlimited') {
    const seen = { owned: [] as OwnedPartition[], hasLost: false };
    const script = `cd "$2" && ulimit -f ${maxFileBlocks} && exec "$0" "$1" --service`;
    super({
      command: 'sh',
      args: ['-c', script, process.execPath, program, folder],
      onLine: (line) => {
        if (line === 'lost') seen.hasLost = true;
        if (!/^\[[{\]]/.test(line)) return false;
        seen.owned = JSON.parse(line) as OwnedPartition[];
        return true;
      },
    });
    this.seen = seen;
  }
}

/** Writes values that all differ to each partition, until `stop` is called. */
function startLoad(cluster: Brokers): { values: string[]; ends: number[]; stop: () => Promise<void> } {
  const [values, ends, stopped] = [[] as string[], [] as number[], new AbortController()];
  async function write(): Promise<void> {
    await using producer = new Producer({ brokers: cluster.brokers, magic: 2 });
    while (!stopped.signal.aborted) {
      for (const partition of range(0, PARTITIONS)) {
        const messages = range(0, 5).map(() => ({ value: randomBytes(300).toString('base64') }));
        ends[partition] = (await producer.send('orders', partition, messages)) + messages.length;
        values.push(...messages.map(({ value }) => value));
      }
      await delay(50);
    }
  }
  const writing = write();
  return { values, ends, stop: () => (stopped.abort(), writing) };
}

function until(description: string, copies: readonly Copy[], condition: () => boolean): Promise<unknown> {
  const details = (): string => copies.map((copy) => copy.logTail()).join('\n');
  return waitFor(condition, { description, timeoutMs: JOIN_LIMIT_MS, details });
}

/** Waits until each copy has read new messages of its share of the partitions, and so has an open window. */
async function settle(...copies: Copy[]): Promise<void> {
  const owned = (): OwnedPartition[] => copies.flatMap(({ seen }) => seen.owned);
  const isShared = (): boolean =>
    copies.every(({ seen }) => seen.owned.length === PARTITIONS / copies.length) &&
    new Set(owned().map(({ partition }) => partition)).size === PARTITIONS;
  await until('equal shares', copies, isShared);
  const before = new Map(owned().map(({ partition, nextOffset }) => [partition, nextOffset]));
  const hasAdvanced = ({ partition, nextOffset }: OwnedPartition): boolean =>
    nextOffset > (before.get(partition) ?? 0) + 50;
  await until('new messages', copies, () => isShared() && owned().every(hasAdvanced));
}

/** Plays the faults, and resolves with the number of messages that are in no finished file. */
async function countLost(cluster: Brokers, settings: object): Promise<number> {
  await cluster.createTopic('orders', { partitions: PARTITIONS });
  const shared = replaced(RECIPE, /'group\.membership'.*\n.*/, `...${JSON.stringify(settings)},`);
  const program = await bundlePageProgram(replaced(shared, 'const stop =', `${OBSERVER} $&`));
  const folder = await mkdtemp(path.join(tmpdir(), 'export-'));
  const copies: Copy[] = [];
  function start(maxFileBlocks?: string): Copy {
    const copy = new Copy(program, folder, maxFileBlocks);
    copies.push(copy);
    return copy;
  }
  async function stop(copy: Copy): Promise<void> {
    await copy.stop(JOIN_LIMIT_MS);
    expect(copy.logTail()).toContain('ended with exit code 0');
  }
  const load = startLoad(cluster);
  try {
    const [first, restarted] = [start(), start()];
    await settle(first, restarted);
    await stop(restarted);

    const killed = start();
    await settle(first, killed);
    await killed.kill();

    const failing = start('64');
    await until('the failed write', [failing], () => failing.hasExited);
    expect([failing.end, failing.logTail()]).toEqual(['exit code 1', expect.stringContaining('EFBIG')]);

    const frozen = start();
    await settle(first, frozen);
    frozen.pause();
    await settle(first);
    frozen.resume();
    await until('the lost session', [frozen], () => frozen.seen.hasLost);
    await settle(first, frozen);

    await load.stop();
    const isAtEnd = ({ partition, nextOffset }: OwnedPartition): boolean =>
      nextOffset === load.ends[partition];
    await until(
      'the last message',
      copies,
      () => [...first.seen.owned, ...frozen.seen.owned].filter(isAtEnd).length === PARTITIONS,
    );
    await stop(first);
    await stop(frozen);

    const names = await readdir(folder);
    const files = await Promise.all(
      names.filter((name) => name.endsWith('.gz')).map((name) => readFile(path.join(folder, name))),
    );
    const lines = files.flatMap((bytes) => String(gunzipSync(bytes)).split('\n').slice(0, -1));
    const exported = new Set(lines.map((line) => (JSON.parse(line) as { value: string }).value));
    report(
      `${load.values.length} messages in ${files.length} files, ${lines.length - exported.size} repeated`,
    );
    // The kill and the failed write have each interrupted a file, and normally so has the lost session.
    expect(names.filter((name) => name.endsWith('.tmp')).length).toBeGreaterThanOrEqual(2);
    return load.values.filter((value) => !exported.has(value)).length;
  } finally {
    await Promise.all([load.stop(), ...copies.map((copy) => copy.kill())]);
    await rm(folder, { recursive: true, force: true });
  }
}

describe('two copies of the export lose nothing through a restart, SIGKILL, a failed write and a lost session', () => {
  it('in a ZooKeeper group on Kafka 3.9', async () => {
    await using cluster = await startCluster({ on: 'real', kafka: '3.9.1' });
    expect(await countLost(cluster, { 'zookeeper.connect': cluster.zookeeperConnect })).toBe(0);
  });

  it.each(['classic', 'consumer'])('with the %s protocol on Kafka 4', async (protocol) => {
    await using cluster = await startCluster({ on: 'real', kraft: true, kafka: '4.4.0' });
    const lost = await countLost(cluster, {
      'group.membership': 'coordinator',
      'group.protocol': protocol,
      'bootstrap.servers': cluster.brokers.map(({ host, port }) => `${host}:${port}`),
    });
    expect(lost).toBe(0);
  });
});
