import { setTimeout as delay } from 'node:timers/promises';

import {
  ZookeeperConsumerConnector,
  type ConnectorSettings,
  type KafkaStream,
  type Message,
} from '../../../lib';
import { silentLogger } from '../../../lib/common/logger';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { range } from '../../support/members/readOn';
import { randomOf } from '../../support/randomOf';
import { waitFor } from '../../support/waitFor';

interface Member {
  readonly connector: ZookeeperConsumerConnector;
  readonly stream: KafkaStream;
  /** The same as `stream` if there is only one. */
  readonly last: KafkaStream;
  readonly streams: readonly KafkaStream[];
  readonly warnings: string[];
}

let cluster: EmbeddedCluster;
const connectors: ZookeeperConsumerConnector[] = [];
const forever = (): Promise<void> => new Promise(() => undefined);

beforeEach(async () => {
  cluster = await startCluster({
    kafka: '3.9',
    topics: { orders: 2 },
  });
});

afterEach(async () => {
  await Promise.all(connectors.splice(0).map((connector) => connector.shutdown()));
  await cluster.stop();
});

function produce(from: number, to: number): void {
  cluster.produce(
    'orders',
    range(from, to).map((n) => ({ partition: n % 2, key: String(n % 5), value: String(n) })),
  );
}

function committed(): (number | undefined)[] {
  return [0, 1].map((partition) => cluster.committedOffsets('g').get('orders')?.get(partition)?.offset);
}

async function join(
  kind: 'zookeeper' | 'coordinator',
  settings: Partial<ConnectorSettings> = {},
  threads = 1,
): Promise<Member> {
  const warnings: string[] = [];
  const group =
    kind === 'zookeeper'
      ? { 'zookeeper.connect': cluster.zookeeperConnect, 'offsets.storage': 'kafka' }
      : { 'bootstrap.servers': cluster.bootstrapServers, 'heartbeat.interval.ms': 50 };
  const connector = new ZookeeperConsumerConnector(
    {
      ...group,
      'group.membership': kind,
      'group.id': 'g',
      'auto.offset.reset': 'smallest',
      ...settings,
    } as ConnectorSettings,
    { logger: { ...silentLogger, warn: (text) => warnings.push(text) } },
  );
  connectors.push(connector);
  const streams = (await connector.createMessageStreams({ orders: threads })).get('orders') ?? [];
  const [stream] = streams;
  if (stream === undefined) throw new Error('no stream');
  return { connector, stream, streams, last: streams.at(-1) ?? stream, warnings };
}

describe.each(['zookeeper', 'coordinator'] as const)('in a %s group', (kind) => {
  it('forEach loses and repeats nothing while a second member joins and leaves again and again', async () => {
    const random = randomOf(1);
    const done: number[] = [];
    const work = async ({ value }: Message): Promise<void> => {
      await delay(random() * 20);
      done.push(Number(value));
    };
    const settings = { 'auto.commit.interval.ms': 5, 'rebalance.drain.timeout.ms': 60_000 };
    const first = await join(kind, settings);
    void first.stream.forEach(work, { concurrency: 8, order: 'key' });
    for (let round = 0; round < 5; round += 1) {
      produce(round * 200, (round + 1) * 200);
      const second = await join(kind, settings);
      const loop = second.stream.forEach(work, { concurrency: 8, order: 'none' });
      await waitFor(() => done.length > round * 200 + 100, { description: 'half of the messages' });
      await Promise.all([second.connector.shutdown(), loop]);
    }
    await waitFor(() => committed().join() === '500,500', { description: 'the last commit' });
    expect(done.sort((a, b) => a - b)).toEqual(range(0, 1000));
  });

  it('forEach commits only on request without automatic commits, and never unfinished work', async () => {
    produce(0, 20);
    const { connector, stream, warnings } = await join(kind, {
      'auto.commit.enable': false,
      'rebalance.drain.timeout.ms': 50,
    });
    const signals: AbortSignal[] = [];
    const loop = stream.forEach(
      async ({ value }, { signal }) => {
        signals.push(signal);
        if (Number(value) === 6) await forever();
      },
      { concurrency: 4, order: 'none' },
    );
    await waitFor(() => signals.length === 20, { description: 'all calls' });
    expect(committed()).toEqual([undefined, undefined]);
    await stream.commitOffsets();
    expect(committed()).toEqual([3, 10]);
    await connector.commitOffsets();
    await Promise.all([connector.shutdown(), loop]);
    expect(committed()).toEqual([3, 10]);
    expect(signals.filter(({ aborted }) => aborted)).toHaveLength(1);
    expect(warnings).toContainEqual(expect.stringMatching(/orders\/0 at offset 3 .* will be repeated/));
    await expect(stream.commitOffsets()).rejects.toMatchObject({ code: 'CONNECTOR_CLOSED' });
  });

  it('a stream commits its current message, but not that of another stream or of a loop that was left', async () => {
    produce(0, 6);
    const { stream, last } = await join(
      kind,
      { 'auto.commit.enable': false, 'rebalance.drain.timeout.ms': 0 },
      2,
    );
    await last.messages().next();
    for await (const { offset } of stream) {
      if (offset === 1) break;
      await stream.commitOffsets();
      expect(committed()).toEqual([1, undefined]);
    }
    await stream.commitOffsets();
    expect(committed()).toEqual([1, undefined]);
  });
});

