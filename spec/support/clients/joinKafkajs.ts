import { Kafka, logLevel, PartitionAssigners, type PartitionAssigner } from 'kafkajs';

import { Delivered, messageOf } from '../checker/deliveries';
import type { Member } from '../group/Member';
import type { TestGroup } from '../group/TestGroup';
import { nextInOrder } from '../order';

export interface KafkajsOptions {
  /** Default: `range`. */
  readonly strategy?: 'range' | 'RoundRobinAssigner';
  /** Default: true. */
  readonly fromBeginning?: boolean;
}

interface Received extends Delivered {
  /**
   * A sequence number from a counter that all members in this process share. It shows which member received a message
   * first.
   */
  readonly at: number;
}

/**
 * The round-robin assignor of kafkajs, registered under the name "range". kafkajs has no range assignor, but all
 * members of a group must support a common assignor name. The leader computes the assignment, so the group gets round
 * robin when kafkajs leads, and range when our connector leads.
 */
const range: PartitionAssigner = (options) => ({ ...PartitionAssigners.roundRobin(options), name: 'range' });

/** Starts a kafkajs consumer as a member of a coordinator group. */
export async function joinKafkajs(
  group: TestGroup,
  { strategy = 'range', fromBeginning = true }: KafkajsOptions = {},
): Promise<Member> {
  const { name, topic, bootstrapServers } = group;
  const kafka = new Kafka({ brokers: bootstrapServers.split(','), logLevel: logLevel.NOTHING });
  // Keep fetches and heartbeat intervals short, because kafkajs notices a rebalance only between two fetches.
  const quick = { heartbeatInterval: 200, maxWaitTimeInMs: 200 };
  const consumer = kafka.consumer({
    groupId: name,
    sessionTimeout: 6000,
    ...quick,
    ...(strategy === 'range' && { partitionAssigners: [range] }),
  });
  const messages: Received[] = [];
  let owned: readonly string[] = [];
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
    owned = (payload.memberAssignment[topic] ?? []).map((partition) => `${topic}/${partition}`);
  });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning });
  await consumer.run({
    eachMessage: ({ partition, message }) => {
      const [offset, value] = [Number(message.offset), String(message.value)];
      messages.push({ at: nextInOrder(), topic, partition, offset, value });
      return Promise.resolve();
    },
  });
  const stop = (): Promise<void> => consumer.disconnect();
  // kafkajs does not always commit before it rejoins, so allow a duplicate if kafkajs was the first member to receive
  // the message.
  group.excuse((repetition) => {
    const receiptOf = (all: readonly Delivered[]): number => {
      const found = all.find((one) => messageOf(one) === messageOf(repetition));
      // Messages that were received in other processes have no sequence number.
      return found !== undefined && 'at' in found ? Number(found.at) : Infinity;
    };
    const at = receiptOf(messages);
    return at < Infinity && group.members.every((member) => receiptOf(member.messages) >= at) ? Infinity : 0;
  });
  return group.add({
    consumerId: 'kafkajs',
    messages,
    errors: [],
    get owned() {
      return owned;
    },
    get log() {
      return `kafkajs owns ${owned.join(' ')}, has ${messages.length} messages`;
    },
    stop,
    [Symbol.asyncDispose]: stop,
  });
}
