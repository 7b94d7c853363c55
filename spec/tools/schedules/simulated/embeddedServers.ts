import { EmbeddedCluster } from '../../../../lib/testing';
import { EmbeddedKafka } from '../../../../lib/testing/kafka/EmbeddedKafka';
import { BROKERS, GROUP, RETENTION_MS, type Schedule } from '../plan/Schedule';
import { consumerProtocolTimes, OFFSETS_TOPIC_SIZE, type EmbeddedServers } from '../play/World';
import { appendGap, hideOpenTransactions, reportAbortedTransactions } from './gaps';
import { BROKER_NAME } from './SimulatedNames';

type ClusterPlan = Pick<Schedule, 'seed' | 'kafka' | 'zookeepers' | 'group' | 'hasExpiry' | 'hasNames'> & {
  readonly deletesTopics: boolean;
};

/**
 * The `EmbeddedKafka` of each cluster that is starting, captured by the patch of `EmbeddedKafka.prototype.start` below.
 * This file needs the brokers' logs and offset stores, which `EmbeddedCluster` does not expose.
 */
const starting: EmbeddedKafka[] = [];
const startBrokers = Reflect.get(EmbeddedKafka.prototype, 'start');
EmbeddedKafka.prototype.start = function (this: EmbeddedKafka) {
  starting.push(this);
  return startBrokers.call(this);
};
hideOpenTransactions();
reportAbortedTransactions();

export function embeddedServers(schedule: Schedule): Promise<EmbeddedServers> {
  return start({ ...schedule, deletesTopics: schedule.faults.some(({ kind }) => kind === 'recreate topic') });
}

/**
 * Starts an embedded cluster. It uses the same ZooKeeper `tickTime` and `group.initial.rebalance.delay.ms` as real
 * servers, because waiting costs nothing with a simulated clock.
 */
async function start({
  seed,
  kafka,
  zookeepers,
  group,
  hasExpiry,
  hasNames = false,
  deletesTopics,
}: ClusterPlan): Promise<EmbeddedServers> {
  const hasInitialDelay = ['1.1', '3.9', '4'].includes(kafka);
  const cluster = await EmbeddedCluster.start({
    seed,
    kafka,
    zookeepers,
    brokers: BROKERS.length,
    zookeeperProperties: { tickTime: 3000 },
    brokerProperties: {
      ...OFFSETS_TOPIC_SIZE,
      ...(group.hasConsumerProtocol === true && consumerProtocolTimes(group)),
      ...(hasExpiry && {
        'offsets.retention.minutes': String(RETENTION_MS / 60_000),
        'offsets.retention.check.interval.ms': '1000',
      }),
      ...(hasNames && { 'advertised.host.name': BROKER_NAME }),
      // Turn off automatic topic creation if the run deletes topics. Otherwise old brokers would recreate a deleted
      // topic for a member that has not noticed the deletion yet.
      'auto.create.topics.enable': String(!deletesTopics),
      ...(hasInitialDelay && { 'group.initial.rebalance.delay.ms': '3000' }),
    },
  });
  const brokers = starting.pop();
  return {
    cluster,
    embedded: cluster,
    leaveGap(kind, topic, partition) {
      const log = brokers?.topics.get(topic)?.partitions[partition]?.log;
      if (log === undefined) throw new Error(`There is no partition ${topic}/${partition}`);
      const offset = log.endOffset;
      appendGap(log, kind);
      return { offset, size: log.endOffset - offset };
    },
    commitElsewhere(partition, offset) {
      const [topic = '', number] = partition.split('/');
      const stored = { offset, leaderEpoch: -1, metadata: '', commitTimestamp: Date.now() };
      brokers?.groups.offsets.set(GROUP, topic, Number(number), stored);
    },
    startAnother: (scene) => start({ ...scene, zookeepers: 1, hasExpiry: false, deletesTopics: true }),
    untilRecovered: () => undefined,
    moveLeaders(topic) {
      for (const [partition, { leader }] of cluster.describeTopic(topic).entries()) {
        cluster.moveLeader(topic, partition, (leader % BROKERS.length) + 1);
      }
    },
    produce(topic, partition, messages, isCompressed) {
      const placed = messages.map((message) => ({ ...message, partition }));
      const [first] = cluster.produce(topic, placed, { compression: isCompressed ? 'snappy' : 'none' });
      return Promise.resolve(first?.offset ?? 0);
    },
    stop: () => cluster.stop(),
  };
}
