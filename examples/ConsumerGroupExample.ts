/**
 * A member of a consumer group that prints the messages of each consumer thread, like the ConsumerGroupExample in
 * Kafka's wiki. Start it several times with the same group, and the members share the partitions of the topic.
 *
 *   node --import tsx examples/ConsumerGroupExample.ts --zookeeper localhost:2181/kafka --group my-group --topic test
 *   node --import tsx examples/ConsumerGroupExample.ts --bootstrap-server localhost:9092 --group my-group --topic test
 *
 * The loops of all streams share the event loop. With --worker-threads, each stream gets a real thread, as in Java.
 */
import path from 'node:path';

import {
  forEachInThread,
  ZookeeperConsumerConnector,
  type KafkaStream,
  type Logger,
  type OwnedPartition,
} from 'zookeeper-consumer-connector';
import { printMessage } from './printMessage.js';
import { flushed, PROGRAM, runExample, shutDownOnSignal, type Arguments } from './runExample.js';

/** Messages go to stdout, everything else to stderr. */
const warn = (message: string, { error }: { error?: Error } = {}): void =>
  console.error(error === undefined ? message : `${message}: ${String(error)}`);
let errors = 0;
const logger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn,
  error: (message, fields) => {
    errors += 1;
    warn(message, fields);
  },
};

async function main({ config, topic, threads, usesWorkerThreads }: Arguments): Promise<void> {
  const connector = new ZookeeperConsumerConnector(config, { logger });
  reportRebalances(connector);

  // On Ctrl-C or kill, shutdown() ends the loops below, commits the offsets and releases the partitions immediately.
  const stopped = shutDownOnSignal(connector);

  try {
    const streams = await connector.createMessageStreams({ [topic]: threads });
    const loops = streams.get(topic)?.map(usesWorkerThreads ? consumeInThread : consume) ?? [];
    await Promise.race([Promise.all(loops), stopped]);
  } finally {
    await connector.shutdown();
  }
  // shutdown() never rejects. It logs what failed, for example a commit while ZooKeeper was unavailable.
  console.error(errors === 0 ? 'committed and left the group' : 'stopped with errors: see above');
}

/** A message counts as processed when the loop asks for the next one. Only processed messages are committed. */
async function consume(stream: KafkaStream): Promise<void> {
  for await (const message of stream) {
    printMessage(stream.threadId, message);
    await flushed(process.stdout); // the reader of a pipe may be slow
  }
}

/** Here, a message counts as processed when the default export of printMessage.ts has returned. */
async function consumeInThread(stream: KafkaStream): Promise<void> {
  const work = path.join(path.dirname(PROGRAM), `printMessage${path.extname(PROGRAM) || '.js'}`);
  await forEachInThread(stream, work, { workerData: { threadId: stream.threadId } });
}

function reportRebalances(connector: ZookeeperConsumerConnector): void {
  connector.on('rebalance:started', ({ attempt, trigger }) => {
    if (trigger !== 'interval') console.error(`rebalance (${trigger}), attempt ${attempt}`);
  });
  connector.on('rebalance:finished', ({ durationMs, changed }) => {
    if (!changed) return;
    const owned = connector.ownedPartitions();
    console.error(`rebalanced in ${Math.round(durationMs)} ms: owns ${owned.length} partitions`);
    for (const [threadId, names] of byThread(owned)) console.error(`  ${threadId} owns ${names.join(' ')}`);
  });
  connector.on('partitions:lost', ({ partitions }) => {
    console.error(`lost ${partitions.length} partitions without a commit`);
  });
}

function byThread(owned: readonly OwnedPartition[]): Map<string, string[]> {
  const threads = new Map<string, string[]>();
  for (const { threadId, topic, partition } of owned) {
    threads.set(threadId, [...(threads.get(threadId) ?? []), `${topic}/${partition}`]);
  }
  return threads;
}

void runExample('Consumes a topic as a member of a group and prints the messages of each thread.', main, {
  offersWorkerThreads: true,
});
