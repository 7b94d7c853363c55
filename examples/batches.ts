/**
 * Processes messages in batches and commits each batch right after it has been processed. Nothing else is committed
 * (auto.commit.enable is false). It takes the same arguments as ConsumerGroupExample.ts.
 */
import {
  ConnectorError,
  decoders,
  ZookeeperConsumerConnector,
  type KafkaStream,
} from 'zookeeper-consumer-connector';
import { runExample, shutDownOnSignal, type Arguments } from './runExample.js';

async function main({ config, topic, threads }: Arguments): Promise<void> {
  const connector = new ZookeeperConsumerConnector({ ...config, 'auto.commit.enable': false });
  const stopped = shutDownOnSignal(connector);
  try {
    const streams = await connector.createMessageStreams(
      { [topic]: threads },
      { valueDecoder: decoders.utf8 },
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
  stream: KafkaStream<Buffer, string>,
): Promise<void> {
  // All messages of a batch are from one partition, in order. A batch waits up to 200 ms for 50 messages.
  for await (const batch of stream.batches({ minMessages: 50, maxWaitMs: 200, maxMessages: 100 })) {
    const { topic, partition, messages, nextOffset } = batch;
    // Your work goes here, for example one database transaction for all messages.
    console.log(`${stream.threadId}  ${topic}/${partition}  ${messages.length} messages`);
    try {
      await connector.commitOffsets([batch]);
      console.log(`${stream.threadId}  ${topic}/${partition}  committed ${nextOffset}`);
    } catch (error) {
      if (!ConnectorError.is(error)) throw error;
      // If the partition has moved to another member, or this one was shut down, the next owner reads these messages
      // again. Otherwise the partition's next commit includes them.
      console.error(`${topic}/${partition} not committed (${error.code}): these messages may be repeated`);
    }
  }
}

void runExample('Consumes a topic in batches and commits each batch after processing it.', main);
