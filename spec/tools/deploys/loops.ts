import { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

import type { KafkaStream, Message } from '../../../lib';
import { RUN, type Loop } from './Workload';

type Read = (stream: KafkaStream, handle: (messages: readonly Message[]) => Promise<void>) => Promise<void>;

const { concurrency } = RUN;

const forEachBy =
  (order: 'partition' | 'key' | 'none'): Read =>
  (stream, handle) =>
    stream.forEach((message) => handle([message]), { concurrency, order });

export const READ: Readonly<Record<Loop, Read>> = {
  async 'for await'(stream, handle) {
    for await (const message of stream) await handle([message]);
  },
  pipeline(stream, handle) {
    const sink = new Writable({
      objectMode: true,
      highWaterMark: 1,
      write: (message: Message, _, done) => void handle([message]).then(() => done(), done),
    });
    return pipeline(stream.toReadable(), sink);
  },
  async batches(stream, handle) {
    for await (const { messages } of stream.batches()) await handle(messages);
  },
  'forEach by partition': forEachBy('partition'),
  'forEach by key': forEachBy('key'),
  'forEach unordered': forEachBy('none'),
  forEachBatch: (stream, handle) => stream.forEachBatch(({ messages }) => handle(messages), { concurrency }),
};
