import { type LogOptions, type MessageFormat, PartitionLog } from '../log/PartitionLog';
import {
  INVALID_REPLICATION_FACTOR,
  LEADER_NOT_AVAILABLE,
  UNKNOWN_SERVER_ERROR,
  UNKNOWN_TOPIC_OR_PARTITION,
} from '../protocol/errorCodes';
import { type Generation, isSince } from '../protocol/Generation';
import type { TopicState } from './KafkaState';
import { Partition } from './Partition';

/** The internal topic in which brokers store committed offsets. */
export const OFFSETS_TOPIC = '__consumer_offsets';

const INTERNAL: readonly string[] = [OFFSETS_TOPIC, '__transaction_state'];
const MAX_NAME_LENGTH = 249;
/** The maximum length of a topic name in Kafka 0.8 and 0.9. */
const MAX_OLD_NAME_LENGTH = 255;

const NEWEST_FORMAT: Readonly<Record<Generation, MessageFormat>> = {
  '0.8': 0,
  '0.9': 0,
  '0.10.2': 1,
  '1.1': 2,
  '3.9': 2,
  '4': 2,
};

/** A topic and its partitions. All brokers share one instance, except that an isolated broker has its own copy. */
export class Topic implements TopicState {
  readonly name: string;
  readonly topicId: string;
  readonly #logOptionsOf: (config: ReadonlyMap<string, string>) => LogOptions;
  #config: ReadonlyMap<string, string>;
  readonly #partitions: Partition[] = [];

  constructor(
    name: string,
    topicId: string,
    config: ReadonlyMap<string, string>,
    logOptionsOf: (config: ReadonlyMap<string, string>) => LogOptions,
  ) {
    this.name = name;
    this.topicId = topicId;
    this.#config = config;
    this.#logOptionsOf = logOptionsOf;
  }

  get config(): ReadonlyMap<string, string> {
    return this.#config;
  }

  get partitions(): readonly Partition[] {
    return this.#partitions;
  }

  /** Applies a new topic configuration. Existing partitions keep their message format. */
  configure(config: ReadonlyMap<string, string>): void {
    this.#config = config;
    const { timestampType, maxMessageBytes, maxAheadMs } = this.#logOptionsOf(config);
    for (const { log } of this.#partitions)
      Object.assign(log.options, { timestampType, maxMessageBytes, maxAheadMs });
  }

  /** Sets the replicas of each partition. Adds missing partitions, but never removes any. */
  assign(assignment: readonly (readonly number[])[]): void {
    for (const [index, replicas] of assignment.entries()) {
      const known = this.#partitions[index];
      if (known === undefined) {
        const log = new PartitionLog(this.#logOptionsOf(this.#config));
        this.#partitions.push(new Partition(index, replicas, log));
      } else known.replicas = replicas;
    }
  }

  copy(): Topic {
    const copy = new Topic(this.name, this.topicId, this.#config, this.#logOptionsOf);
    for (const partition of this.#partitions) copy.#partitions.push(partition.copy());
    return copy;
  }

  notify(): void {
    for (const partition of this.#partitions) partition.notify();
  }
}

/** True for names that Kafka allows. */
export function isTopicName(name: string, generation: Generation): boolean {
  const maxLength = generation === '0.8' || generation === '0.9' ? MAX_OLD_NAME_LENGTH : MAX_NAME_LENGTH;
  return /^[a-zA-Z0-9._-]+$/.test(name) && name !== '.' && name !== '..' && name.length <= maxLength;
}

/** True for topics that brokers create for themselves. */
export function isInternal(name: string): boolean {
  return INTERNAL.includes(name);
}

/** Returns the error code for the response when a request has asked the broker to auto-create a topic. */
export function creationResult(generation: Generation, hasEnoughBrokers: boolean): number {
  // Kafka 4 brokers respond before the controller has decided whether to create the topic, so they always report the
  // topic as unknown.
  if (generation === '4') return UNKNOWN_TOPIC_OR_PARTITION;
  if (hasEnoughBrokers) return LEADER_NOT_AVAILABLE;
  return isSince(generation, '0.10.2') ? INVALID_REPLICATION_FACTOR : UNKNOWN_SERVER_ERROR;
}

/** Returns the log options of a topic. Topic-level settings take precedence over the broker properties. */
export function logOptionsOf(
  generation: Generation,
  config: ReadonlyMap<string, string>,
  property: (name: string) => string,
): LogOptions {
  const timestampType = config.get('message.timestamp.type') ?? property('log.message.timestamp.type');
  const version = config.get('message.format.version') ?? property('log.message.format.version');
  const aheadMs =
    config.get('message.timestamp.after.max.ms') ?? property('log.message.timestamp.after.max.ms');
  return {
    generation,
    format: formatOf(generation, version),
    timestampType: timestampType === 'LogAppendTime' ? 'LogAppendTime' : 'CreateTime',
    maxMessageBytes: Number(config.get('max.message.bytes') ?? property('message.max.bytes')),
    maxAheadMs: isSince(generation, '3.9') ? Number(aheadMs) : Infinity,
  };
}

/**
 * Returns the message format (magic byte) in which a topic stores its messages.
 *
 * @param version - the message.format.version setting, such as "0.10.0-IV1". An empty string selects the newest format
 *   of the Kafka release. From Kafka 3.9 on, the setting is ignored and the newest format is always used.
 */
function formatOf(generation: Generation, version: string): MessageFormat {
  const newest = NEWEST_FORMAT[generation];
  if (isSince(generation, '3.9') || version === '') return newest;
  const wanted = /^0\.[89](\D|$)/.test(version) ? 0 : version.startsWith('0.10') ? 1 : 2;
  return wanted < newest ? wanted : newest;
}
