import { setImmediate as turn } from 'node:timers/promises';

import { ZookeeperConsumerConnector, type KafkaStream, type LoopOptions } from '../../../lib';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';

type Loop = (
  stream: KafkaStream,
  work: (message: unknown) => Promise<void>,
  options: LoopOptions,
) => Promise<void>;
type End = (connector: ZookeeperConsumerConnector, controller: AbortController) => unknown;

const COUNT = 20;
const CLOSED = {
  code: 'CONNECTOR_CLOSED',
  message: expect.stringMatching(/before the loop with until/) as string,
};
const LOOPS: Record<string, Loop> = {
  async messages(stream, work, options) {
    for await (const message of stream.messages(options)) await work(message);
  },
  async batches(stream, work, options) {
    for await (const { messages } of stream.batches({ ...options, maxMessages: 2 }))
      for (const message of messages) await work(message);
  },
  forEach: (stream, work, options) => stream.forEach(work, { ...options, concurrency: 4, order: 'none' }),
};

let cluster: EmbeddedCluster;
let groups = 0;

beforeAll(async () => {
  cluster = await startCluster({ topics: { orders: 2 } });
  cluster.produce('orders', Array.from({ length: COUNT }, String));
});

afterAll(() => cluster.stop());

describe.each(Object.entries(LOOPS))('%s with until', (_, loop) => {
  /** Calls `end` when the work on message number `at` begins, and resolves with how many messages were processed. */
  async function job(at: number, end: End, until: LoopOptions['until'] = 'end') {
    const settings = { 'zookeeper.connect': cluster.zookeeperConnect, 'group.id': `g${groups++}` };
    await using connector = new ZookeeperConsumerConnector(settings, { logger: null });
    const [stream] = (await connector.createMessageStreams({ orders: 1 })).get('orders') as [KafkaStream];
    const controller = new AbortController();
    let count = 0;
    const work = async () => {
      if (++count === at) void end(connector, controller);
      await turn();
    };
    if (at === 0) await end(connector, controller);
    await loop(stream, work, { until, signal: controller.signal });
    return count;
  }

  const shutDown: End = (connector) => connector.shutdown();

  it.each([0, 3])('rejects if the connector shuts down at message %d', async (at) => {
    await expect(job(at, shutDown)).rejects.toMatchObject(CLOSED);
  });

  it('rejects if the connector shuts down before a listed offset', async () => {
    const until = [{ topic: 'orders', partition: 0, nextOffset: 5 }];
    await expect(job(1, shutDown, until)).rejects.toMatchObject(CLOSED);
  });

  it('ends normally if its last message finishes during the shutdown', async () => {
    expect(await job(COUNT, shutDown)).toBe(COUNT);
  });

  it.each<[string, End]>([
    ['its signal', (_, controller) => controller.abort()],
    [
      'its signal during a shutdown',
      (connector, controller) => {
        void connector.shutdown();
        controller.abort();
      },
    ],
    [
      'removeMessageStreams',
      (connector) => {
        connector.pause([{ topic: 'orders' }]);
        return connector.removeMessageStreams(['orders']);
      },
    ],
  ])('is ended normally by %s', async (_, end) => {
    expect(await job(3, end)).toBeLessThan(COUNT);
  });
});
