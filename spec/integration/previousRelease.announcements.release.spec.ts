import path from 'node:path';

import type * as Admin from '../../lib/admin';
import { startCluster } from '../support/cluster/startCluster';
import { ZookeeperAdmin } from '../support/cluster/ZookeeperAdmin';
import { TestGroup } from '../support/group/TestGroup';
import { hangInFirstMessage, joinWithDefaults } from '../support/members/joinWithDefaults';
import { memberScriptOf, sourcesOf } from '../support/members/memberScriptOf';
import { LAST_OF_VERSION_1 } from '../support/previousRelease';
import { LONG_TIMEOUT } from '../support/zkconsumer';

describe('beside the announcement of a current member, version 1.5.1', () => {
  it('takes over a partition whose handler hangs after a drain of 2 s', async () => {
    await using cluster = await startCluster();
    await using group = await TestGroup.on(cluster, { partitions: 1 });
    cluster.produce(group.topic, ['unfinished']);
    const current = await joinWithDefaults(group, 'b');
    await using _ = await hangInFirstMessage(current);

    const old = await group.joinProcess({
      name: 'a',
      script: await memberScriptOf(LAST_OF_VERSION_1),
    });
    await group.until('the message', () => old.messages.length > 0);

    expect(old.messages).toMatchObject([{ offset: 0, value: 'unfinished' }]);
    expect(old.errors).toEqual([]);
    expect(current.logged).toContainEqual(
      expect.stringMatching(/takes longer than 2000 ms, .* 1\.x members/),
    );
  });

  it('describes, verifies and deletes the group with its admin tools', async () => {
    await using cluster = await startCluster();
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    await using zookeeper = await ZookeeperAdmin.connect(group.zookeeperConnect);
    const sources = await sourcesOf(LAST_OF_VERSION_1);
    const { GroupAdmin } = jest.requireActual<typeof Admin>(path.join(sources, 'lib/admin'));
    const admin = new GroupAdmin({ 'zookeeper.connect': group.zookeeperConnect }, LONG_TIMEOUT);
    const { connector } = await joinWithDefaults(group, 'a');
    expect(await zookeeper.children(group.paths.announcements)).toEqual([connector.consumerId]);

    expect(await admin.describeGroup(group.name)).toMatchObject({ members: 1 });
    expect(await admin.verifyGroup(group.name)).toMatchObject({ ok: true });
    await expect(admin.deleteGroup(group.name)).rejects.toMatchObject({ code: 'GROUP_ACTIVE' });

    await connector.shutdown();
    await admin.deleteGroup(group.name);
    expect(await zookeeper.exists(group.paths.root)).toBe(false);
  });
});
