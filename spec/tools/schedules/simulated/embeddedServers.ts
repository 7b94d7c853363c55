import { EmbeddedCluster } from '../../../../lib/testing';
import { BROKERS, RETENTION_MS, type Schedule } from '../plan/Schedule';
import { consumerProtocolTimes, OFFSETS_TOPIC_SIZE, type Servers } from '../play/World';

/** With a simulated clock, waiting costs nothing, so the times are the defaults of real servers. */
export async function embeddedServers({
  seed,
  kafka,
  zookeepers,
  group,
  faults,
  hasExpiry,
}: Schedule): Promise<Servers> {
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
      // Old brokers would create a deleted topic for a member that has not noticed the deletion yet.
      'auto.create.topics.enable': String(faults.every(({ kind }) => kind !== 'recreate topic')),
      ...(hasInitialDelay && { 'group.initial.rebalance.delay.ms': '3000' }),
    },
  });
  return {
    cluster,
    embedded: cluster,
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
