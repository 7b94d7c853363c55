import { startCluster } from '../../support/cluster/startCluster';
import { CommandedGroup } from '../../support/group/CommandedGroup';
import { columnsOf, containing, exportedRows } from '../../support/zkconsumer';

it('deletes the offsets of a switched group with their copy, so that the way back does not restore them', async () => {
  await using cluster = await startCluster({ topics: { old: 2 } });
  await using group = await CommandedGroup.on(cluster);
  await group.run('reset-offsets -t old --to-earliest --offsets-storage zookeeper --execute');
  await group.joinAndSwitch();
  expect(columnsOf(await group.run('members'), 'ASSIGNMENT')).toEqual(['t:0,1']);
  expect(await group.run('delete-offsets -t t --execute')).toMatchObject({
    code: 1,
    stderr: containing('GROUP_ACTIVE'),
  });
  expect(await group.run('delete-offsets -t old --execute')).toMatchObject({
    code: 0,
    stderr: containing('4 offsets from ZooKeeper and Kafka'),
  });
  expect(group.nodes).toContain(group.paths.owner('old', 0));
  expect(await group.run('verify')).toMatchObject({ code: 0 });
  expect(await group.run('migrate back --wait')).toMatchObject({ code: 0 });
  expect(exportedRows(await group.run('export-offsets'))).toBe('t,0,5\nt,1,5\n');
});
