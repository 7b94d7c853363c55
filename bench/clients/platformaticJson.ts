import { Consumer, jsonDeserializer } from '@platformatic/kafka';

import { onFirstResponse } from './firstResponse';
import { failAndExit, readJob } from './job';
import { jsonHandler, type JsonValue } from './jsonHandler';
import { Measure } from './Measure';

interface JsonMessage {
  readonly value: JsonValue;
  readonly key: Buffer;
  readonly headers: ReadonlyMap<Buffer, Buffer>;
}

/** This client has no concurrent loop, so several loops share the iterator of its stream. They keep no order. */
async function main(): Promise<void> {
  const job = readJob();
  const measure = new Measure(job);
  const handle = jsonHandler(measure);
  onFirstResponse(() => measure.begin());
  const consumer = new Consumer({
    clientId: 'bench',
    groupId: job.group,
    bootstrapBrokers: [`${job.broker.host}:${job.broker.port}`],
    deserializers: { value: jsonDeserializer },
    ...job.settings,
  });
  const stream = await consumer.consume({ topics: [job.topic], mode: 'earliest' });
  const messages = stream[Symbol.asyncIterator]() as AsyncIterableIterator<JsonMessage>;
  const loop = async (): Promise<void> => {
    for await (const { value, key, headers } of messages) await handle(value, key, headers.size);
  };
  await Promise.all(Array.from({ length: job.forEachOptions?.concurrency ?? 1 }, loop));
}

main().catch(failAndExit);
