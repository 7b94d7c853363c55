/** What ConsumerGroupExample does with a message. It is a file of its own, so that a worker thread can load it. */
import { workerData } from 'node:worker_threads';

import type { Message } from 'zookeeper-consumer-connector';

export function printMessage(threadId: string, { topic, partition, offset, key, value }: Message): void {
  console.log(
    `${threadId}  ${topic}/${partition}  offset ${offset}  key ${quoted(key)}  value ${quoted(value)}`,
  );
}

/** The work of `forEachInThread`. It could compute for minutes without delaying the heartbeats. */
export default function (message: Message): void {
  printMessage((workerData as { threadId: string }).threadId, message);
}

function quoted(bytes: Buffer | null): string {
  return JSON.stringify(bytes?.toString() ?? null);
}
