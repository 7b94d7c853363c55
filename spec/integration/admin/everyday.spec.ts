import { readFileSync } from 'node:fs';
import path from 'node:path';
import { PassThrough, Readable } from 'node:stream';

import { GroupAdmin } from '../../../lib/admin';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { LocalMember } from '../../support/members/LocalMember';
import { waitFor } from '../../support/waitFor';
import { containing, LONG_TIMEOUT, startZkconsumer, zkconsumer } from '../../support/zkconsumer';

const LONG_TOPIC = 'company.payments.settlement.events.eu-central.v2';

let cluster: EmbeddedCluster;
let zookeeper: string;
let brokers: string;
let admin: GroupAdmin;

beforeEach(async () => {
  cluster = await startCluster({
    kafka: '3.9',
    brokers: 2,
    topics: { orders: { partitions: 2, replicas: 1 }, [LONG_TOPIC]: 2 },
  });
  zookeeper = `--zookeeper ${cluster.zookeeperConnect}`;
  brokers = `-b ${cluster.bootstrapServers}`;
  admin = new GroupAdmin({ 'zookeeper.connect': cluster.zookeeperConnect }, LONG_TIMEOUT);
  cluster.produce(
    'orders',
    [0, 1].map((partition) => ({ partition, value: 'unread' })),
  );
});

afterEach(() => cluster.stop());

describe('during an election', () => {
  const plan = (): Promise<unknown> =>
    new GroupAdmin(
      { 'zookeeper.connect': cluster.zookeeperConnect, 'offsets.storage': 'zookeeper' },
      LONG_TIMEOUT,
    ).resetOffsets('g', { topics: ['orders'], to: 'latest' });
  const PLAN = { partitions: [{ newOffset: 1 }, { newOffset: 1 }] };

  it('a reset waits for a leader that is not ready', async () => {
    cluster.failNextRequest({ api: 'ListOffsets', errorCode: 'LEADER_NOT_AVAILABLE', brokerId: 1, times: 6 });
    expect(await plan()).toMatchObject(PLAN);
  });

  it('a reset waits for a partition that has no leader at first', async () => {
    await cluster.stopBroker(2);
    // The other partition's look-up shows that the metadata has been read.
    const asked = cluster.failNextRequest({ api: 'ListOffsets', errorCode: 'LEADER_NOT_AVAILABLE' });
    const restart = waitFor(() => asked.timesLeft === 0, { description: 'a look-up' }).then(() =>
      cluster.startBroker(2),
    );
    expect((await Promise.all([plan(), restart]))[0]).toMatchObject(PLAN);
  });
});

it('zkconsumer names the missing permission for a group that the brokers do not list', async () => {
  expect(await zkconsumer(`describe ${brokers} -G g`)).toMatchObject({
    stderr: containing('GROUP_NOT_FOUND'),
  });
  cluster.failNextRequest({ api: 'DescribeGroups', errorCode: 'GROUP_AUTHORIZATION_FAILED', times: 100 });
  const reset = 'reset-offsets -t orders --to-earliest';
  for (const command of ['describe', 'verify', 'export-offsets', 'delete-group --execute', reset]) {
    expect(await zkconsumer(`${command} ${brokers} -G g`)).toMatchObject({
      code: 1,
      stderr: containing('needs Describe permission for the group'),
    });
  }
  // A ZooKeeper group needs none.
  expect(await zkconsumer(`${reset} ${zookeeper} -G g --execute --offsets-storage zookeeper`)).toMatchObject({
    code: 0,
  });
  expect(await zkconsumer(`describe ${zookeeper} -G g`)).toMatchObject({ code: 0 });
});

it('zkconsumer fits its tables to the terminal width without truncating names or numbers', async () => {
  const group = 'payments-settlement-service';
  await using member = await LocalMember.start({
    zookeeperConnect: cluster.zookeeperConnect,
    group,
    topics: { orders: 1, [LONG_TOPIC]: 1 },
  });
  await member.untilReceived(2);
  await member.connector.commitOffsets();
  for (const columns of [60, 80, 120]) {
    const terminal = { isTTY: true, columns };
    const watch = startZkconsumer(`describe ${zookeeper} -G ${group} --watch`, terminal);
    await waitFor(() => watch.stdout.includes('TREND'), { description: 'a round' }).finally(() =>
      watch.stop(),
    );
    const list = await zkconsumer(`groups ${zookeeper}`, terminal);
    const plan = await zkconsumer(
      `reset-offsets ${zookeeper} -G new-${group} -t ${LONG_TOPIC} --to-latest --offsets-storage zookeeper`,
      terminal,
    );
    const lines = [watch, list, plan].flatMap(({ stdout }) => stdout.split('\n'));
    expect(lines.filter(({ length }) => length > columns)).toEqual([]);
    expect([watch.stdout, list.stdout, plan.stdout]).toEqual([LONG_TOPIC, group, LONG_TOPIC].map(containing));
    expect(watch.stdout).toMatch(/^orders +1 +1 /m);
  }
  const piped = await zkconsumer(`describe ${zookeeper} -G ${group}`, { columns: 80 });
  expect(piped.stdout).toContain(`${member.connector.consumerId}-0`);
});

it('import-offsets reads standard input, and warns if the offsets belong to another group', async () => {
  const command = `import-offsets ${zookeeper} -G copy --offsets-storage zookeeper --from-file - --execute`;
  const stdin = Readable.from([Buffer.from('billing,orders,0,1\n')]);
  expect(await zkconsumer(command, { stdin })).toMatchObject({
    code: 0,
    stderr: containing('Warning: Standard input has the offsets of group "billing"'),
  });
  expect(await admin.exportOffsets('copy')).toMatchObject([{ topic: 'orders', partition: 0, nextOffset: 1 }]);
  expect(await zkconsumer(command)).toMatchObject({ code: 2, stderr: containing('no offsets') });
  expect(await startZkconsumer(command, { stdin: new PassThrough() }).stop()).toBe(130);
});

it('consume -e fails if a topic does not exist, and leaves no group behind', async () => {
  for (const address of [zookeeper, brokers]) {
    expect(await zkconsumer(`consume ${address} -G debug -t orders,ordres --execute -e`)).toEqual({
      code: 1,
      stdout: '',
      stderr: containing('topic "ordres" does not exist'),
    });
  }
  expect(await admin.listGroups()).toEqual({ groups: [], isComplete: true, errors: [] });
  expect([...cluster.znodes().keys()].filter((node) => /debug|ordres/.test(node))).toEqual([]);
});

it('zkconsumer prints its version', async () => {
  const manifest = readFileSync(path.join(__dirname, '../../../package.json'), 'utf8');
  const { version } = JSON.parse(manifest) as { version: string };
  expect(await zkconsumer('--version')).toEqual({ code: 0, stdout: `${version}\n`, stderr: '' });
});
