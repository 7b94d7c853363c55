import type { TopicOptions } from '../../support/cluster/TestCluster';
import { cluster, producer, useCluster } from '../../support/cluster/useCluster';
import { changed } from '../../support/corruption/corruption';
import { attributesAt, entriesIn, fixChecksums } from '../../support/corruption/responses/entries';
import { offsetsIn, range, type ReadOn } from '../../support/members/readOn';
import type { ProducedMessage } from '../../support/produce/Producer';
import type { KafkaTap } from '../../support/proxy/KafkaTap';
import { waitFor } from '../../support/waitFor';

export let tap: KafkaTap;
let topics = 0;

/** A broker whose responses to fetches a test can change with `tap.tamper`. */
export function useTamperedBroker(kafka: string): void {
  useCluster({ kafka, taps: { clients: 'member' } });

  beforeAll(() => {
    tap = cluster.taps.of(1);
  });

  afterEach(() => {
    tap.tamper = (response) => response;
  });
}

export const LIMIT_MS = 90_000;

/** Ten messages; the one at offset 5 is easy to find in a response. */
export const VALUES = range(0, 10).map((n) => ({ value: n === 5 ? 'to-be-damaged' : `good-${n}` }));

/**
 * Changes the codec in the entry of the message `to-be-damaged`, which is the only one there and has a null key.
 * Brokers reject unknown codecs, so such a message cannot be produced.
 */
export function withCodec(response: Buffer, codec: number, valueAt: number): Buffer {
  const at = response.indexOf('to-be-damaged') - valueAt;
  if (at < 0) return response;
  const [entry] = entriesIn(response.subarray(at)).entries;
  if (entry === undefined) throw new Error('the entry of the message is not where it is expected');
  const other = changed(entry, (copy) => copy.writeUInt8(codec, attributesAt(copy)));
  fixChecksums(other);
  return Buffer.concat([response.subarray(0, at), other, response.subarray(at + other.length)]);
}

/** Adds the length prefix to a frame. */
export function withLength(frame: Buffer, length = frame.length - 4): Buffer {
  const copy = Buffer.from(frame);
  copy.writeInt32BE(length);
  return copy;
}

export async function newTopic(options: TopicOptions = {}): Promise<string> {
  topics += 1;
  const topic = `topic-${topics}`;
  await cluster.createTopic(topic, options);
  return topic;
}

/**
 * Produces each message separately, so that each has its own entry and checksum. Newer brokers would store them as one
 * batch otherwise.
 */
export async function sendEach(topic: string, messages: readonly ProducedMessage[]): Promise<void> {
  for (const message of messages) await producer.send(topic, 0, [message]);
}

/** Offset of the value in the entry of a single short message without a key. */
export function valueAtOn(kafka: string): number {
  return kafka === '0.8.2.2' ? 26 : 67;
}

export const untilRead = (read: ReadOn, partition: number, offsets: readonly number[]): Promise<boolean> =>
  waitFor(() => offsetsIn(read.messages, partition).length >= offsets.length, {
    timeoutMs: LIMIT_MS,
    description: `${offsets.length} messages of partition ${partition}`,
    details: () => JSON.stringify(read.errors),
  });

export const untilErrors = (read: ReadOn, count: number): Promise<boolean> =>
  waitFor(() => read.errors.length >= count, { timeoutMs: LIMIT_MS, description: `${count} errors` });
