// The brokers still need ZooKeeper, so it is turned off only for the members.
import { zookeeper } from '../../support/cluster/useCluster';
import { phasesOf } from '../../support/group/MigratingGroup';
import { FLAWLESS } from '../../support/group/TestGroup';
import { containing } from '../../support/zkconsumer';
import { newGroup, onEachRelease, tapFor, type Group } from '../support/migration';

async function moveTo(phase: 'coordinator' | 'finished', group: Group): Promise<void> {
  await group.switch();
  await group.settle();
  if (phase === 'finished') await group.finish();
}

/** A member that cannot reach ZooKeeper must not start, and must not disturb the others. */
async function expectRefusal(group: Group): Promise<void> {
  const tap = await tapFor(group);
  await tap.proxy.refuse();
  const properties = { 'zookeeper.connection.timeout.ms': 4_000 };
  const member = group.prepare({ zookeeperConnect: tap.connectString, properties });
  await expect(member.start()).rejects.toMatchObject({
    code: 'ZOOKEEPER_UNREACHABLE',
    message: containing('If you know that it has, set group.membership=coordinator'),
  });
  expect(phasesOf(member)).toEqual([]);
  await group.leave(member);
  await group.settle();
}

onEachRelease(() => {
  describe('without ZooKeeper', () => {
    it.concurrent.each([
      ['coordinator', true],
      ['finished', true],
      ['coordinator', false],
    ] as const)(
      'members read on and restart in the phase %s (auto.commit.enable=%s)',
      async (phase, commits) => {
        await using group = await newGroup({ partitions: 2, properties: { 'auto.commit.enable': commits } });
        const { proxy, connectString: zookeeperConnect } = await tapFor(group);
        const first = await group.join({ zookeeperConnect });
        await moveTo(phase, group);
        await proxy.refuse();
        await group.settle();

        const second = await group.join({ zookeeperConnect });
        await group.settle();
        await group.leave(first);
        await group.leave(second);
        const third = await group.join({ zookeeperConnect });
        await group.settle();
        expect(third.connector.health()).toEqual({ ok: true, problems: [], migrationPhase: phase });
        // This application never commits.
        if (!commits) group.excuse(({ by }) => by.length);
        expect(await group.end()).toEqual(FLAWLESS);
      },
    );

    it.concurrent('a member that has started goes back with the others once ZooKeeper is there', async () => {
      await using group = await newGroup({ partitions: 2 });
      await group.join();
      await moveTo('coordinator', group);
      const { proxy, connectString: zookeeperConnect } = await tapFor(group);
      await proxy.refuse();
      await group.join({ zookeeperConnect });
      await group.settle();
      await proxy.accept();
      await group.back();
      await group.settle();
      expect(await group.end()).toEqual(FLAWLESS);
    });

    it.concurrent('a member refuses to start before the switch, although Kafka has offsets', async () => {
      await using group = await newGroup({ partitions: 2, store: 'kafka' });
      const member = await group.join();
      await group.settle();
      await member.connector.commitOffsets();
      await expectRefusal(group);
      expect(await group.end()).toEqual(FLAWLESS);
    });

    it.concurrent.each(['zookeeper', 'kafka'] as const)(
      'a member refuses to start after the way back to %s',
      async (store) => {
        await using group = await newGroup({ partitions: 2, store });
        await group.join();
        await moveTo('coordinator', group);
        await group.back();
        await expectRefusal(group);
        expect(await group.end()).toEqual(FLAWLESS);
      },
    );

    it.concurrent(
      'a member refuses to start once other members have replaced all phase metadata',
      async () => {
        await using group = await newGroup({ partitions: 2 });
        const first = await group.join();
        await moveTo('coordinator', group);
        await group.leave(first);
        const second = await group.join({ properties: { 'group.membership': 'coordinator' } });
        await group.settle();
        await second.connector.commitOffsets();
        await expectRefusal(group);
        expect(await group.end()).toEqual(FLAWLESS);
      },
    );
  });

  it.concurrent('a member that starts after finish leaves nothing in ZooKeeper', async () => {
    await using group = await newGroup({ partitions: 2 });
    const first = await group.join();
    await moveTo('finished', group);
    await group.leave(first);
    const second = await group.join();
    await group.settle();
    expect(phasesOf(second)).toEqual(['finished']);
    expect(await group.end()).toEqual(FLAWLESS);
    expect(await zookeeper.exists(group.paths.root)).toBe(false);
  });
});
