import { startCluster } from '../../support/cluster/startCluster';
import { JvmMember } from '../../support/jvm/JvmMember';
import { LocalMember } from '../../support/members/LocalMember';
import { ownersOf } from '../../support/ownership';
import { waitFor } from '../../support/waitFor';

const LIMIT_MS = 90_000;

it('a filter that only Java can evaluate makes our member release its partitions, so that the JVM member gets its share; ours returns when the JVM member leaves', async () => {
  const [group, topic] = ['refused', 'letters'];
  await using cluster = await startCluster({ on: 'real', kafka: '0.8.2.2', brokers: 1 });
  await using zookeeper = await cluster.zookeeper();
  await cluster.createTopic(topic, { partitions: 6 });
  const place = { zookeeperConnect: cluster.zookeeperConnect, group };
  await using ours = await LocalMember.start({
    ...place,
    topics: { [topic]: 1 },
    properties: { 'consumer.id': 'z' },
  });
  await waitFor(() => ours.owned.length === 6, { timeoutMs: LIMIT_MS, description: 'all partitions' });

  // The back-reference may refer to a group that has not matched. Java then fails to match; JavaScript matches the
  // empty string.
  const filter = { whitelist: '(l)(?:\\1|.*)' };
  await using jvm = await JvmMember.start({ ...place, filter, properties: { 'consumer.id': 'a' } });
  await waitFor(() => jvm.owned.size === 3, {
    timeoutMs: LIMIT_MS,
    description: 'the JVM member’s share',
    details: () => jvm.log,
  });
  expect(jvm.errors).toEqual([]);
  expect(ours.owned).toEqual([]);
  const owners = await ownersOf(zookeeper, group, [topic]);
  expect(new Set(owners.values())).toEqual(new Set([`${group}_a-0`]));
  expect(ours.eventsOf('rebalance:failed').at(-1)?.error).toMatchObject({
    code: 'REGISTRATION_INVALID',
    context: { path: `/consumers/${group}/ids/${group}_a` },
  });

  await jvm.stop();
  await waitFor(() => ours.owned.length === 6, { timeoutMs: LIMIT_MS, description: 'all partitions again' });
});
