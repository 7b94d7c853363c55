import { ConnectorError } from '../../../../lib/common/errors';
import { forgottenChroot } from '../../../../lib/group/migration/groupCluster';
import { MigrationNodes } from '../../../../lib/group/migration/MigrationNodes';
import { FakeSession } from '../../zookeeper/support/FakeSession';

describe('the search for a forgotten chroot', () => {
  it.each([
    ['names our cluster', { '/kafka/cluster/id': '{"id":"ours"}' }, '/kafka'],
    ['names no cluster, but has the group', { '/kafka/consumers/g': '' }, '/kafka'],
    [
      'has the group of another cluster',
      { '/kafka/cluster/id': '{"id":"x"}', '/kafka/consumers/g': '' },
      undefined,
    ],
    ['has only another group', { '/kafka/consumers/other': '' }, undefined],
  ])('decides whether the chroot is a node that %s', async (_, nodes, chroot) => {
    const zookeeper = new FakeSession();
    zookeeper.children = () => Promise.resolve(['hbase', 'kafka']);
    for (const [path, data] of Object.entries(nodes)) zookeeper.put(path, data, '0x0');
    expect(await forgottenChroot(new MigrationNodes(zookeeper.session, 'g'), 'ours')).toBe(chroot);
  });

  it('does not fail if the root may not be read', async () => {
    const zookeeper = new FakeSession();
    zookeeper.children = () => Promise.reject(new ConnectorError('NO_AUTH', 'denied'));
    expect(await forgottenChroot(new MigrationNodes(zookeeper.session, 'g'), 'ours')).toBeUndefined();
  });
});
