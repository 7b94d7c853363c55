/**
 * The program of a soak test member, which reads a topic again and again. It accepts two commands on stdin, and answers
 * each with a line of JSON: `progress` returns its status, and `figures` its memory and resource counts.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setImmediate as turn, setTimeout as delay } from 'node:timers/promises';

import {
  ConnectorError,
  ZookeeperConsumerConnector,
  type ConnectorSettings,
  type KafkaStream,
  type Message,
  type TopicPartition,
} from '../../../lib';
import type { Figures, Progress } from './figures';
import { ResourceCounts } from './ResourceCounts';

export interface MemberJob {
  readonly config: ConnectorSettings;
  readonly topic: string;
  readonly streams: number;
  readonly loop: 'for await' | 'batches' | 'forEach';
  /** How fast each stream is read, in bytes per second. A `stuck` stream never finishes its first message. */
  readonly speed: number | 'stuck' | 'full';
}

/**
 * A throttled stream adds up its delays and sleeps only when they reach this total, because setting a timer for each
 * message would cost more than reading the message.
 */
const MIN_PAUSE_MS = 50;
const REWIND_MS = 1000;

const job = JSON.parse(process.argv[2] ?? '') as MemberJob;
const resources = new ResourceCounts();
const connector = new ZookeeperConsumerConnector(job.config);
const startResidentBytes = process.memoryUsage.rss();
const startCpu = process.cpuUsage();
const commands = createInterface({ input: process.stdin });
const ended = once(commands, 'close');
const served = new Set<KafkaStream>();
let sessionId = '';
let lostSessions = 0;
let readBytes = 0;
/**
 * The number of message handlers that are sleeping on a timer. It is subtracted from the timer count that this process
 * reports. With many streams, the handlers' timers could otherwise hide or mimic a timer leak in the connector.
 */
let sleepingHandlers = 0;

async function read(stream: KafkaStream): Promise<void> {
  let owedMs = 0;
  const work = async (messages: readonly Message[]): Promise<void> => {
    served.add(stream);
    const bytes = messages.reduce((sum, { value }) => sum + (value?.length ?? 0), 0);
    readBytes += bytes;
    if (job.speed === 'stuck') await ended;
    else if (job.speed !== 'full') owedMs += (1000 * bytes) / job.speed;
    if (owedMs >= MIN_PAUSE_MS) {
      sleepingHandlers += 1;
      await delay(owedMs);
      sleepingHandlers -= 1;
      owedMs = 0;
    }
  };
  if (job.loop === 'forEach') await stream.forEach((message) => work([message]));
  else if (job.loop === 'batches') for await (const { messages } of stream.batches()) await work(messages);
  else for await (const message of stream) await work([message]);
}

async function rewind({ topic, partition }: TopicPartition): Promise<void> {
  try {
    await connector.seek({ topic, partition, nextOffset: 0 });
  } catch (error) {
    // NOT_OWNED and SESSION_LOST are expected if an injected fault has just cost this member the partition.
    if (!ConnectorError.is(error) || !['NOT_OWNED', 'SESSION_LOST'].includes(error.code)) throw error;
  }
}

function progress(): Progress {
  const { user, system } = process.cpuUsage(startCpu);
  return {
    isRunning: connector.state === 'running',
    health: connector.health(),
    sessionId,
    lostSessions,
    openedSockets: resources.openedSockets,
    readBytes,
    servedStreams: served.size,
    startResidentBytes,
    peakResidentBytes: peakResidentBytes(),
    cpuMs: (user + system) / 1000,
  };
}

/**
 * Returns the peak resident size of this process. On Linux, the value comes from /proc, because `maxRSS` starts at the
 * size of the parent process, which has all topics in memory.
 */
function peakResidentBytes(): number {
  if (process.platform !== 'linux') return process.resourceUsage().maxRSS * 1024;
  return Number(/VmHWM:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))?.[1]) * 1024;
}

async function figures(): Promise<Figures> {
  gc?.();
  await turn(); // Node reports closed resources in the next turn
  gc?.(); // a second collection waits until the first one's buffers have been freed
  const { rss, heapUsed, arrayBuffers } = process.memoryUsage();
  const queued = connector.metrics()['bytes-queued'];
  const counts = resources.read();
  const timers = counts.timers - sleepingHandlers;
  return { resident: rss, heap: heapUsed, buffers: arrayBuffers, queued, ...counts, timers };
}

async function respond(command: string): Promise<void> {
  process.stdout.write(`${JSON.stringify(command === 'figures' ? await figures() : progress())}\n`);
}

connector.on('session:connected', (session) => (sessionId = session.sessionId));
connector.on('session:lost', () => (lostSessions += 1));
// Seek back to offset 0 in each partition that has been read to its end. This is done on a timer, and not when the last
// message is handled, because a rebalance may move the partition to another member at that moment.
setInterval(() => {
  for (const at of connector.ownedPartitions())
    if (at.nextOffset > 0 && at.nextOffset === at.highWatermark) void rewind(at);
}, REWIND_MS);
connector.on('rebalance:failed', ({ error }) => console.error(`A rebalance has failed: ${error.message}`));
commands.on('line', (command) => void respond(command));
void ended.then(() => process.exit());
void connector
  .createMessageStreams({ [job.topic]: job.streams })
  .then((streams) => Promise.all([...streams.values()].flat().map(read)));
