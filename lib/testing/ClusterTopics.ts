import type { ClusterServers } from './ClusterServers';
import type { EmbeddedTopicOptions, ResolvedClusterOptions } from './EmbeddedClusterOptions';
import type { TopicState } from './kafka/cluster/KafkaState';
import { checkedMessages, type EmbeddedMessage, type ProduceOptions } from './produceArguments';
import { type EmbeddedMessagePlace, partitionOf, produceInto } from './produceInto';
import { type StoredMessage, storedMessages } from './storedMessages';
import { assignmentOf, assignRoundRobin, MAX_PARTITIONS, validateTopic } from './topicArguments';
import { ArgumentProblems } from './util/ArgumentProblems';

/** The state of a partition. */
export interface EmbeddedPartition {
  /** Partition number, starting at 0. */
  readonly partition: number;
  /**
   * Id of the leading broker, or -1 if no running replica can be elected. Stopping the last running broker changes no
   * leader, because no controller is left to notice.
   */
  readonly leader: number;
  /** Ids of the brokers that have a replica. The first id is the preferred leader. */
  readonly replicas: readonly number[];
  /**
   * Ids of the in-sync replicas, which can become the leader. While the partition has a leader, these are its running
   * replicas. A partition without a leader may still list the stopped brokers that were last in sync.
   */
  readonly isr: readonly number[];
  /** The log start offset, which is the offset of the first message that can be read. */
  readonly startOffset: number;
  /** Offset that the next message will get. This is also the high watermark. */
  readonly endOffset: number;
}

/** Implements the topic and message methods of EmbeddedCluster. They are documented there. */
export class ClusterTopics {
  readonly #options: ResolvedClusterOptions;
  readonly #servers: ClusterServers;

  constructor(options: ResolvedClusterOptions, servers: ClusterServers) {
    this.#options = options;
    this.#servers = servers;
  }

  create(name: string, options: EmbeddedTopicOptions): void {
    validateTopic(name, options, this.#options);
    const { kafka } = this.#servers;
    kafka.createTopic(name, assignmentOf(options, this.#options.brokers), options.config);
  }

  addPartitions(name: string, total: number): void {
    const problems = new ArgumentProblems('addPartitions').text('name', name);
    problems.wholeNumber('total', total, 1, MAX_PARTITIONS).throwIfAny();
    const existing = this.#topic(name).partitions;
    if (total <= existing.length) {
      throw new RangeError(`Topic ${name} already has ${existing.length} partitions, so ${total} adds none`);
    }
    const replicas = existing[0]?.replicas.length ?? 1;
    const added = assignRoundRobin(existing.length, total, this.#options.brokers, replicas);
    this.#servers.kafka.addPartitions(name, added);
  }

  delete(name: string): void {
    new ArgumentProblems('deleteTopic').text('name', name).throwIfAny();
    this.#servers.kafka.deleteTopic(this.#topic(name).name);
  }

  describe(name: string): readonly EmbeddedPartition[] {
    new ArgumentProblems('describeTopic').text('name', name).throwIfAny();
    return this.#topic(name).partitions.map(({ partition, leader, replicas, isr, log }) => ({
      partition,
      leader,
      replicas,
      isr,
      startOffset: log.startOffset,
      endOffset: log.endOffset,
    }));
  }

  moveLeader(topic: string, partition: number, brokerId: number): void {
    const problems = new ArgumentProblems('moveLeader').text('topic', topic);
    problems.wholeNumber('partition', partition, 0).wholeNumber('brokerId', brokerId, 1).throwIfAny();
    partitionOf(this.#topic(topic), partition);
    this.#servers.mustHaveBroker(brokerId);
    this.#servers.kafka.moveLeader(topic, partition, brokerId);
  }

  electUncleanLeader(topic: string, partition: number, brokerId: number, endOffset: number): void {
    const problems = new ArgumentProblems('electUncleanLeader').text('topic', topic);
    problems.wholeNumber('partition', partition, 0).wholeNumber('brokerId', brokerId, 1);
    problems.wholeNumber('endOffset', endOffset, 0).throwIfAny();
    const { log } = partitionOf(this.#topic(topic), partition);
    this.#servers.mustHaveBroker(brokerId);
    if (!log.canEndAt(endOffset)) {
      const isInLog = endOffset >= log.startOffset && endOffset <= log.endOffset;
      const why = isInLog
        ? 'that is inside a batch. Produce the messages before and after it in separate calls'
        : `its log starts at ${log.startOffset} and ends at ${log.endOffset}`;
      throw new RangeError(`Partition ${topic}/${partition} cannot end at offset ${endOffset}: ${why}`);
    }
    this.#servers.kafka.electUncleanLeader(topic, partition, brokerId, endOffset);
  }

  produce(
    topic: string,
    messages: Iterable<string | EmbeddedMessage>,
    options: ProduceOptions,
  ): EmbeddedMessagePlace[] {
    const checked = checkedMessages(topic, messages, options, this.#options.kafka);
    return produceInto(this.#topic(topic), checked, options.compression);
  }

  messages(topic: string): StoredMessage[] {
    new ArgumentProblems('messages').text('topic', topic).throwIfAny();
    return this.#topic(topic).partitions.flatMap(storedMessages);
  }

  deleteRecords(topic: string, partition: number, beforeOffset: number): void {
    const problems = new ArgumentProblems('deleteRecords').text('topic', topic);
    problems.wholeNumber('partition', partition, 0).wholeNumber('beforeOffset', beforeOffset, 0).throwIfAny();
    const { log } = partitionOf(this.#topic(topic), partition);
    if (beforeOffset > log.endOffset) {
      throw new RangeError(
        `Partition ${topic}/${partition} ends at offset ${log.endOffset}, before ${beforeOffset}`,
      );
    }
    log.deleteBefore(beforeOffset);
  }

  #topic(name: string): TopicState {
    const { topics } = this.#servers.kafka;
    const topic = topics.get(name);
    if (topic !== undefined) return topic;
    const known = [...topics.keys()].join(', ');
    throw new RangeError(`Unknown topic ${JSON.stringify(name)}. Topics: ${known || 'none'}`);
  }
}
