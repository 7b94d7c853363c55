import { Kafka, logLevel, PartitionAssigners, type PartitionAssigner } from 'kafkajs';

import type { Delivered } from '../deliveries';
import type { Flaws, GroupScene, LeavingPeer } from '../members/GroupScene';
import { nextInOrder } from '../order';

const CONSUMER_ID = 'kafkajs';

export interface KafkajsOptions {
  /** Default: `range`. */
  readonly strategy?: 'range' | 'RoundRobinAssigner';
  /** Default: true. */
  readonly fromBeginning?: boolean;
}

interface Received extends Delivered {
  /** Its place in the order of everything, see `nextInOrder`. */
  readonly at: number;
}

/** kafkajs's only assignor under the name that other clients use. Its leader then assigns in turn, ours in ranges. */
const range: PartitionAssigner = (options) => ({ ...PartitionAssigners.roundRobin(options), name: 'range' });

/** A kafkajs consumer. */
export async function joinKafkajs(
  { group, topic, bootstrapServers }: GroupScene,
  { strategy = 'range', fromBeginning = true }: KafkajsOptions = {},
): Promise<LeavingPeer> {
  const kafka = new Kafka({ brokers: bootstrapServers.split(','), logLevel: logLevel.NOTHING });
  // kafkajs notices a rebalance only between two fetches.
  const quick = { heartbeatInterval: 200, maxWaitTimeInMs: 200 };
  const consumer = kafka.consumer({
    groupId: group,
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
  return {
    consumerId: CONSUMER_ID,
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
  };
}

/**
 * Finishes the scene. kafkajs does not always commit before it joins again, so a message may be repeated if kafkajs was
 * the first to receive it.
 */
export async function flawsBesideKafkajs(scene: GroupScene): Promise<Flaws> {
  const flaws = await scene.flaws();
  const repeated = flaws.repeated.filter(({ partition, offset }) => {
    const receipts = scene.members.flatMap(({ consumerId, messages }) =>
      messages
        .filter((one) => one.partition === partition && one.offset === offset)
        // Clients in other processes have no place in the order.
        .map((one) => ({ consumerId, at: 'at' in one ? Number(one.at) : Number.MAX_SAFE_INTEGER })),
    );
    return receipts.sort((a, b) => a.at - b.at)[0]?.consumerId !== CONSUMER_ID;
  });
  return { ...flaws, repeated };
}
