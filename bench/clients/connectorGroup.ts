/**
 * Runs several members of one consumer group. The first argument holds their settings as JSON.
 *
 * Reads the commands "join MEMBER TOPIC..." and "leave MEMBER" from stdin. Prints "rebalanced MEMBER TIME" after each
 * rebalance, "phase MEMBER TIME PHASE" when a migration enters a new phase, and "read MEMBER TIME TOPIC/PARTITION
 * OFFSET TIMESTAMP" for each message.
 *
 * Each member has its own thread, like a Java consumer. A new member reuses the thread of a member that has left.
 */
import { createInterface } from 'node:readline';
import { isMainThread, parentPort, Worker } from 'node:worker_threads';

import { ZookeeperConsumerConnector, type ConnectorConfig } from '../../lib';
import { failAndExit } from './job';
import { startPrinting } from './member';

const [, , settings = '{}'] = process.argv;

function passOnCommands(): void {
  const busy = new Map<string, Worker>();
  const idle: Worker[] = [];
  const commands = createInterface({ input: process.stdin }).on('close', () => process.exit(0));
  commands.on('line', (line) => {
    const [command, member = ''] = line.split(' ');
    const worker =
      busy.get(member) ??
      idle.pop() ??
      new Worker(__filename, { argv: [settings], stdin: true }).on('error', failAndExit);
    worker.postMessage(line);
    if (command === 'join') busy.set(member, worker);
    else if (busy.delete(member)) idle.push(worker);
  });
}

function runMembers(): void {
  const print = startPrinting();
  let connector: ZookeeperConsumerConnector | undefined;

  async function join(member: string, topics: readonly string[]): Promise<void> {
    connector = new ZookeeperConsumerConnector({
      ...(JSON.parse(settings) as ConnectorConfig),
      'consumer.id': member,
    });
    connector.on('rebalance:finished', () => print(`rebalanced ${member} ${Date.now()}`));
    connector.on('migration:changed', ({ phase }) => print(`phase ${member} ${Date.now()} ${phase}`));
    const streams = await connector.createMessageStreams(
      Object.fromEntries(topics.map((topic) => [topic, 1])),
    );
    await Promise.all(
      [...streams.values()].flat().map(async (stream) => {
        for await (const { topic, partition, offset, timestamp } of stream)
          print(`read ${member} ${Date.now()} ${topic}/${partition} ${offset} ${String(timestamp)}`);
      }),
    );
  }

  parentPort?.on('message', (line: string) => {
    const [command, member = '', ...topics] = line.split(' ');
    void (command === 'join' ? join(member, topics) : connector?.shutdown());
  });
}

if (isMainThread) passOnCommands();
else runMembers();
