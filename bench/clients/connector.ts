import { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

import {
  decoders,
  ZookeeperConsumerConnector,
  type KafkaStream,
  type Message,
  type MessageBatch,
  type StreamOptions,
} from '../../lib';
import { failAndExit, readJob, reportAndExit, type Job } from './job';
import { measureFor } from './LiveMeasure';

const job = readJob();
const measure = measureFor(job);
/** The connector under test. Apart from the addresses, the group and the start offset, it uses default settings. */
const connector = new ZookeeperConsumerConnector({
  ...(job.membership === 'zookeeper'
    ? { 'zookeeper.connect': job.zookeeper }
    : { 'group.membership': 'coordinator', 'bootstrap.servers': `${job.broker.host}:${job.broker.port}` }),
  'group.id': job.group,
  'auto.offset.reset': job.isLive ? 'largest' : 'smallest',
});

/** One read loop for each API that `job.delivery` can select. Each loop resolves after the last message. */
const READ: Readonly<Record<Job['delivery'], () => Promise<void>>> = {
  async batches() {
    for await (const { messages } of (await openStream()).batches()) {
      let isLast = false;
      for (const message of messages) isLast = measure.add(message.value);
      if (isLast) break;
    }
  },
  async messages() {
    for await (const message of await openStream()) if (measure.add(message.value)) break;
  },
  async forEach() {
    const stream = await openStream();
    // Resolve at the last message instead of awaiting forEach. forEach only resolves when the connector shuts down, and
    // the shutdown must not be part of the measured time.
    await new Promise<void>((resolve, reject) => {
      // eslint-disable-next-line @typescript-eslint/require-await -- the cost of an async function is measured
      const work = async ({ value }: Message): Promise<void> => {
        if (measure.add(value)) resolve();
      };
      stream.forEach(work, job.forEachOptions).catch(reject);
    });
  },
  async forEachBatch() {
    const stream = await openStream();
    await new Promise<void>((resolve, reject) => {
      const work = ({ messages }: MessageBatch): Promise<void> => {
        for (const { value } of messages) if (measure.add(value)) resolve();
        return Promise.resolve();
      };
      stream.forEachBatch(work).catch(reject);
    });
  },
  async pipeline() {
    const stream = await openStream();
    await new Promise<void>((resolve, reject) => {
      const write = ({ value }: Message, _: unknown, done: () => void): void => {
        if (measure.add(value)) resolve();
        done();
      };
      pipeline(stream.toReadable(), new Writable({ objectMode: true, highWaterMark: 1, write })).catch(
        reject,
      );
    });
  },
  async decoder() {
    const stream = await openStream({ valueDecoder: decoders.borrowing((bytes) => measure.add(bytes)) });
    for await (const { messages } of stream.batches()) if (messages.some(({ value }) => value)) break;
  },
  seekToOffset: () => replayFrom(0),
  seekToTime: () => replayFrom(new Date(1000)),
};

async function openStream<V = Buffer>(options?: StreamOptions<Buffer, V>): Promise<KafkaStream<Buffer, V>> {
  const stream = (await connector.createMessageStreams({ [job.topic]: 1 }, options)).get(job.topic)?.[0];
  if (stream === undefined) throw new Error('no stream');
  return stream;
}

/** Reads the topic, seeks each partition back to `nextOffset`, and reads it again. The clock starts at the seeks. */
async function replayFrom(nextOffset: number | Date): Promise<void> {
  const { topic, partitions, messages } = job;
  let read = 0;
  for await (const { value } of await openStream()) {
    if (++read > messages && measure.add(value)) break;
    if (read !== messages) continue;
    measure.begin();
    await Promise.all(
      Array.from({ length: partitions }, (_, partition) => connector.seek({ topic, partition, nextOffset })),
    );
  }
}

async function main(): Promise<void> {
  await READ[job.delivery]();
  const report = measure.report();
  await connector.shutdown();
  reportAndExit(report);
}

main().catch(failAndExit);
