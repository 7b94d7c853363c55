import { ConnectorError, type ConnectorConfig, type KafkaStream, type Message } from '../../../lib';
import { cluster, producer, zookeeper } from '../../support/cluster/useCluster';
import { LocalMember, type LocalMemberOptions } from '../../support/members/LocalMember';
import { storedOffset } from '../../support/ownership';
import type { MessageSetOptions, ProducedMessage } from '../../support/produce/Producer';

let topics = 0;

export const LIMIT_MS = 90_000;

/** `count` consecutive numbers as strings, starting with `first`. */
export function numbered(count: number, first = 0): ProducedMessage[] {
  return Array.from({ length: count }, (_, index) => ({ value: String(first + index) }));
}

/** The next messages of a stream. They all count as processed, so another loop continues after them. */
export async function take<K, V>(stream: KafkaStream<K, V>, count: number): Promise<Message<K, V>[]> {
  const messages: Message<K, V>[] = [];
  if (count === 0) return messages;
  const ending = new AbortController();
  for await (const message of stream.messages({ signal: ending.signal })) {
    if (messages.push(message) === count) ending.abort();
  }
  return messages;
}

/** The error that ends a loop over a stream, and the messages it received before. */
export async function untilError<K, V>(
  loop: AsyncIterable<Message<K, V>>,
): Promise<{ messages: Message<K, V>[]; error: ConnectorError }> {
  const messages: Message<K, V>[] = [];
  try {
    for await (const message of loop) messages.push(message);
  } catch (error) {
    if (ConnectorError.is(error)) return { messages, error };
    throw error;
  }
  throw new Error(`The loop ended without an error after ${messages.length} messages`);
}

export const offsetsOf = (messages: readonly { offset: number }[]): number[] =>
  messages.map(({ offset }) => offset);
export const range = (count: number, first = 0): number[] =>
  Array.from({ length: count }, (_, n) => first + n);

/** A new topic with these messages in its partitions. */
export async function topicWith(
  partitions: readonly (readonly ProducedMessage[])[],
  options: MessageSetOptions = {},
): Promise<string> {
  topics += 1;
  const topic = `topic-${topics}`;
  await cluster.createTopic(topic, { partitions: partitions.length });
  for (const [partition, messages] of partitions.entries()) {
    if (messages.length > 0) await producer.send(topic, partition, messages, options);
  }
  return topic;
}

/**
 * A member alone in its group. Nothing reads its streams yet. Proxies of brokers affect it, see `KafkaTap`.
 */
export function soleMemberOf<K = Buffer, V = Buffer>(
  topic: string,
  properties: Partial<ConnectorConfig> = {},
  more: Partial<LocalMemberOptions<K, V>> = {},
): Promise<LocalMember<K, V>> {
  const { zookeeperConnect } = cluster;
  return LocalMember.start<K, V>({
    zookeeperConnect,
    group: `group-${topic}`,
    topics: { [topic]: 1 },
    consume: false,
    properties: { 'client.id': 'member', ...properties },
    ...more,
  });
}

export function stored(topic: string, partition = 0): Promise<string | null> {
  return storedOffset(zookeeper, `group-${topic}`, topic, partition);
}
