import { BrokerConnection } from '../../../lib/kafka/connection/BrokerConnection';
import {
  describeConsumerGroupRequest,
  type DescribedConsumerGroup,
} from '../../../lib/kafka/protocol/consumerGroupDescribe';
import {
  consumerGroupHeartbeatRequest,
  LEAVE_EPOCH,
} from '../../../lib/kafka/protocol/consumerGroupHeartbeat';
import type { KafkaRequest } from '../../../lib/kafka/protocol/wire';
import { startCluster } from '../../support/cluster/startCluster';
import type { BrokerProperties, Brokers } from '../../support/cluster/TestCluster';
import type { TestGroup } from '../../support/group/TestGroup';
import { sessionOf, type LocalMember } from '../../support/members/LocalMember';
import { produceValues } from '../../support/produceValues';
import type { ClientApiName } from '../../support/proxy/clientApis';
import type { ChangedResponse, Fields, ResponseFields } from '../../support/proxy/kafkaFrames';
import type { KafkaTap, Rewrite } from '../../support/proxy/KafkaTap';
import { WAIT_LIMIT_MS } from '../../support/waitFor';
import { CoordinatedScene, useTappedGroups, type SceneOptions } from './CoordinatedScene';

export const HEARTBEAT = 'ConsumerGroupHeartbeat';
export const LATEST = { 'auto.offset.reset': 'largest' } as const;
/** What a member with a rebalance listener needs. */
export const COOPERATIVE_LISTENER = { 'rebalance.protocol': 'cooperative' } as const;

/** With the default, each step of a rebalance takes up to 5 s. */
export const QUICK_HEARTBEATS = {
  'group.consumer.heartbeat.interval.ms': '100',
  'group.consumer.min.heartbeat.interval.ms': '100',
  'group.initial.rebalance.delay.ms': '0',
};
export const SHORT_SESSION_MS = 4_000;
export const SHORT_SESSIONS = {
  ...QUICK_HEARTBEATS,
  'group.consumer.session.timeout.ms': String(SHORT_SESSION_MS),
  'group.consumer.min.session.timeout.ms': String(SHORT_SESSION_MS),
};

/** Starts a broker behind a tap for the tests of a describe block. Returns a function that makes scenes on it. */
export function useKafka4(
  kafka: string,
  brokerProperties: BrokerProperties = QUICK_HEARTBEATS,
): (options?: SceneOptions) => Promise<ConsumerScene> {
  const newGroup = useTappedGroups((given) => startCluster({ on: 'both', kraft: true, ...given }), kafka, {
    brokerProperties,
    defaults: { 'group.protocol': 'consumer' },
  });
  return async (options) => new ConsumerScene(...(await newGroup(options)));
}

/** A group whose members have `group.protocol=consumer`, by default under load. */
export class ConsumerScene extends CoordinatedScene {
  readonly cluster: Brokers;
  readonly #faults = new Set<() => void>();

  constructor(group: TestGroup<Brokers>, tap: KafkaTap) {
    super(group, tap);
    this.cluster = group.cluster;
  }

  /** Another topic with the load of the group. */
  async addTopic(partitions: number, suffix = 'b'): Promise<string> {
    const topic = `${this.group.topic}-${suffix}`;
    await this.group.createTopics({ [topic]: partitions });
    return topic;
  }

  /** Writes one message to each of these partitions, and returns the values. */
  async write(
    prefix: string,
    partitions = this.group.partitions,
    topic = this.group.topic,
  ): Promise<string[]> {
    for (const partition of partitions)
      await produceValues(this.cluster, topic, [`${prefix}${partition}`], partition);
    return partitions.map((partition) => `${prefix}${partition}`);
  }

  /** All values that the members have received, sorted, once these are among them. */
  async received(values: readonly string[]): Promise<string[]> {
    const all = (): string[] =>
      this.group.members.flatMap(({ messages }) => messages.map(({ value }) => String(value)));
    await this.group.until(values.join(), () => values.every((value) => all().includes(value)));
    return all().sort();
  }

  /** The group as its coordinator sees it. */
  describe(): Promise<DescribedConsumerGroup> {
    return this.#ask(describeConsumerGroupRequest(this.group.name));
  }

  heartbeatsOf({ consumerId }: LocalMember): Fields<typeof HEARTBEAT>[] {
    return this.tap.requests(HEARTBEAT, consumerId);
  }

  /** How many partitions the member lists in its heartbeats, after three more of them. */
  async listedBy(member: LocalMember): Promise<number | undefined> {
    const before = this.heartbeatsOf(member).length;
    await this.group.until('heartbeats', () => this.heartbeatsOf(member).length >= before + 3);
    return this.heartbeatsOf(member)
      .at(-1)
      ?.topicPartitions?.flatMap(({ partitions }) => partitions).length;
  }

  /** Changes the responses that this member gets; see `KafkaTap.rewrite`. */
  rewrite<A extends ClientApiName>(
    { consumerId }: LocalMember,
    api: A,
    change: (response: ResponseFields<A>, changed: number) => ChangedResponse<A> | undefined,
  ): Rewrite {
    const rule: Rewrite = this.tap.rewrite(api, (response, { header }) =>
      header.clientId === consumerId ? change(response, rule.count) : undefined,
    );
    this.#faults.add(() => rule.stop());
    return rule;
  }

  /**
   * Keeps the member's first three assignments of this many topics from it. It also gets the default interval of
   * heartbeats, and so waits long enough for a busy machine.
   */
  delayAssignment(member: LocalMember, topics = 1): void {
    let delayed = 0;
    this.rewrite(member, HEARTBEAT, (response) => {
      const isDelayed = response.assignment?.topicPartitions.length === topics && ++delayed <= 3;
      return { ...response, heartbeatIntervalMs: 5_000, ...(isDelayed && { assignment: null }) };
    });
  }

  /** The member's other requests still arrive. Returns a function that ends this. */
  dropHeartbeats({ consumerId }: LocalMember): () => void {
    const stop = this.tap.drop(HEARTBEAT, consumerId);
    this.#faults.add(stop);
    return stop;
  }

  /** Removes a member from the group without its knowledge. */
  async expel(member: LocalMember): Promise<void> {
    const identity = { group: this.group.name, memberId: sessionOf(member), instanceId: null, rackId: null };
    const wishes = { rebalanceTimeoutMs: -1, topics: [], assignor: null, owned: [] };
    await this.#ask(consumerGroupHeartbeatRequest({ ...identity, ...wishes, memberEpoch: LEAVE_EPOCH }));
  }

  /** The message of the member's first `session:lost`. */
  untilLost(member: LocalMember): Promise<string> {
    return this.group.until(
      'the loss of the session',
      () => member.eventsOf('session:lost')[0]?.error?.message,
    );
  }

  override [Symbol.asyncDispose](): Promise<void> {
    for (const stop of this.#faults) stop();
    return super[Symbol.asyncDispose]();
  }

  async #ask<R>(request: KafkaRequest<R>): Promise<R> {
    const options = { clientId: 'operator', timeoutMs: WAIT_LIMIT_MS, maxFrameBytes: 1_000_000 };
    const connection = await BrokerConnection.connect(this.tap.proxy.target, options);
    return connection.request(request).finally(() => connection.close());
  }
}
