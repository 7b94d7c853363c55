import { startCluster } from '../../support/cluster/startCluster';
import { joinStatic } from '../../support/members/joinStatic';
import { columnsOf, containing, zkconsumer } from '../../support/zkconsumer';

it.each([
  ['classic', '-'],
  ['consumer', 'away'],
] as const)('lists and removes a static member with group.protocol=%s', async (protocol, mark) => {
  await using cluster = await startCluster({ kafka: '4', topics: { orders: 2 } });
  const run = (line: string): ReturnType<typeof zkconsumer> =>
    zkconsumer(`${line} -b ${cluster.bootstrapServers} -G ${protocol}`);
  await using member = await joinStatic(cluster.bootstrapServers, protocol, 'pod-1');
  await member.stop();
  expect(await run('remove-member --instance-id pod-2 --execute')).toMatchObject({
    code: 2,
    stderr: containing('it has "pod-1"'),
  });
  expect(await run('remove-member --instance-id pod-1')).toMatchObject({
    code: 0,
    stderr: containing('Nothing has changed'),
  });
  const remove = 'remove-member --instance-id pod-1 --execute';
  cluster.failNextRequest({ api: 'LeaveGroup', errorCode: 'GROUP_AUTHORIZATION_FAILED' });
  expect(await run(remove)).toMatchObject({ code: 1, stderr: containing('needs Read permission') });
  expect(columnsOf(await run('members'), 'INSTANCE-ID', 'PROTOCOL', 'MARKS', 'ASSIGNMENT')).toEqual([
    `pod-1 ${protocol} ${mark} orders:0,1`,
  ]);

  expect(await run(remove)).toMatchObject({ code: 0 });
  expect(JSON.parse((await run('members --json')).stdout)).toEqual({
    group: protocol,
    members: [],
    errors: [],
  });
});
