// Kafka counts the retention of a group that once had members from when the last one left. So the way back replaces it.
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { MigratingGroup, phasesOf, STORES } from '../../support/group/MigratingGroup';
import { FLAWLESS } from '../../support/group/TestGroup';
import { zkconsumer } from '../../support/zkconsumer';

const properties = { ...STORES.kafka, 'zookeeper.session.timeout.ms': 60_000, 'session.timeout.ms': 60_000 };

let cluster: EmbeddedCluster;
let group: MigratingGroup;

beforeEach(async () => {
  cluster = await startCluster({
    kafka: '3.9',
    zookeeperProperties: { maxSessionTimeout: '60000' },
  });
  group = await MigratingGroup.on(cluster, { partitions: 2, load: { pauseMs: 150 }, properties });
  await group.join();
  await group.switch();
  await group.settle();
});

afterEach(async () => {
  await group[Symbol.asyncDispose]();
  await cluster.stop();
});

/** Returns the warnings of the command. */
async function back(): Promise<string> {
  const where = `--group ${group.name} --zookeeper ${cluster.zookeeperConnect} -b ${cluster.bootstrapServers}`;
  const { code, stderr } = await zkconsumer(`migrate back --wait ${where}`);
  expect(code).toBe(0);
  await group.untilPhase('zookeeper');
  return stderr;
}

async function expectReplaced(): Promise<void> {
  await group.settle();
  expect(cluster.describeGroup(group.name)).toMatchObject({ protocolType: '' });
  expect(await group.end()).toEqual(FLAWLESS);
}

describe('the way back of a group with offsets in Kafka', () => {
  it('says what to do if the group may not be deleted, and that helps', async () => {
    cluster.failNextRequest({ api: 'DeleteGroups', errorCode: 'GROUP_AUTHORIZATION_FAILED' });
    expect(await back()).toContain('Delete permission');
    await group.settle();
    await group.switch();
    expect(await back()).not.toContain('Delete permission');
    await expectReplaced();
  });

  it('needs no members', async () => {
    for (const member of group.present) await group.leave(member);
    expect(await back()).not.toContain('Delete permission');
    await group.join({ properties: { 'group.membership': 'zookeeper' } });
    await expectReplaced();
  });

  it.each([
    ["reads on at ZooKeeper's offsets", false],
    ['keeps old members locked out', true],
  ])('%s if the copy fails after the deletion', async (_, hasOldMember) => {
    const first = group.present;
    const controller = await group.join();
    for (const member of first) await group.leave(member);
    const starting =
      hasOldMember && group.join({ name: 'old', properties: { 'group.membership': 'zookeeper' } });
    await group.until(
      'the old member',
      () => !hasOldMember || cluster.znodes().has(group.paths.id(`${group.name}_old`)),
    );
    const forget = controller.connector.on('migration:changed', ({ phase }) => {
      if (phase !== 'restoring') return;
      cluster.failNextRequest({ api: 'OffsetCommit', errorCode: 'COORDINATOR_NOT_AVAILABLE' });
      forget();
    });
    await back();
    await starting;
    expect(phasesOf(controller).includes('leaving')).toBe(!hasOldMember);
    await expectReplaced();
  });
});
