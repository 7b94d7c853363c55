import { setTimeout as delay } from 'node:timers/promises';

import type { ConnectorConfig } from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import { LocalMember } from '../../support/members/LocalMember';
import { waitFor } from '../../support/waitFor';

/** Returns the size of the second batch of a backlog, if the first one waits for `slowWork`. */
async function secondSize(
  properties: Partial<ConnectorConfig>,
  slowWork: (member: LocalMember) => Promise<unknown>,
): Promise<number | undefined> {
  await using cluster = await startCluster({ topics: { t: 1 } });
  cluster.produce('t', Array<string>(2_000).fill('m'));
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
  void member.stream().forEachBatch(({ messages }) => sizes.push(messages.length) === 1 && slowWork(member));
  await waitFor(() => sizes.length > 1, { description: 'the second batch' });
  expect(sizes[0]).toBe(1_000);
  return sizes[1];
}

describe('a slow batch', () => {
  it('causes a cut if it does not fit the drain timeout', async () => {
    expect(await secondSize({}, () => delay(400))).toBeLessThan(250);
  });

  it.each<Partial<ConnectorConfig>>([
    { 'group.membership': 'none' },
    { 'rebalance.drain.timeout.ms': 0 },
    { 'max.poll.records': 1_000 },
  ])('causes no such cut with %j', async (properties) => {
    expect(await secondSize(properties, () => delay(400))).toBe(1_000);
  });

  it('causes a cut despite max.poll.records if it has cost the partitions', async () => {
    const size = await secondSize({ 'max.poll.records': 1_000, 'max.poll.interval.ms': 3_000 }, (member) =>
      waitFor(() => member.owned.length === 0, { description: 'the loss of the partition' }),
    );
    expect(size).toBeLessThanOrEqual(500);
  });
});
