import { startCluster } from '../../support/cluster/startCluster';
import { committedOf, GROUP_G } from '../../support/group/embeddedGroup';
import { TestGroup } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import { LocalMember } from '../../support/members/LocalMember';
import { ZookeeperTap } from '../../support/proxy/ZookeeperTap';
import { zkconsumer } from '../../support/zkconsumer';

describe('a member that joins during a reset', () => {
  it('fails the command in a ZooKeeper group, because it may have read the old offsets', async () => {
    await using cluster = await startCluster({ kafka: '3.9', topics: { t: 1 } });
    await using tap = await ZookeeperTap.start(cluster);
    const writing = tap.hold(({ op }) => op === 'setData');
    const reset = zkconsumer(
      `reset-offsets --zookeeper ${tap.connectString} -G g --topic t --to-latest --offsets-storage zookeeper --execute`,
    );
    await writing.held;
    await using member = await LocalMember.start({
      zookeeperConnect: cluster.zookeeperConnect,
      group: 'g',
      topics: { t: 1 },
    });
    writing.release();
    expect(await reset).toEqual({
      code: 1,
      stdout: '',
      stderr: withKeywords('member joined'),
    });
    expect(member.owned).toEqual(['t/0']);
  });

  it('fails the command in a coordinator group, whose offsets stay as they were', async () => {
    await using cluster = await startCluster({ kafka: '3.9', taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1 } });
    cluster.produce('t', ['unread']);
    const line = `reset-offsets --bootstrap-server ${cluster.taps.of(1).proxy.address} -G g --topic t --offsets-storage kafka --execute`;
    expect(await zkconsumer(`${line} --to-earliest`)).toMatchObject({ code: 0 });
    // The command asks for the ends of the log after it has found the group empty.
    const lookup = cluster.taps.of(1).hold('ListOffsets');
    const reset = zkconsumer(`${line} --to-latest`);
    await lookup.arrived;
    await group.join({ name: 'late', consume: false });
    lookup.release();
    expect(await reset).toEqual({
      code: 1,
      stdout: '',
      stderr: withKeywords('has members'),
    });
    expect(committedOf(group)).toEqual([0]);
  });
});
