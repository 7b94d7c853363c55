import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { performance } from 'node:perf_hooks';
import { text } from 'node:stream/consumers';

import type { ConnectorConfig } from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import { SHORT_SESSIONS, type TestCluster } from '../../support/cluster/TestCluster';
import type { LoadOptions, LoadReport } from '../../support/members/loadProcess';
import { LocalMember } from '../../support/members/LocalMember';
import { offsetsIn, range, readOn } from '../../support/members/readOn';
import { Producer } from '../../support/produce/Producer';
import { report } from '../../support/report';
import { waitFor, withDeadline } from '../../support/waitFor';

const ROOT = path.resolve(__dirname, '../../..');
const SCRIPT = path.join(__dirname, '../../support/members/loadProcess.ts');
const LIMIT_MS = 90_000;
const MIB = 1024 * 1024;

const PARTITIONS = 12;
const MESSAGES_PER_PARTITION = 50_000;
const MESSAGES = PARTITIONS * MESSAGES_PER_PARTITION;
const MESSAGES_PER_SEND = 5000;
const VALUE_BYTES = 100;
/** The smallest size of such a message in a fetch response. */
const MESSAGE_BYTES = VALUE_BYTES + 26;

describe.each([{ kafka: '0.8.2.2' }, { kafka: '3.9.1' }])('under load from Kafka $kafka', ({ kafka }) => {
  let cluster: TestCluster;
  let producer: Producer;
  let groups = 0;

  beforeAll(async () => {
    cluster = await startCluster({ on: 'both', kafka });
    producer = new Producer({ brokers: cluster.brokers });
    await cluster.createTopic('load', { partitions: PARTITIONS });
    const magic = kafka === '0.8.2.2' ? 0 : 1;
    await Promise.all(
      range(0, PARTITIONS).map(async (partition) => {
        for (let sent = 0; sent < MESSAGES_PER_PARTITION; sent += MESSAGES_PER_SEND) {
          const messages = range(sent, sent + MESSAGES_PER_SEND).map((n) => ({
            value: `${n}`.padEnd(VALUE_BYTES, '.'),
          }));
          await producer.send('load', partition, messages, { magic });
        }
      }),
    );
  });

  afterAll(async () => {
    producer.close();
    await cluster.stop();
  });

  function configOf(more: Partial<ConnectorConfig> = {}): ConnectorConfig {
    groups += 1;
    return {
      'zookeeper.connect': cluster.zookeeperConnect,
      'group.id': `readers-${groups}`,
      'auto.offset.reset': 'smallest',
      ...more,
    };
  }

  /** Reads in a separate process, so that nothing else affects its time and memory. */
  async function measure(options: LoadOptions): Promise<LoadReport> {
    // V8 would free buffers on another thread, so on a busy machine dead ones would still count after a collection.
    const flags = ['--expose-gc', '--no-concurrent-array-buffer-sweeping'];
    const args = [...flags, '--require', 'tsx/cjs', SCRIPT, JSON.stringify(options)];
    const child = spawn(process.execPath, args, { cwd: ROOT, stdio: ['ignore', 'pipe', 'pipe'] });
    try {
      const output = Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
      const [stdout, stderr] = await withDeadline(output, LIMIT_MS, 'the end of the reading process');
      if (child.exitCode !== 0) throw new Error(`The reading process ended with an error. ${stderr}`);
      return JSON.parse(stdout) as LoadReport;
    } finally {
      child.kill('SIGKILL');
    }
  }

  it('a slow stream uses a limited amount of memory and does not delay the fast streams', async () => {
    const chunkBytes = 256 * 1024;
    const config = configOf({ 'fetch.message.max.bytes': chunkBytes, 'queued.max.message.chunks': 2 });
    const fastMessages = (MESSAGES / 3) * 2;
    const result = await measure({ config, topics: { load: 3 }, count: fastMessages });
    expect(result.fast).toBe(fastMessages);
    expect(result.slow).toBeGreaterThanOrEqual(5);
    const [before, ...later] = result.memory;
    const growth = (of: 'heapUsed' | 'arrayBuffers'): number =>
      Math.max(...later.slice(1).map((reading) => reading[of])) - (before?.[of] ?? 0);
    // Per stream: the queue limit, one more chunk for each of its four partitions, and the chunk being delivered, each
    // in a buffer of at most twice its size. In addition: the response being received and the previous one.
    const perStream = (2 + 4 + 1) * 2 * chunkBytes;
    const responses = 2 * PARTITIONS * chunkBytes;
    const bound = 3 * perStream + responses;
    const waiting = (MESSAGES / 3) * MESSAGE_BYTES;
    report(
      `${MESSAGES / 3} messages (${Math.round(waiting / MIB)} MiB) waiting: array buffers grew by ` +
        `${(growth('arrayBuffers') / MIB).toFixed(1)} MiB, the heap by ${(growth('heapUsed') / MIB).toFixed(1)} MiB`,
    );
    expect(waiting).toBeGreaterThan(1.4 * bound);
    expect(growth('arrayBuffers')).toBeLessThan(bound);
    expect(growth('heapUsed')).toBeLessThan(10 * MIB);
    // When the fast streams are done, only the slow one still holds buffers.
    expect((later.at(-1)?.arrayBuffers ?? 0) - (before?.arrayBuffers ?? 0)).toBeLessThan(
      perStream + responses,
    );
  });
});

