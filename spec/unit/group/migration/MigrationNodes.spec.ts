import { MigrationNodes } from '../../../../lib/group/migration/MigrationNodes';
import { setUpClient } from '../../../../lib/setUpClient';
import { startCluster } from '../../../support/cluster/startCluster';
import { ZookeeperTap } from '../../../support/proxy/ZookeeperTap';

describe('the dummy registration that triggers a rebalance', () => {
  /** Triggers a rebalance. Returns the requests for the dummy, and the members that are registered afterwards. */
  async function trigger(disturb?: (tap: ZookeeperTap) => Promise<void>) {
    await using cluster = await startCluster({ brokers: 0 });
    await using tap = await ZookeeperTap.start(cluster);
    const settings = { 'group.id': 'g', 'zookeeper.connect': tap.connectString };
    const { openSession, logger } = setUpClient(settings, { logger: null });
    const session = await openSession({ logger, onWatch: jest.fn(), onState: jest.fn() }, null);
    try {
      const nodes = new MigrationNodes(session, 'g');
      await session.createWithParents(nodes.paths.ids, null, 'persistent');
      await Promise.all([disturb?.(tap), nodes.triggerRebalance()]);
      const requests = tap.records.filter(({ path }) => path?.includes('/ids/') === true).map(({ op }) => op);
      return { requests, members: await nodes.members() };
    } finally {
      await session.close();
    }
  }

  it('is created and deleted with two requests', async () => {
    expect(await trigger()).toEqual({ requests: ['create', 'delete'], members: [] });
  });

  it('does not stay if the connection is lost before the responses arrive', async () => {
    const { members } = await trigger(async (tap) => {
      const responses = tap.hold(({ op }) => op === 'create');
      await responses.held;
      tap.proxy.cut();
      responses.release();
    });
    expect(members).toEqual([]);
  });
});
