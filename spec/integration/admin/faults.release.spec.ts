import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { GroupAdmin, type AdminSettings, type GroupDescription, type GroupList } from '../../../lib/admin';
import { inParallel } from '../../../lib/common/inParallel';
import { BrokerConnection } from '../../../lib/kafka/connection/BrokerConnection';
import { encodeAssignment, encodeSubscription } from '../../../lib/kafka/protocol/consumerProtocol';
import { findCoordinatorRequest } from '../../../lib/kafka/protocol/findCoordinator';
import { joinGroupRequest, syncGroupRequest } from '../../../lib/kafka/protocol/groupRequests';
import type { EmbeddedClusterOptions, EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { keywords, withKeywords } from '../../support/keywords';
import { LocalMember } from '../../support/members/LocalMember';
import { BUSY_MS, waitFor, withDeadline } from '../../support/waitFor';
import { columnsOf, containing, LONG_TIMEOUT, startZkconsumer, zkconsumer } from '../../support/zkconsumer';

let cluster: EmbeddedCluster;
let address: string;
afterEach(() => cluster.stop());

const admin = (settings: AdminSettings = {}): GroupAdmin =>
  new GroupAdmin({ 'zookeeper.connect': cluster.zookeeperConnect, ...settings }, LONG_TIMEOUT);
const rewind = (group: string, topic: string, store: 'zookeeper' | 'kafka' = 'zookeeper'): Promise<unknown> =>
  admin({ 'offsets.storage': store }).resetOffsets(group, { topics: [topic], to: 'earliest', execute: true });

/** The group `billing` has one unread message in each partition of `orders`. */
async function start(options: EmbeddedClusterOptions = {}, partitions = 3): Promise<void> {
  cluster = await startCluster({
    kafka: '3.9',
    topics: { orders: { partitions, replicas: 1 } },
    ...options,
  });
  address = `--zookeeper ${cluster.zookeeperConnect}`;
  cluster.produce(
    'orders',
    Array.from({ length: partitions }, (_, partition) => ({ partition, value: 'unread' })),
  );
  await rewind('billing', 'orders');
}

const join = (group: string, properties = {}): Promise<LocalMember> =>
  LocalMember.start({ zookeeperConnect: cluster.zookeeperConnect, group, topics: { orders: 1 }, properties });

async function connectToCoordinator(clientId: string): Promise<BrokerConnection> {
  const connection = await BrokerConnection.connect(cluster.brokers[0] ?? { host: '', port: 0 }, {
    clientId,
    timeoutMs: 60_000,
    maxFrameBytes: 1 << 20,
  });
  await waitFor(async () => (await connection.request(findCoordinatorRequest('any'))).errorCode === 0, {
    description: 'a coordinator',
  });
  return connection;
}

/** Joins a group. As its leader, it assigns partition 0 to every member. Returns the member id. */
async function joinOver(
  connection: BrokerConnection,
  group: string,
  topic: string,
  knownId = '',
): Promise<string> {
  const userData = Buffer.alloc(0);
  const member = { group, memberId: knownId, instanceId: null };
  const protocols = [{ name: 'range', metadata: encodeSubscription({ topics: [topic], userData }) }];
  const { memberId, generationId, members } = await connection.request(
    // Later versions would first refuse a member without an id.
    {
      ...joinGroupRequest({ ...member, protocols, sessionTimeoutMs: 300_000, rebalanceTimeoutMs: 300_000 }),
      maxVersion: 3,
    },
  );
  const assignment = encodeAssignment({ partitions: [{ topic, partition: 0 }], userData });
  const assignments = new Map(members.map((one) => [one.memberId, assignment]));
  await connection.request(syncGroupRequest({ ...member, memberId, generationId }, assignments));
  return memberId;
}

/** Gives each group a member that owns partition 0. Unlike a connector, it costs little and accepts any name. */
async function joinBare(
  clientId: string,
  groups: readonly { group: string; topic: string }[],
): Promise<void> {
  const connection = await connectToCoordinator(clientId);
  await inParallel(groups, ({ group, topic }) => joinOver(connection, group, topic));
  connection.close();
}

it.each(['0.8', '0.9', '0.10.2', '1.1', '3.9'] as const)(
  'finds the offsets that a stopped ZooKeeper group has in Kafka %s',
  async (kafka) => {
    await start({ kafka });
    await using member = await join('moved', { 'offsets.storage': 'kafka', 'dual.commit.enabled': false });
    await member.untilReceived(3);
    await member.stop();
    cluster.produce('orders', ['late']);
    const client = admin();
    const moved = { group: 'moved', kind: 'zookeeper', lag: 1 };
    expect(await client.listGroups()).toMatchObject({
      groups: [{ group: 'billing', lag: 4 }, moved],
      errors: [],
    });
    expect(await client.describeGroup('moved')).toMatchObject(moved);
  },
);

it('warns that Kafka 0.9 does not list stopped groups', async () => {
  await start({ kafka: '0.9' });
  await rewind('stopped', 'orders', 'kafka');
  expect((await zkconsumer(`groups ${address}`)).stderr).toMatch(
    keywords('not list … stopped coordinator groups'),
  );
});

it('does not count offsets in ZooKeeper for members that read only Kafka', async () => {
  await start();
  await joinBare('moved', [{ group: 'billing', topic: 'orders' }]);
  const { lag, partitions } = await admin().describeGroup('billing');
  expect([lag, partitions[0]?.marks]).toEqual([null, ['stale-offset']]);
});

it('does not verify a group whose topic does not exist', async () => {
  await start();
  await joinBare('typo', [{ group: 'typo', topic: 'ordres' }]);
  expect(await admin().verifyGroup('typo')).toMatchObject({ ok: false, findings: [{ code: 'no-topic' }] });
});

it('finds a partition that the leader of a group has assigned to several members', async () => {
  await start({}, 1);
  const leader = await connectToCoordinator('leader');
  const leaderId = await joinOver(leader, 'twice', 'orders');
  expect(await admin().verifyGroup('twice')).toMatchObject({ ok: true });
  const joining = joinBare('second', [{ group: 'twice', topic: 'orders' }]);
  const ids = (): string[] => cluster.describeGroup('twice').members.map(({ memberId }) => memberId);
  await waitFor(() => ids().length === 2, { description: 'the second member' });
  await Promise.all([joining, joinOver(leader, 'twice', 'orders', leaderId)]);
  leader.close();

  const { findings } = await admin().verifyGroup('twice');
  expect(findings).toMatchObject([{ code: 'several-owners' }]);
  const { code, stdout } = await zkconsumer(`verify ${address} -G twice`);
  expect(code).toBe(1);
  expect(/orders\/0 is assigned to (\S+) and (\S+)/.exec(stdout)?.slice(1).sort()).toEqual(ids().sort());
});

it('says what old brokers cannot do, and changes nothing', async () => {
  await start({ kafka: '0.8' });
  await rewind('billing', 'orders', 'kafka');
  await expect(admin().resetOffsets('billing', { topics: 'all', to: new Date() })).rejects.toThrow(
    'needs Kafka 0.10.1 or later',
  );
  await expect(admin().deleteGroup('billing')).rejects.toThrow('before Kafka 1.1');
  expect(columnsOf(await zkconsumer(`describe ${address} -G billing`), 'STORE', 'LAG-SECONDS')).toEqual(
    Array(3).fill('both -'),
  );
});

it('shows the rest if a partition has no leader, or a topic was deleted', async () => {
  await start({ brokers: 3 });
  cluster.createTopic('old');
  await rewind('archive', 'old');
  cluster.deleteTopic('old');
  await cluster.stopBroker(2);
  const listed = await zkconsumer(`groups ${address}`);
  expect(columnsOf(listed, 'GROUP', 'LAG', 'MARKS')).toEqual([
    'billing 2 lag-incomplete',
    'archive - lag-incomplete',
  ]);
  expect(listed.code).toBe(3);
  expect(listed.stderr).toMatch(/orders\/\d has no leader/);
  expect(listed.stderr).toContain('"old" does not exist');
});

it('says that groups are missing while their coordinator is down', async () => {
  await start({ brokers: 3, brokerProperties: { 'offsets.topic.replication.factor': '1' } });
  await rewind('managed', 'orders', 'kafka');
  await cluster.stopBroker(2);
  expect((await admin().listGroups()).errors).toContainEqual(containing('__consumer_offsets have no leader'));
});

it('waits only once for a silent broker, shows progress, and has the figures of the others', async () => {
  await start({ brokers: 3 }, 99);
  cluster.network.blackHole({ server: 'broker', number: 2 });
  // If it waited in each step, the time would be over before the ends of the logs are read.
  const { code, stdout, stderr } = await zkconsumer(`groups ${address} --json --timeout 18000`, {
    isTTY: true,
  });
  const { groups, errors } = JSON.parse(stdout) as GroupList;
  expect({ code, groups, errors }).toMatchObject({
    code: 3,
    groups: [{ lag: 66, isLagComplete: false }],
    errors: [
      withKeywords(
        'within 6000 ms; … advertised.listeners … if it is only slow, raise timeoutMs (--timeout)',
      ),
    ],
  });
  expect(stderr).toMatch(/\r.\[K[a-z ]+ \(\d s\)/);
});

it('ends at its time limit if the servers respond, but slowly', async () => {
  await start();
  cluster.network.delay({ minMs: 300, maxMs: 300 }, {}, 'answers');
  const { code } = await withDeadline(
    zkconsumer(`groups ${address} --timeout 2500`),
    2500 + BUSY_MS,
    'the end',
  );
  expect(code).not.toBe(0);
});

it('shows what one kind of server knows while the other is down, but changes nothing', async () => {
  await start();
  await rewind('managed', 'orders', 'kafka');
  const both = `${address} -b ${cluster.bootstrapServers} --timeout 15000`;
  const reset = `reset-offsets ${both} --all-topics --to-latest --execute -G`;
  const noBrokers = cluster.network.refuse({ server: 'broker' });
  expect(columnsOf(await zkconsumer(`describe ${both} -G billing`), 'CURRENT-OFFSET', 'LAG')).toEqual(
    Array(3).fill('0 -'),
  );
  expect(await zkconsumer(`${reset} billing`)).toMatchObject({ code: 1 });
  noBrokers.heal();
  cluster.network.refuse({ server: 'zookeeper' });
  const [listed, refused] = await Promise.all([zkconsumer(`groups ${both}`), zkconsumer(`${reset} managed`)]);
  expect([listed.code, ...columnsOf(listed, 'GROUP', 'LAG')]).toEqual([3, 'managed 3']);
  expect(refused).toMatchObject({ code: 1, stderr: containing('ZOOKEEPER_UNREACHABLE') });
});

it('waits for a coordinator that is loading, and does without timestamps that it may not read', async () => {
  await start();
  await rewind('managed', 'orders', 'kafka');
  cluster.failNextRequest({ api: 'DescribeGroups', errorCode: 'COORDINATOR_LOAD_IN_PROGRESS', times: 2 });
  cluster.failNextRequest({ api: 'Fetch', errorCode: 'TOPIC_AUTHORIZATION_FAILED' });
  const described = await zkconsumer(`describe ${address} -G managed`);
  expect(columnsOf(described, 'LAG', 'LAG-SECONDS')).toEqual(Array(3).fill('1 -'));
  expect(described).toMatchObject({ code: 0, stderr: containing('TOPIC_AUTHORIZATION_FAILED') });
});

it('takes the age from the start of the log if retention has passed the offset', async () => {
  await start({}, 1);
  cluster.produce('orders', [{ value: 'kept', timestampMs: Date.now() - 3_600_000 }]);
  cluster.deleteRecords('orders', 0, 1);
  const { partitions, lagSeconds } = await admin().describeGroup('billing');
  expect(partitions).toMatchObject([{ lag: 2, marks: ['unowned', 'out-of-range'] }]);
  expect(lagSeconds).toBeGreaterThanOrEqual(3600);
});

it('never reports a reset that a server has refused', async () => {
  await start();
  await rewind('billing', 'orders', 'kafka');
  const reset = `reset-offsets ${address} -G billing --all-topics --to-latest --execute`;
  cluster.failNextRequest({ api: 'OffsetCommit', errorCode: 'TOPIC_AUTHORIZATION_FAILED' });
  expect(await zkconsumer(reset)).toEqual({
    code: 1,
    stdout: '',
    stderr: withKeywords('not … written … Kafka'),
  });
  expect(await admin().describeGroup('billing')).toMatchObject({ lag: 3, storesDiffer: false });
  cluster.failNextOperation({ operation: 'set', path: /orders\/1$/, code: 'NO_AUTH' });
  expect(await zkconsumer(reset)).toEqual({
    code: 1,
    stdout: '',
    stderr: withKeywords('not … written … ZooKeeper'),
  });
});

it('reads the offsets back after a reset', async () => {
  await start();
  const onProgress = ({ step }: { step: string }): void => {
    if (step.startsWith('writing'))
      cluster.failNextOperation({ operation: 'get', path: /orders\/1$/, code: 'NO_NODE' });
  };
  const client = new GroupAdmin(
    { 'zookeeper.connect': cluster.zookeeperConnect },
    { ...LONG_TIMEOUT, onProgress },
  );
  await expect(
    client.resetOffsets('billing', { topics: 'all', to: 'latest', execute: true }),
  ).rejects.toThrow('read back for orders/1');
});

it('continues a watch after an outage, and ends at once when it is interrupted', async () => {
  await start();
  await rewind('managed', 'orders', 'kafka');
  const watch = startZkconsumer(`groups -b ${cluster.bootstrapServers} --watch --interval 0.1 --json`);
  try {
    await waitFor(() => watch.stdout.includes('"lag":3'), { description: 'the first round' });
    await cluster.stopBroker(1);
    await waitFor(() => watch.stderr.includes('cannot be updated'), { description: 'the warning' });
    await cluster.startBroker(1);
    cluster.produce('orders', ['late']);
    await waitFor(() => watch.stdout.includes('"lag":4'), { description: 'new figures' });
    cluster.network.blackHole();
    const single = startZkconsumer(`groups ${address}`);
    await waitFor(() => cluster.network.connections({ server: 'zookeeper' }).length > 0, {
      description: 'its connection',
    });
    expect(await withDeadline(Promise.all([watch.stop(), single.stop()]), BUSY_MS, 'the ends')).toEqual([
      0, 130,
    ]);
  } finally {
    await watch.stop();
  }
});

it('among 10,000 groups, reads the offsets only of those that it shows', async () => {
  await start({ kafka: '1.1' });
  cluster.createTopic('rare');
  await joinBare(
    'many',
    Array.from({ length: 10_000 }, (_, n) => ({ group: `group-${n}`, topic: n < 3 ? 'rare' : 'orders' })),
  );
  const { groups } = await admin().listGroups({ topic: 'rare' });
  expect(groups.map(({ group }) => group)).toEqual(['group-0', 'group-1', 'group-2']);

  // Planned failures count the requests.
  const fetches = cluster.failNextRequest({
    api: 'OffsetFetch',
    errorCode: 'UNKNOWN_SERVER_ERROR',
    times: 100,
  });
  await admin().listGroups({ topic: 'rare' });
  expect(fetches.timesLeft).toBe(97);
  const lists = cluster.failNextRequest({ api: 'ListGroups', errorCode: 'UNKNOWN_SERVER_ERROR' });
  await expect(admin().describeGroup('group-7')).rejects.toThrow('OffsetFetch');
  expect([fetches.timesLeft, lists.timesLeft]).toEqual([96, 1]);
});

it('prints JSON with the same fields for any group, and warnings apart from it', async () => {
  await start();
  await using normal = await join('normal');
  await using uncommitted = await join('uncommitted', { 'auto.commit.enable': false });
  await Promise.all([normal.untilReceived(3), uncommitted.untilReceived(3)]);
  const folder = await mkdtemp(path.join(tmpdir(), 'settings-'));
  const file = path.join(folder, 'consumer.properties');
  // A connector would refuse the last setting.
  await writeFile(
    file,
    `zookeeper.connect=${cluster.zookeeperConnect}\nsocket.timout.ms=1\nauto.offset.reset=none\n`,
  );
  const outputs = await Promise.all(
    ['normal', 'billing', 'uncommitted'].map((group) =>
      zkconsumer(`describe --command-config ${file} --json -G ${group}`),
    ),
  );
  await rm(folder, { recursive: true });
  for (const { stdout, stderr } of outputs) {
    expect(stderr).toContain('socket.timout.ms');
    const description = JSON.parse(stdout) as GroupDescription;
    expect(Object.keys(description).join()).toBe(
      'group,kind,protocol,migrationPhase,state,members,lag,lagSeconds,trend,verdict,lastCommitSeconds,commitIntervalSeconds,countedPartitions,isLagComplete,isLagSecondsComplete,outOfRange,storesDiffer,consumers,partitions,errors',
    );
    expect(description.partitions.map((row) => Object.keys(row).join())).toEqual(
      Array(3).fill(
        'group,topic,partition,currentOffset,logEndOffset,lag,lagSeconds,owner,store,trend,stillSeconds,marks,error',
      ),
    );
  }
});

it('escapes control characters in names, and keeps all other text', async () => {
  await start();
  const name = 'größe"<b>\u001b[2J\u009b\n\u202e';
  await joinBare(name, [{ group: name, topic: 'orders' }]);
  const run = (...args: string[]): ReturnType<typeof zkconsumer> =>
    zkconsumer([...args, '-b', cluster.bootstrapServers]);
  const json = await run('describe', '-G', name, '--json');
  expect(JSON.parse(json.stdout)).toMatchObject({ group: name, consumers: [{ clientId: name }] });
  const table = await run('groups');
  expect(columnsOf(table, 'GROUP')).toEqual(['größe"<b>\\u001b[2J\\u009b\\u000a\\u202e']);
  const others = await Promise.all(
    [['describe'], ['verify'], ['delete-group', '--execute']].map((command) => run(...command, '-G', name)),
  );
  for (const { stdout, stderr } of [json, table, ...others]) expect(stdout + stderr).toMatch(/^[ -~öß\n]+$/);
});
