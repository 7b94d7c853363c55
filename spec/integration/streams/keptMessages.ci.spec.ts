import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { runInNewContext } from 'node:vm';

import {
  decoders,
  ZookeeperConsumerConnector,
  type ConnectorError,
  type Decoder,
  type KafkaStream,
  type Message,
} from '../../../lib';
import { silentLogger } from '../../../lib/common/logger';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { waitFor } from '../../support/waitFor';
import { POOL_BYTES } from '../../support/poolBytes';

const PARTITIONS = 3;
const PER_SET = 20;
const PER_PARTITION = 600;
/** Responses are large enough for reused buffers, and each of these is used many times. */
const FETCH_BYTES = 80_000;

type Stream = KafkaStream;

const LOOPS = {
  async 'for await'(stream: Stream, kept: Message[]) {
    for await (const message of stream.messages({ until: 'end' })) kept.push(message);
  },
  async batches(stream: Stream, kept: Message[]) {
    for await (const { messages } of stream.batches({ until: 'end' })) kept.push(...messages);
  },
  async 'for await, then forEach'(stream: Stream, kept: Message[]) {
    const ending = new AbortController();
    for await (const message of stream.messages({ signal: ending.signal })) {
      if (kept.push(message) === 110) ending.abort();
    }
    await stream.forEach((message) => kept.push(message), { concurrency: PARTITIONS, until: 'end' });
  },
};

/** Hardly compressible, so that responses stay large. */
const VALUES = Array.from({ length: PARTITIONS * PER_PARTITION }, (_, n) =>
  createHash('shake256', { outputLength: 700 + (n % 100) })
    .update(String(n))
    .digest(),
);

