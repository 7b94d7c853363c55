/**
 * Consumes all topics whose names match a regex, including topics that are created later, and prints how many partitions
 * it owns after each rebalance. It takes the same arguments as ConsumerGroupExample.ts, with the regex as the topic.
 *
 *   node --import tsx examples/topicFilter.ts --zookeeper localhost:2181/kafka --group my-group --topic 'logs\..*'
 */
import {
  decoders,
  Whitelist,
  ZookeeperConsumerConnector,
  type ConsumerRebalanceListener,
  type KafkaStream,
} from 'zookeeper-consumer-connector';
import { runExample, shutDownOnSignal, type Arguments } from './runExample.js';

const listener: ConsumerRebalanceListener = {
  beforeReleasingPartitions(owned) {
    for (const [topic, partitions] of owned) console.error(`releases ${topic}/${[...partitions].join(',')}`);
  },
  beforeStartingFetchers(consumerId, all) {
    for (const [topic, owners] of all) {
      const own = [...owners].filter(([, { consumer }]) => consumer === consumerId);
      console.error(`owns ${own.length} of ${owners.size} partitions of ${topic}`);
    }
  },
};

async function main({ config, topic: regex, threads }: Arguments): Promise<void> {
  const connector = new ZookeeperConsumerConnector(config);
  connector.setConsumerRebalanceListener(listener);
  const stopped = shutDownOnSignal(connector);
  try {
    const streams = await connector.createMessageStreamsByFilter(new Whitelist(regex), threads, {
      valueDecoder: decoders.utf8,
    });
    await Promise.race([Promise.all(streams.map(consume)), stopped]);
  } finally {
    await connector.shutdown();
  }
  console.error('left the group');
}

/** One stream delivers the messages of all topics. */
async function consume(stream: KafkaStream<Buffer, string>): Promise<void> {
  for await (const { topic, partition, offset, value } of stream) {
    console.log(
      `${stream.threadId}  ${topic}/${partition}  offset ${offset}  value ${JSON.stringify(value)}`,
    );
  }
}

void runExample('Consumes all topics whose names match the regex given as TOPIC.', main);
