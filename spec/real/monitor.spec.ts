import type { GroupDescription, Verdict } from '../../lib/admin';
import { isFullyRead } from '../../lib/cli/monitor/views';
import { startCluster } from '../support/cluster/startCluster';
import { LocalMember } from '../support/members/LocalMember';
import { Producer } from '../support/produce/Producer';
import { report } from '../support/report';
import { RunningMonitor } from '../support/RunningMonitor';
import { waitFor } from '../support/waitFor';
import { containing, zkconsumer } from '../support/zkconsumer';

/* The monitor and the other tools on a real cluster with ZooKeeper. */

const OUTAGE_MS = 45_000;

const messages = (count: number): { value: string }[] =>
  Array.from({ length: count }, (_, n) => ({ value: String(n) }));

it('shows the lag that a stopped group will read in a recreated topic, and refuses resets that skip it', async () => {
  await using cluster = await startCluster({ on: 'real', kafka: '3.9.1' });
  const { zookeeperConnect } = cluster;
  const address = `--zookeeper ${zookeeperConnect} --group g`;
  const createWith = async (count: number): Promise<void> => {
    await cluster.createTopic('t');
    await using producer = new Producer({ brokers: cluster.brokers, magic: 2 });
    await producer.send('t', 0, messages(count));
  };
  const read = async (count: number): Promise<number | undefined> => {
    await using member = await LocalMember.start({ zookeeperConnect, group: 'g', topics: { t: 1 } });
    await member.untilReceived(count);
    return member.messages[0]?.offset;
  };
  await createWith(100);
  await read(100);
  await cluster.deleteTopic('t');
  await createWith(110);

  await using monitor = await RunningMonitor.start(address);
  using events = await monitor.events();
  expect((await events.until('groups')).groups).toMatchObject([{ lag: 110, recreated: 1 }]);
  expect((await monitor.request('/metrics')).body).toContain('_lag_sum{consumergroup="g",topic="t"} 110\n');
  const described = JSON.parse((await zkconsumer(`describe ${address} --json`)).stdout) as GroupDescription;
  expect(described.partitions).toMatchObject([{ lag: 110, marks: ['unowned', 'recreated'] }]);
  expect((await zkconsumer(`export-offsets ${address}`)).stderr).toContain('If it was created again');
  expect(await zkconsumer(`reset-offsets ${address} -t t --shift-by -2 --execute`)).toMatchObject({
    code: 2,
    stderr: containing('belong to an earlier topic'),
  });

  expect(await read(110)).toBe(0);
  await events.until('groups', ({ groups: [row] }) => row?.lag === 0 && row.recreated === 0);
});

it('calls a group that hung in an outage of ZooKeeper stalled, and raises no alarm for a healthy one', async () => {
  await using cluster = await startCluster({ on: 'real', kafka: '3.9.1' });
  await cluster.createTopic('t');
  await using producer = new Producer({ brokers: cluster.brokers, magic: 2 });
  const { zookeeperConnect } = cluster;
  const options = { zookeeperConnect, topics: { t: 1 }, properties: { 'auto.commit.interval.ms': 1000 } };
  const hang = { until: Promise.resolve(), end: (): void => undefined };
  await using _healthy = await LocalMember.start({ ...options, group: 'healthy' });
  await using _hung = await LocalMember.start({ ...options, group: 'hung', handle: () => hang.until });
  using _hang = { [Symbol.dispose]: () => hang.end() };
  await using monitor = await RunningMonitor.start(
    `--zookeeper ${zookeeperConnect} --interval 1 --timeout 6000`,
  );
  using events = await monitor.events();
  const produceUntil = (description: string, isDone: () => boolean): Promise<unknown> =>
    waitFor(
      async () => {
        await producer.send('t', 0, messages(1));
        return isDone();
      },
      { description, timeoutMs: 240_000, intervalMs: 200, details: () => monitor.command.stderr },
    );
  const verdictsOf = (name: string): (Verdict | null)[] =>
    events.received.groups
      .flatMap(({ groups }) => groups)
      .filter((row) => row.group === name && isFullyRead(row))
      .map(({ verdict }) => verdict);
  await produceUntil('20 polls', () => verdictsOf('hung').length >= 20);
  expect([verdictsOf('healthy').at(-1), verdictsOf('hung').at(-1)]).toEqual(['keeping-up', 'keeping-up']);

  await cluster.stopZookeeper();
  hang.until = new Promise((resolve) => (hang.end = resolve));
  const stoppedAtMs = performance.now();
  await produceUntil('the end of the outage', () => performance.now() - stoppedAtMs > OUTAGE_MS);
  events.received.groups.length = 0;
  await cluster.startZookeeper();
  const recoveredAtMs = performance.now();
  await produceUntil('the stall', () => verdictsOf('hung').at(-1) === 'stalled');

  report(
    `the hung group is stalled ${Math.round((performance.now() - recoveredAtMs) / 1000)} s after the outage`,
  );
  expect(verdictsOf('hung')).not.toContain('keeping-up');
  expect(verdictsOf('healthy')).not.toContain('stalled');
  expect(verdictsOf('healthy').at(-1)).toBe('keeping-up');
});
