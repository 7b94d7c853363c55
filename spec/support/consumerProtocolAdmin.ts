import type { GroupDescription } from '../../lib/admin';
import type { BrokerAddress } from './cluster/clusterFiles';
import { LocalMember } from './members/LocalMember';
import { Producer } from './produce/Producer';
import { RunningMonitor } from './RunningMonitor';
import { columnsOf, containing, zkconsumer } from './zkconsumer';

/**
 * Checks the `zkconsumer` commands and the monitor on a group with `group.protocol=consumer`. The cluster must have the
 * topic `orders`, with two partitions.
 */
export async function expectCommandsToWork(brokers: readonly BrokerAddress[]): Promise<void> {
  const servers = brokers.map(({ host, port }) => `${host}:${port}`).join();
  const run = (line: string): ReturnType<typeof zkconsumer> =>
    zkconsumer(`${line} -b ${servers} --group modern`);
  const join = (group: string, protocol: 'classic' | 'consumer', more = {}): Promise<LocalMember> =>
    LocalMember.start({
      zookeeperConnect: '127.0.0.1:1',
      group,
      topics: { orders: 1 },
      properties: {
        'group.membership': 'coordinator',
        'group.protocol': protocol,
        'bootstrap.servers': servers,
        ...more,
      },
    });
  const producer = new Producer({ brokers, magic: 2 });
  try {
    for (const partition of [0, 1])
      await producer.send('orders', partition, [{ value: 'a' }, { value: 'b' }]);
  } finally {
    producer.close();
  }
  await using old = await join('old', 'classic');
  await using first = await join('modern', 'consumer');
  await Promise.all([old.untilReceived(4), first.untilReceived(4)]);
  await using monitor = await RunningMonitor.start(`-b ${servers}`);
  using page = await monitor.events('modern');
  await page.untilGroup(({ owners }) => owners.length === 1);

  await using second = await join('modern', 'consumer');
  const shared = await page.untilGroup(
    ({ summary, owners }) => summary.state === 'Stable' && owners.length === 2,
  );
  expect(shared).toMatchObject({
    summary: { protocol: 'consumer', members: 2 },
    assignor: 'uniform',
    findings: [],
  });
  expect(shared.changes.flatMap(({ joined }) => joined)).toHaveLength(1);
  expect(
    columnsOf(await zkconsumer(`groups -b ${servers}`), 'GROUP', 'PROTOCOL', 'STATE', 'MEMBERS').sort(),
  ).toEqual(['modern consumer Stable 2', 'old classic Stable 1']);
  const described = await run('describe');
  expect(columnsOf(described, 'OWNER').sort()).toEqual(
    shared.members.map(({ consumerId }) => consumerId).sort(),
  );
  expect(described.stderr).toContain('Coordinator group (group.protocol=consumer), Stable, 2 members.');
  expect(await run('verify')).toMatchObject({ code: 0, stdout: containing('that uniform chose') });
  const reset = 'reset-offsets --all-topics --to-offset 1 --execute';
  expect(await run(reset)).toMatchObject({ code: 1, stderr: containing('GROUP_ACTIVE') });

  await Promise.all([first.stop(), second.stop()]);
  expect(await run(reset)).toMatchObject({ code: 0 });
  const stopped: Partial<GroupDescription> = {
    protocol: 'consumer',
    state: 'Empty',
    lag: 2,
    isLagComplete: true,
  };
  expect(JSON.parse((await run('describe --json')).stdout)).toMatchObject(stopped);
  expect(
    (await page.untilGroup(({ summary }) => summary.lag === 2 && summary.members === 0)).summary,
  ).toMatchObject(stopped);
  await using third = await join('modern', 'consumer');
  await third.untilReceived(2);
  expect(third.messages.map(({ value }) => value)).toEqual(['b', 'b']);

  await using late = await join('modern', 'classic', { 'client.id': 'late', 'heartbeat.interval.ms': 100 });
  expect((await run('describe')).stderr).toContain('Members with group.protocol=classic: late at 127.0.0.1.');
  await late.stop();
  await third.connector.removeMessageStreams(['orders']);
  await page.untilGroup(({ summary }) => summary.unsubscribed.join() === 'orders');
  await third.stop();
  expect(await run('delete-group --execute')).toMatchObject({ code: 0 });
  await page.until('group', ({ exists }) => !exists);

  await using away = await join('modern', 'consumer', { 'group.instance.id': 'pod-1' });
  await away.stop();
  expect(
    (await page.untilGroup(({ members }) => members.some(({ isAway }) => isAway))).members,
  ).toMatchObject([{ consumerId: containing('pod-1-'), instanceId: 'pod-1', protocol: 'consumer' }]);
  expect((await run('describe')).stderr).toContain('keep their partitions: pod-1 at 127.0.0.1.');
  expect(await run('verify')).toMatchObject({ stdout: containing('static members have shut down (pod-1)') });
}