it('forEachBatch fetches little ahead of slow work, and goes on fetching for other partitions', async () => {
  for (let n = 0; n < 2000; n += 20) produce(n, n + 20);
  const { connector, stream } = await join('zookeeper', {
    'fetch.message.max.bytes': 500,
    'rebalance.drain.timeout.ms': 0,
  });
  void stream.forEachBatch(({ partition }) => (partition === 0 ? forever() : null), {
    concurrency: 2,
    maxMessages: 5,
  });
  const reaches = (end: number): Promise<boolean> =>
    waitFor(() => connector.ownedPartitions()[1]?.nextOffset === end, { description: `offset ${end}` });
  await reaches(1000);
  produce(0, 2);
  await reaches(1001);
  // Another fetch of the slow partition would have brought its new end.
  expect(connector.ownedPartitions()[0]).toMatchObject({ nextOffset: 0, highWatermark: 1000 });
});

it('slow attempts and the waits between them cause no rebalance, even beyond the session timeout', async () => {
  produce(0, 1);
  const { stream } = await join('coordinator', { 'session.timeout.ms': 6000 });
  const { generation } = cluster.describeGroup('g');
  const work = jest.fn(() => delay(700).then(() => Promise.reject(new Error('no database'))));
  await expect(stream.forEach(work, { retries: 5 })).rejects.toThrow('no database');
  expect(work).toHaveBeenCalledTimes(6);
  expect(cluster.describeGroup('g')).toMatchObject({ generation, state: 'Stable' });
});

it("a stream that has lost its partitions by not being read gets them back before until: 'end' is reached", async () => {
  const { connector, stream, last } = await join('coordinator', { 'max.poll.interval.ms': 1500 }, 2);
  stream.pause();
  void stream.forEach(forever);
  const hasAll = (): boolean =>
    connector.ownedPartitions().filter(({ threadId }) => threadId === stream.threadId).length === 2;
  await waitFor(hasAll, { description: 'the hand-over' });
  produce(0, 4);
  const seen: number[] = [];
  await last.forEach(({ value }) => seen.push(Number(value)), { until: 'end' });
  expect(seen).toEqual([1, 3]);
});

it('streams that are read keep their partitions when another one is no longer read', async () => {
  cluster.addPartitions('orders', 6);
  const { connector, stream, streams } = await join('coordinator', { 'max.poll.interval.ms': 1500 }, 3);
  const kept = connector.ownedPartitions().filter(({ threadId }) => threadId !== stream.threadId);
  for (const other of streams.slice(1)) void other.forEach(forever);
  const owned = await waitFor(
    () => {
      const others = connector.ownedPartitions().filter(({ threadId }) => threadId !== stream.threadId);
      return others.length === 6 && others;
    },
    { description: 'the hand-over' },
  );
  expect(kept).toHaveLength(4);
  for (const { partition, threadId } of kept)
    expect(owned).toContainEqual(expect.objectContaining({ partition, threadId }));
});
