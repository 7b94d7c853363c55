import { setTimeout as delay } from 'node:timers/promises';

import type { ConnectorConfig } from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import { LocalMember } from '../../support/members/LocalMember';
import { waitFor } from '../../support/waitFor';

/** Returns the sizes of the first three batches of a backlog, if the second one waits for `slowWork`. */
async function firstSizes(
  properties: Partial<ConnectorConfig>,
  slowWork: (member: LocalMember) => Promise<unknown>,
): Promise<number[]> {
  await using cluster = await startCluster({ topics: { t: 1 } });
  cluster.produce('t', Array<string>(3_000).fill('m'));
  await using member = await LocalMember.start({
    zookeeperConnect: cluster.zookeeperConnect,
    group: 'g',
    topics: { t: 1 },
    consume: false,
    properties: {
      'group.membership': 'coordinator',
      'bootstrap.servers': cluster.bootstrapServers,
      // A busy machine must not cause a cut for a blocked event loop.
      'session.timeout.ms': 60_000,
      'rebalance.drain.timeout.ms': 200,
      ...properties,
    },
  });
  const sizes: number[] = [];
  void member.stream().forEachBatch(({ messages }) => sizes.push(messages.length) === 2 && slowWork(member));
  await waitFor(() => sizes.length > 2, { description: 'the third batch' });
  return sizes.slice(0, 3);
}

describe('a slow batch', () => {
  it('follows a small first one, and causes a cut if it does not fit the drain timeout', async () => {
    const [first, slow = 0, next] = await firstSizes({}, () => delay(400));
    expect(first).toBe(32);
    expect(next).toBeLessThan(slow / 4);
  });

  it.each<Partial<ConnectorConfig>>([
    { 'group.membership': 'none' },
    { 'rebalance.drain.timeout.ms': 0 },
    { 'max.poll.records': 1_000 },
  ])('follows a full first one, and causes no such cut with %j', async (properties) => {
    expect(await firstSizes(properties, () => delay(400))).toEqual([1_000, 1_000, 1_000]);
  });

  it('causes a cut despite max.poll.records if it has cost the partitions', async () => {
    const [, , size] = await firstSizes(
      { 'max.poll.records': 1_000, 'max.poll.interval.ms': 3_000 },
      (member) => waitFor(() => member.owned.length === 0, { description: 'the loss of the partition' }),
    );
    expect(size).toBeLessThanOrEqual(500);
  });
});

it('a batch that blocks the event loop is cut to fit the session that ZooKeeper has granted', async () => {
  await using cluster = await startCluster({
    topics: { t: 1 },
    zookeeperProperties: { maxSessionTimeout: '6000' },
  });
  cluster.produce('t', Array<string>(200).fill('m'));
  await using member = await LocalMember.start({
    zookeeperConnect: cluster.zookeeperConnect,
    group: 'g',
    topics: { t: 1 },
    consume: false,
    properties: { 'zookeeper.session.timeout.ms': 600_000, 'max.poll.records': 100 },
  });
  const sizes: number[] = [];
  for await (const { messages } of member.stream().batches()) {
    if (sizes.push(messages.length) === 2) break;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_000);
  }
  expect(sizes[0]).toBe(100);
  expect(sizes[1]).toBeLessThan(50);
});
