/**
 * A benchmark client that processes the messages of several streams, either on the event loop or with one worker thread
 * per stream. java/ScalaClient.java does the same work with Kafka's original Scala connector.
 */
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { forEachInThread, ZookeeperConsumerConnector, type KafkaStream } from '../../lib';
import { cpuMs } from '../../spec/support/cpuMs';
import { failAndExit, readJob, reportAndExit } from './job';
import { maxRssBytes } from './Measure';
import { newTally, TALLY, workOf } from './work';

const POLL_MS = 5;

const { zookeeper, group, topic, messages, steps, streams: streamCount = 1, isInThreads } = readJob();
const tallies: Int32Array[] = [];

function read(stream: KafkaStream): Promise<unknown> {
  const settings = { steps, tally: newTally() };
  tallies.push(settings.tally);
  return isInThreads
    ? forEachInThread(stream, path.join(__dirname, 'threadWork.js'), { workerData: settings })
    : stream.forEach(workOf(settings));
}

function totalOf(field: keyof typeof TALLY): number {
  return tallies.reduce((sum, tally) => (sum + Atomics.load(tally, TALLY[field])) | 0, 0);
}

/** Waits until `count` messages have been processed, and then returns the current time and this process's CPU time. */
async function timesAfter(count: number): Promise<{ ms: number; cpuMs: number }> {
  while (totalOf('messages') < count) await sleep(POLL_MS);
  return { ms: performance.now(), cpuMs: cpuMs() };
}

async function main(): Promise<void> {
  const connector = new ZookeeperConsumerConnector({
    'zookeeper.connect': zookeeper,
    'group.id': group,
    'auto.offset.reset': 'smallest',
  });
  const streams = (await connector.createMessageStreams({ [topic]: streamCount })).get(topic) ?? [];
  const loops = Promise.all(streams.map(read)).catch(failAndExit);
  const first = await timesAfter(1);
  const last = await timesAfter(messages);
  await connector.shutdown();
  await loops;
  reportAndExit({
    messages: totalOf('messages'),
    checksum: totalOf('checksum'),
    tookMs: last.ms - first.ms,
    steadyCpuMs: last.cpuMs - first.cpuMs,
    cpuMs: last.cpuMs,
    maxRssBytes: maxRssBytes(),
  });
}

main().catch(failAndExit);
