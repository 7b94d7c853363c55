import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { LocalMember } from '../../support/members/LocalMember';
import { waitFor } from '../../support/waitFor';

const PARTITIONS = 4;
const MANY = 1_000;
const RACKS = ['a', 'b'];
const FAR = 1;
const NEAR = 2;

describe.each(['zookeeper', 'coordinator'] as const)('client.rack with group.membership=%s', (membership) => {
  const produced: string[] = [];

  /** A message in each partition. */
  function produce(cluster: EmbeddedCluster): void {
    const messages = Array.from({ length: PARTITIONS }, (_, partition) => ({
      value: `${produced.length + partition}`,
      partition,
    }));
    cluster.produce('t', messages);
    produced.push(...messages.map(({ value }) => value));
  }

  it('reads from the broker in its rack, and from the others when that one stops', async () => {
    await using cluster = await startCluster({
      brokers: 2,
      topics: { t: { partitions: PARTITIONS, replicas: 2 } },
      brokerProperties: ({ id }) => ({
        'broker.rack': RACKS[id - 1] ?? '',
        'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector',
      }),
    });
    await using member = await LocalMember.start({
      zookeeperConnect: cluster.zookeeperConnect,
      group: 'g',
      topics: { t: 1 },
      properties: {
        'bootstrap.servers': cluster.bootstrapServers,
        'group.membership': membership,
        'client.rack': 'b',
      },
    });
    const allReceived = (): Promise<unknown> =>
      waitFor(() => member.messages.length >= produced.length, {
        description: `${produced.length} messages`,
        details: () => JSON.stringify(member.events.slice(-8)),
      });
    produce(cluster);
    await allReceived();
    expect(cluster.describeTopic('t').map(({ leader }) => leader)).toContain(FAR);
    const farFetches = cluster.failNextRequest({
      api: 'Fetch',
      brokerId: FAR,
      errorCode: 'KAFKA_STORAGE_ERROR',
      times: MANY,
    });
    produce(cluster);
    await allReceived();
    expect(farFetches.timesLeft).toBe(MANY);
    farFetches.cancel();
    await cluster.stopBroker(NEAR);
    produce(cluster);
    await allReceived();
    expect(member.messages.map(({ value }) => value).sort()).toEqual([...produced].sort());
    const resets = member.events.flatMap(({ event, payload }) =>
      event === 'offset:reset' ? [payload.why] : [],
    );
    expect(new Set(resets)).toEqual(new Set(['none']));
  });
});
