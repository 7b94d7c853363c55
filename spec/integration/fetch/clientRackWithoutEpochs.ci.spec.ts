import { FETCH } from '../../../lib/kafka/protocol/fetch';
import { NO_EPOCH } from '../../../lib/kafka/protocol/leaderEpoch';
import { METADATA } from '../../../lib/kafka/protocol/metadata';
import { startCluster } from '../../support/cluster/startCluster';
import { TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import type { BrokerTaps } from '../../support/proxy/BrokerTaps';
import { TAPPED } from '../support/tappedCluster';

const [LEADER, FOLLOWER] = [2, 3];
const MANY = 1_000;
const HIGHEST = new Map([
  [FETCH.key, 11],
  [METADATA.key, 8],
]);
const topics = { t: { assignment: [[LEADER, FOLLOWER]] } };
const ZONES = {
  ...TAPPED,
  brokers: 3,
  brokerProperties: ({ id }: { id: number }) => ({
    'broker.rack': `zone-${id}`,
    'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector',
  }),
};

/** Offers the versions that Redpanda offered until late 2025. */
function lowerVersions(taps: BrokerTaps): void {
  for (const tap of taps.all) {
    tap.rewrite('ApiVersions', (response) => ({
      ...response,
      apiKeys: response.apiKeys.map((api) => ({
        ...api,
        maxVersion: HIGHEST.get(api.apiKey) ?? api.maxVersion,
      })),
    }));
  }
}

async function expectAllWithoutReset(member: LocalMember): Promise<void> {
  await member.untilReceived(2);
  expect(member.messages.map(({ value }) => value)).toEqual(['a', 'b']);
  expect(member.events.filter(({ event }) => event === 'offset:reset')).toMatchObject([
    { payload: { why: 'none' } },
  ]);
}

describe.each(['zookeeper', 'coordinator'] as const)(
  'client.rack with Metadata v8, in a %s group',
  (membership) => {
    it.concurrent('reads from the replica in its rack, and sends no leader epoch', async () => {
      await using cluster = await startCluster(ZONES);
      lowerVersions(cluster.taps);
      await using group = await TestGroup.on(cluster, { topics, membership });
      cluster.produce('t', ['a', 'b']);
      await expectAllWithoutReset(await group.join({ properties: { 'client.rack': `zone-${FOLLOWER}` } }));
      const first = { topics: [{ partitions: [{ fetchOffset: 0, currentLeaderEpoch: NO_EPOCH }] }] };
      expect(cluster.taps.of(LEADER).requests('Fetch')).toMatchObject([first]);
      expect(cluster.taps.of(FOLLOWER).requests('Fetch')[0]).toMatchObject(first);
    });

    it.concurrent.each(['follows', 'is cut off'])(
      'leaves a former leader that %s, without a reset',
      async (fate) => {
        await using cluster = await startCluster(ZONES);
        const { taps } = cluster;
        lowerVersions(taps);
        await using group = await TestGroup.on(cluster, { topics, membership });
        cluster.produce('t', ['a']);
        // No replica is in this rack, so the member reads from whichever broker it takes for the leader.
        const member = await group.join({
          properties: { 'client.rack': 'zone-1', 'metadata.max.age.ms': 1_000 },
        });
        await member.untilReceived(1);
        expect(taps.of(LEADER).requests('Fetch')[0]).toMatchObject({ rackId: 'zone-1' });

        if (fate === 'is cut off') cluster.isolateBroker(LEADER);
        else cluster.moveLeader('t', 0, FOLLOWER);
        await group.until('a fetch from the new leader', () => taps.of(FOLLOWER).fetchCount > 0);
        cluster.produce('t', ['b']);

        await expectAllWithoutReset(member);
      },
    );

    it.concurrent('does not let a former leader decide that the offset is out of range', async () => {
      await using cluster = await startCluster(ZONES);
      lowerVersions(cluster.taps);
      await using group = await TestGroup.on(cluster, { topics, membership });
      cluster.produce('t', ['a']);
      const member = await group.join({ properties: { 'client.rack': 'zone-1' } });
      await member.untilReceived(1);

      cluster.moveLeader('t', 0, FOLLOWER);
      const refusals = cluster.failNextRequest({
        api: 'Fetch',
        brokerId: LEADER,
        errorCode: 'OFFSET_OUT_OF_RANGE',
        times: MANY,
      });
      await group.until('a fetch from the new leader', () => cluster.taps.of(FOLLOWER).fetchCount > 0);
      cluster.produce('t', ['b']);

      await expectAllWithoutReset(member);
      expect(refusals.timesLeft).toBeLessThan(MANY);
    });
  },
);
