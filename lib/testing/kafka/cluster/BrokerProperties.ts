import { rightNames } from '../../../common/wrongArguments';
import type { Generation } from '../protocol/Generation';
import { consumerSettings } from './consumerSettings';

type Default = string | Readonly<Record<Generation, string>>;

/** Java's Long.MAX_VALUE, which Kafka uses as the default of settings that have no limit. */
const NO_LIMIT = '9223372036854775807';

/** The broker properties that have an effect on embedded brokers, with Kafka's default values. */
const KNOWN: Readonly<Record<string, Default>> = {
  'advertised.host.name': '',
  'advertised.listeners': '',
  'advertised.port': '',
  'auto.create.topics.enable': 'true',
  'broker.rack': '',
  'default.replication.factor': '1',
  'delete.topic.enable': {
    '0.8': 'false',
    '0.9': 'false',
    '0.10.2': 'false',
    '1.1': 'true',
    '3.9': 'true',
    '4': 'true',
  },
  'fetch.max.bytes': '57671680',
  'group.consumer.assignors': 'uniform,range',
  'group.consumer.heartbeat.interval.ms': '5000',
  'group.consumer.max.heartbeat.interval.ms': '15000',
  'group.consumer.max.session.timeout.ms': '60000',
  'group.consumer.max.size': '2147483647',
  'group.consumer.migration.policy': 'bidirectional',
  'group.consumer.min.heartbeat.interval.ms': '5000',
  'group.consumer.min.session.timeout.ms': '45000',
  'group.consumer.session.timeout.ms': '45000',
  'group.coordinator.rebalance.protocols': 'classic,consumer',
  'group.initial.rebalance.delay.ms': '3000',
  'group.max.session.timeout.ms': {
    '0.8': '30000',
    '0.9': '30000',
    '0.10.2': '300000',
    '1.1': '300000',
    '3.9': '1800000',
    '4': '1800000',
  },
  'group.min.session.timeout.ms': '6000',
  'log.message.format.version': '',
  'log.message.timestamp.after.max.ms': {
    '0.8': NO_LIMIT,
    '0.9': NO_LIMIT,
    '0.10.2': NO_LIMIT,
    '1.1': NO_LIMIT,
    '3.9': NO_LIMIT,
    '4': '3600000',
  },
  'log.message.timestamp.type': 'CreateTime',
  'max.incremental.fetch.session.cache.slots': '1000',
  'message.max.bytes': {
    '0.8': '1000012',
    '0.9': '1000012',
    '0.10.2': '1000012',
    '1.1': '1000012',
    '3.9': '1048588',
    '4': '1048588',
  },
  'min.insync.replicas': '1',
  'num.partitions': '1',
  'offset.metadata.max.bytes': '4096',
  'offsets.retention.check.interval.ms': '600000',
  'offsets.retention.minutes': {
    '0.8': '1440',
    '0.9': '1440',
    '0.10.2': '1440',
    '1.1': '1440',
    '3.9': '10080',
    '4': '10080',
  },
  'offsets.topic.num.partitions': '50',
  'offsets.topic.replication.factor': '3',
  'replica.selector.class': '',
  'unclean.leader.election.enable': {
    '0.8': 'true',
    '0.9': 'true',
    '0.10.2': 'true',
    '1.1': 'false',
    '3.9': 'false',
    '4': 'false',
  },
};

/**
 * Broker properties that are accepted but ignored. They configure things that embedded brokers do not have, such as
 * disk storage, replica lag, threads and transactions.
 */
const WITHOUT_EFFECT: readonly string[] = [
  'auto.leader.rebalance.enable',
  'background.threads',
  'controlled.shutdown.enable',
  'inter.broker.protocol.version',
  'log.cleaner.dedupe.buffer.size',
  'log.cleaner.enable',
  'log.dirs',
  'log.index.size.max.bytes',
  'log.initial.task.delay.ms',
  'log.retention.check.interval.ms',
  'log.retention.hours',
  'log.segment.bytes',
  'num.io.threads',
  'num.network.threads',
  'num.replica.fetchers',
  'replica.lag.time.max.ms',
  'transaction.state.log.min.isr',
  'transaction.state.log.num.partitions',
  'transaction.state.log.replication.factor',
  'zookeeper.connection.timeout.ms',
  'zookeeper.session.timeout.ms',
];

/** The value of `replica.selector.class` that lets consumers fetch from a replica in their own rack. */
export const RACK_AWARE = 'org.apache.kafka.common.replica.RackAwareReplicaSelector';

/** The settings of one broker, as they would appear in its server.properties file. */
export class BrokerProperties {
  readonly #generation: Generation;
  readonly #given: Readonly<Record<string, string>>;

  /**
   * Validates the given properties.
   * @throws RangeError for an invalid value or an unknown name; in the latter case, the message suggests valid names
   */
  constructor(generation: Generation, given: Readonly<Record<string, string>> = {}) {
    this.#generation = generation;
    this.#given = given;
    const names = Object.keys(given);
    const unknown = names.filter((name) => !Object.hasOwn(KNOWN, name) && !WITHOUT_EFFECT.includes(name));
    if (unknown.length > 0) {
      const known = [...Object.keys(KNOWN), ...WITHOUT_EFFECT].sort();
      const problems = unknown.map(
        (name) => `embedded brokers do not know ${name} in server.properties${rightNames(name, known)}`,
      );
      throw new RangeError(problems.join('\n'));
    }
    for (const name of names) if (Object.hasOwn(KNOWN, name)) this.#check(name);
    consumerSettings({ property: (name) => this.get(name) });
  }

  /** Returns the configured value of a property, or Kafka's default. Returns '' if the property has neither. */
  get(name: string): string {
    return this.#given[name] ?? this.#defaultOf(name);
  }

  #check(name: string): void {
    const value = this.get(name);
    const usual = this.#defaultOf(name);
    const isNumber = /^\d+$/.test(usual) || name === 'advertised.port';
    if (isNumber && !/^\d+$/.test(value)) {
      throw new RangeError(`${name} must be a whole number, not ${JSON.stringify(value)}`);
    }
    if (name.startsWith('offsets.retention.') && Number(value) === 0) {
      throw new RangeError(`${name} must be at least 1`);
    }
    if (name === 'replica.selector.class' && value !== '' && value !== RACK_AWARE) {
      throw new RangeError(`${name} must be ${RACK_AWARE}, not ${JSON.stringify(value)}`);
    }
    const isBoolean = usual === 'true' || usual === 'false';
    if (isBoolean && value !== 'true' && value !== 'false') {
      throw new RangeError(`${name} must be true or false, not ${JSON.stringify(value)}`);
    }
  }

  #defaultOf(name: string): string {
    const known = KNOWN[name];
    if (known === undefined) throw new RangeError(`Embedded brokers do not use ${name}`);
    return typeof known === 'string' ? known : known[this.#generation];
  }
}
