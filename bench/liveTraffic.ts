import { setTimeout as delay } from 'node:timers/promises';

import type { Cell } from './cells';
import type { Job } from './clients/job';
import { SENT_AT, wallClockMs } from './clients/LiveMeasure';
import { checksumOf } from './clients/Measure';
import type { Contents } from './figures';
import { workingCpuMs } from './machine';
import { RandomProducer } from './RandomProducer';

/**
 * The traffic that warms a client up, so that the client behaves like a long-running service. The rate is high because
 * at a low rate, the JIT compiler would take minutes to optimize the client's code.
 */
export const WARM_UP = { messages: 15_000, perSecond: 2000 } as const;
/** The pause after the warm-up, in which the client catches up. */
const PAUSE_MS = 300;

/**
 * Writes warm-up messages for a client that has just been started, and then the messages to be measured. Returns the
 * count and checksum of the measured messages, and the broker's CPU time while they were written. Returns null if the
 * workload (cell) has no live traffic.
 */
export async function writeLiveTraffic(
  { sizeBytes, perSecond, warmUpMessages = WARM_UP.messages }: Cell,
  job: Job,
  brokerPid: number,
  isStarting: () => boolean,
): Promise<(Contents & { readonly brokerCpuMs: number }) | null> {
  if (perSecond === undefined) return null;
  using producer = new RandomProducer(job.broker, job.topic, job.partitions, sizeBytes);
  await producer.writeToAll();
  while (isStarting()) await producer.write(10, 100);
  await producer.write(warmUpMessages, WARM_UP.perSecond);
  await delay(PAUSE_MS);
  const brokerMs = await workingCpuMs(brokerPid);
  let [messages, checksum] = [0, 0];
  await producer.write(job.messages, perSecond, (value) => {
    value.write(`{"id":"${String(messages++).padStart(10, '0')}"`);
    value.writeDoubleLE(wallClockMs(), SENT_AT);
    checksum = (checksum + checksumOf(value)) | 0;
  });
  return { messages, checksum, brokerCpuMs: (await workingCpuMs(brokerPid)) - brokerMs };
}