describe('a full queue', () => {
  it('stops fetching until there is room again', async () => {
    const kafka = '0.8.2.2';
    await using cluster = await startCluster({ on: 'both', kafka, taps: { clients: 'member' } });
    const tap = cluster.taps.of(1);
    await using producer = new Producer({ brokers: cluster.brokers });
    await cluster.createTopic('full', { partitions: 2 });
    for (const partition of [0, 1]) {
      for (let sent = 0; sent < 2000; sent += 100) {
        await producer.send(
          'full',
          partition,
          range(sent, sent + 100).map((n) => ({ value: `${n}` })),
        );
      }
    }
    await using member = await LocalMember.start({
      zookeeperConnect: cluster.zookeeperConnect,
      group: 'slow',
      topics: { full: 1 },
      consume: false,
      properties: { 'client.id': 'member', 'fetch.message.max.bytes': 3000, 'queued.max.message.chunks': 2 },
    });
    /** Waits until there is no new fetch for 1.5 s. The broker holds a fetch for at most 100 ms. */
    const untilStill = async (): Promise<number> => {
      let count = -1;
      let sinceMs = 0;
      await waitFor(
        () => {
          if (tap.fetchCount !== count) sinceMs = performance.now();
          count = tap.fetchCount;
          return performance.now() - sinceMs > 1500;
        },
        { timeoutMs: LIMIT_MS, description: 'the end of the fetches', details: () => `${count} fetches` },
      );
      return count;
    };
    const full = await untilStill();
    expect(full).toBeGreaterThan(0);
    expect(full).toBeLessThan(5);
    const read = readOn(member);
    await waitFor(() => read.messages.length === 4000, { timeoutMs: LIMIT_MS, description: 'all messages' });
    for (const partition of [0, 1]) expect(offsetsIn(read.messages, partition)).toEqual(range(0, 2000));
    expect(tap.fetchCount).toBeGreaterThan(full + 10);
  });
});

describe('an application that computes for 5 ms per message', () => {
  it('keeps its session and its partitions', async () => {
    await using cluster = await startCluster({
      on: 'both',
      kafka: '0.8.2.2',
      zookeeperProperties: SHORT_SESSIONS,
    });
    await using producer = new Producer({ brokers: cluster.brokers });
    await cluster.createTopic('work', { partitions: 1 });
    const values = range(0, 1000).map((n) => ({ value: `${n}` }));
    await producer.send('work', 0, values);
    const properties = { 'zookeeper.session.timeout.ms': 2000 };
    await using member = await LocalMember.start({
      zookeeperConnect: cluster.zookeeperConnect,
      group: 'workers',
      topics: { work: 1 },
      consume: false,
      properties,
    });
    let count = 0;
    const startedMs = performance.now();
    for await (const { offset } of member.stream()) {
      expect(offset).toBe(count);
      const endMs = performance.now() + 5;
      while (performance.now() < endMs);
      count += 1;
      if (count === values.length) break;
    }
    // Long enough for two sessions to expire without heartbeats.
    expect(performance.now() - startedMs).toBeGreaterThan(2 * properties['zookeeper.session.timeout.ms']);
    expect(member.events.filter(({ event }) => /suspended|lost/.test(event))).toEqual([]);
    expect(member.eventsOf('session:connected')).toHaveLength(1);
    expect(member.eventsOf('rebalance:finished').filter(({ changed }) => changed)).toHaveLength(1);
  });
});
