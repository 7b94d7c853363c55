/**
 * Skips messages that cannot be delivered: here, values that are not JSON. It works the same way for messages that are
 * too large or corrupt. It takes the same arguments as ConsumerGroupExample.ts.
 */
import {
  ConnectorError,
  decoders,
  ZookeeperConsumerConnector,
  type KafkaStream,
} from 'zookeeper-consumer-connector';
import { runExample, shutDownOnSignal, type Arguments } from './runExample.js';

async function main({ config, topic, threads }: Arguments): Promise<void> {
  const connector = new ZookeeperConsumerConnector(config);
  const stopped = shutDownOnSignal(connector);
  try {
    const streams = await connector.createMessageStreams(
      { [topic]: threads },
      { valueDecoder: decoders.json },
    );
    const loops = streams.get(topic)?.map((stream) => consume(connector, stream)) ?? [];
    await Promise.race([Promise.all(loops), stopped]);
  } finally {
    await connector.shutdown();
  }
  console.error('left the group');
}

async function consume(
  connector: ZookeeperConsumerConnector,
  stream: KafkaStream<Buffer, unknown>,
): Promise<void> {
  for (;;) {
    try {
      for await (const { topic, partition, offset, value } of stream) {
        console.log(`${stream.threadId}  ${topic}/${partition}  offset ${offset}  ${asJson(value)}`);
      }
      return; // the connector was shut down
    } catch (error) {
      await skip(connector, error);
    }
  }
}

/** `decoders.json` returns integers beyond 2^53 as bigints, for which `JSON.stringify` throws. They are printed as strings. */
function asJson(value: unknown): string {
  return JSON.stringify(value, (_, field: unknown) => (typeof field === 'bigint' ? String(field) : field));
}

/** The partition of the message is stopped until `seek`. The others continue with the next loop. */
async function skip(connector: ZookeeperConsumerConnector, error: unknown): Promise<void> {
  if (!ConnectorError.is(error)) throw error;
  const { topic, partition, nextOffset } = error.context;
  if (topic === undefined || partition === undefined || nextOffset === undefined) throw error;
  try {
    await connector.seek({ topic, partition, nextOffset });
    console.error(`skipped everything before offset ${nextOffset} of ${topic}/${partition}: ${error.code}`);
  } catch (failure) {
    // NOT_OWNED: the partition has moved to another member, which will get the same error.
    if (!ConnectorError.is(failure) || failure.code !== 'NOT_OWNED') throw failure;
  }
}

void runExample('Consumes a topic of JSON values and skips values that are not JSON.', main);