describe.each([
  { kafka: '0.10.2', codecs: ['none', 'gzip', 'snappy', 'lz4'] },
  { kafka: '3.9', codecs: ['none', 'gzip', 'snappy', 'lz4', 'zstd'] },
] as const)('an application that keeps every message of Kafka $kafka', ({ kafka, codecs }) => {
  const hasHeaders = kafka === '3.9';
  let cluster: EmbeddedCluster;
  let groups = 0;

  beforeAll(async () => {
    cluster = await startCluster({ kafka, topics: { orders: { partitions: PARTITIONS } } });
    for (let first = 0, set = 0; first < VALUES.length; first += PER_SET * PARTITIONS, set++) {
      const messages = VALUES.slice(first, first + PER_SET * PARTITIONS).map((value, index) => ({
        partition: index % PARTITIONS,
        key: `key ${first + index}`,
        value,
        ...(hasHeaders && { headers: [{ key: 'h', value: `header ${first + index}` }] }),
      }));
      // Two sets in a row, so that the second can overwrite the output of the first.
      cluster.produce('orders', messages, { compression: codecs[(set >> 1) % codecs.length] ?? 'none' });
    }
  });

  afterAll(() => cluster.stop());

  const newConnector = (): ZookeeperConsumerConnector =>
    new ZookeeperConsumerConnector(
      {
        'zookeeper.connect': cluster.zookeeperConnect,
        'group.id': `group-${(groups += 1)}`,
        'auto.offset.reset': 'smallest',
        'fetch.message.max.bytes': FETCH_BYTES,
      },
      { logger: silentLogger },
    );

  it.each<[keyof typeof LOOPS, string, Decoder<Buffer>]>([
    ['for await', 'view', decoders.view],
    ['batches', 'view', decoders.view],
    ['batches', 'copy', decoders.copy],
    ['for await', 'of its own', (bytes) => bytes],
    ['for await, then forEach', 'view', decoders.view],
    ['for await, then forEach', 'copy', decoders.copy],
    ['for await, then forEach', 'that borrows', decoders.borrowing((bytes) => Buffer.from(bytes))],
  ])('finds them unchanged at the end, with %s and the decoder %s', async (loop, _, valueDecoder) => {
    await using connector = newConnector();
    const streams = await connector.createMessageStreams({ orders: 1 }, { valueDecoder });
    const kept: Message[] = [];
    for (const stream of streams.get('orders') ?? []) await LOOPS[loop](stream, kept);
    const intact = kept.flatMap(({ partition, offset, key, value, headers }) => {
      const n = offset * PARTITIONS + partition;
      const isHeaderIntact = !hasHeaders || String(headers[0]?.value) === `header ${n}`;
      return isHeaderIntact && String(key) === `key ${n}` && value !== null && VALUES[n]?.equals(value)
        ? n
        : [];
    });
    expect(intact).toHaveLength(kept.length);
    expect(new Set(intact).size).toBe(VALUES.length);
  });

  it('finds the bytes unchanged that the errors of a borrowing decoder carry', async () => {
    await using connector = newConnector();
    const poisoned = [1, 141, 321];
    const valueDecoder = decoders.borrowing((bytes, { partition, offset }) => {
      if (partition === 0 && poisoned.includes(offset)) throw new Error('poison', { cause: bytes });
      return Buffer.from(bytes);
    });
    const streams = await connector.createMessageStreams({ orders: 1 }, { valueDecoder });
    const [stream] = streams.get('orders') as [Stream];
    const carried: unknown[] = [];
    for (const offset of poisoned) {
      const error = await LOOPS.batches(stream, []).catch((thrown: unknown) => thrown);
      carried.push(((error as ConnectorError).cause as Error).cause);
      await connector.seek({ topic: 'orders', partition: 0, nextOffset: offset + 1 });
    }
    await LOOPS.batches(stream, []);
    expect(carried).toEqual(poisoned.map((offset) => VALUES[offset * PARTITIONS]));
  });

  it('holds only the bytes of its cache with the recipe in performance.md', async () => {
    const page = readFileSync(path.join(__dirname, '../../../docs/reference/performance.md'), 'utf8');
    const [recipe = ''] = /function ownCopy[^`]+/.exec(page) ?? [];
    await using connector = newConnector();
    const [stream] = (await connector.createMessageStreams({ orders: 1 })).get('orders') as [Stream];
    const cache = new Map<string, Buffer>();
    const isWanted = (id: string): boolean => id.endsWith('99');
    const scope = { Buffer, cache, isWanted, stream: stream.messages({ until: 'end' }) };
    await runInNewContext(`(async () => { ${recipe} })()`, scope);
    expect(cache.size).toBe(VALUES.length / 100);
    for (const [id, { buffer }] of cache) expect(Buffer.from(buffer)).toEqual(VALUES[Number(id.slice(4))]);
  });
});

describe('in every kind of loop', () => {
  const COUNT = 1000;
  const END = { until: 'end' } as const;
  type Text = Message<Buffer, string>;
  const TEXT_LOOPS: Record<
    string,
    (stream: KafkaStream<Buffer, string>, see: (message: Text) => void) => Promise<void>
  > = {
    async 'for await'(stream, see) {
      for await (const message of stream.messages(END)) see(message);
    },
    async 'batches that fill up'(stream, see) {
      for await (const { messages } of stream.batches({ ...END, minMessages: 100 })) messages.forEach(see);
    },
    forEach: (stream, see) => stream.forEach(see, END),
    forEachBatch: (stream, see) => stream.forEachBatch(({ messages }) => messages.forEach(see), END),
  };
  let cluster: EmbeddedCluster;

  beforeAll(async () => {
    cluster = await startCluster({ topics: { t: 1 } });
    const message = { key: 'k', value: 'x'.repeat(1000), headers: [{ key: 'trace', value: 'abc' }] };
    for (const compression of ['gzip', 'none'] as const)
      cluster.produce(
        't',
        Array.from({ length: COUNT / 2 }, () => message),
        { compression },
      );
  });

  afterAll(() => cluster.stop());

  async function start(valueDecoder: Decoder<string>) {
    const connector = new ZookeeperConsumerConnector({
      'group.membership': 'none',
      'bootstrap.servers': cluster.bootstrapServers,
      'auto.offset.reset': 'smallest',
    });
    const [stream] = (await connector.createMessageStreams({ t: 1 }, { valueDecoder })).get('t') ?? [];
    if (stream === undefined) throw new Error('there is no stream');
    return { connector, stream, [Symbol.asyncDispose]: () => connector.shutdown() };
  }

  it.each(Object.entries(TEXT_LOOPS))(
    'keys and headers do not hold the values that were decoded: %s',
    async (_, loop) => {
      await using reading = await start(decoders.utf8);
      const heldBytes: number[] = [];
      await loop(reading.stream, ({ key, headers }) =>
        heldBytes.push(...[key, headers[0]?.value].map((bytes) => bytes?.buffer.byteLength ?? Infinity)),
      );
      expect(heldBytes).toHaveLength(2 * COUNT);
      expect(Math.max(...heldBytes)).toBeLessThanOrEqual(POOL_BYTES);
    },
  );

  it.each(Object.entries(TEXT_LOOPS))(
    'messages that earlier loops have left are decoded and counted once: %s',
    async (_, loop) => {
      let decoded = 0;
      await using reading = await start(() => String((decoded += 1)));
      const { connector, stream } = reading;
      for (let round = 0; round < 3; round += 1) {
        const filling = stream.batches({ minMessages: 2 * COUNT, maxWaitMs: 600_000 });
        const next = filling.next();
        await waitFor(() => connector.metrics()['records-queued'] === COUNT, { description: 'the messages' });
        await Promise.all([next, filling.return?.()]);
      }
      expect([decoded, connector.metrics()['records-consumed-total']]).toEqual([0, 0]);
      await loop(stream, () => undefined);
      expect([decoded, connector.metrics()['records-consumed-total']]).toEqual([COUNT, COUNT]);
    },
  );
});
