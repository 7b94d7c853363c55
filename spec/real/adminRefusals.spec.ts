import { GroupAdmin } from '../../lib/admin';
import type { KraftCluster } from '../support/cluster/KraftCluster';
import type { RealCluster } from '../support/cluster/RealCluster';
import { startCluster } from '../support/cluster/startCluster';
import { BrokerConnection } from '../support/produce/BrokerConnection';
import { waitFor } from '../support/waitFor';
import { containing, LONG_TIMEOUT, zkconsumer } from '../support/zkconsumer';

// Real servers: the embedded brokers have no ACLs, share groups or streams groups.

jest.setTimeout(240_000);

const LIMIT_MS = 90_000;
const OFFSET = { topic: 't', partition: 0, nextOffset: 0 };
const COMMANDS = [
  'describe',
  'verify',
  'export-offsets',
  'delete-group --execute',
  'reset-offsets -t t --to-earliest',
];

const serversOf = ({ brokers }: KraftCluster | RealCluster): string =>
  brokers.map(({ host, port }) => `${host}:${port}`).join();

async function expectRefusals(servers: string, group: string, reason: string): Promise<void> {
  for (const command of COMMANDS) {
    expect(await zkconsumer(`${command} -b ${servers} -G ${group}`)).toEqual({
      code: 1,
      stdout: '',
      stderr: containing(reason),
    });
  }
}

it('refuses live share groups and streams groups, and names their type', async () => {
  await using cluster = await startCluster({
    on: 'real',
    kraft: true,
    kafka: '4.4.0',
    brokerProperties: {
      'share.coordinator.state.topic.replication.factor': '1',
      'share.coordinator.state.topic.min.isr': '1',
      'share.coordinator.state.topic.num.partitions': '1',
    },
  });
  const servers = serversOf(cluster);
  await cluster.createTopic('t');
  const admin = new GroupAdmin({ 'bootstrap.servers': servers }, LONG_TIMEOUT);
  for (const group of ['app', 'plain']) await admin.importOffsets(group, [OFFSET]);

  const connection = new BrokerConnection(cluster.brokers[0] ?? { host: '', port: 0 }, {
    timeoutMs: LIMIT_MS,
  });
  const text = (value: string): number[] => [value.length + 1, ...Buffer.from(value)];
  const int = (value: number): number[] => [24, 16, 8, 0].map((bits) => (value >> bits) & 255);
  /** Sends the first heartbeat of a member. The zeros around it say that there are no tagged fields. */
  const join = (
    apiKey: number,
    apiVersion: number,
    group: string,
    rest: readonly number[],
  ): Promise<unknown> =>
    waitFor(
      () =>
        connection.ask({
          apiKey,
          apiVersion,
          body: Buffer.from([0, ...text(group), ...text('member'), ...int(0), ...rest, 0]),
          read: (response) => {
            response.int8(); // tagged fields
            response.int32(); // throttle time
            return response.int16() === 0;
          },
        }),
      { timeoutMs: LIMIT_MS, description: `a member of ${group}` },
    );
  try {
    // ShareGroupHeartbeat and StreamsGroupHeartbeat, each for the topic t.
    await join(76, 1, 'queue', [0, 2, ...text('t')]);
    const topology = [1, ...int(0), 2, ...text('0'), 2, ...text('t'), 1, 1, 1, 1, 1, 0, 0];
    await join(88, 0, 'app', [
      ...int(0),
      0,
      0,
      ...int(60_000),
      ...topology,
      1,
      1,
      1,
      ...text('process'),
      255,
      1,
      0,
      0,
      0,
    ]);
  } finally {
    connection.close();
  }

  await expectRefusals(servers, 'queue', 'it is a share group');
  await expectRefusals(servers, 'app', 'it is a streams group');
  expect(await admin.listGroups()).toMatchObject({ groups: [{ group: 'plain' }], errors: [] });
  await expect(admin.describeGroup('absent')).rejects.toMatchObject({ code: 'GROUP_NOT_FOUND' });
});

it('names the permission if the client may describe neither the group nor the offsets topic', async () => {
  await using cluster = await startCluster({
    on: 'real',
    kafka: '3.9.1',
    brokerProperties: {
      'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
    },
  });
  const servers = serversOf(cluster);
  await cluster.createTopic('t');
  const admin = new GroupAdmin({ 'bootstrap.servers': servers, 'offsets.storage': 'kafka' }, LONG_TIMEOUT);
  await admin.importOffsets('g', [OFFSET]);
  const zookeeper = await cluster.zookeeper();
  for (const [resource, user, operation] of [
    ['Topic/__consumer_offsets', 'bob', 'All'],
    ['Group/g', 'bob', 'All'],
    ['Cluster/kafka-cluster', 'ANONYMOUS', 'ClusterAction'],
  ] as const) {
    const acls = [{ principal: `User:${user}`, permissionType: 'Allow', operation, host: '*' }];
    await zookeeper.create(`/kafka-acl/${resource}`, JSON.stringify({ version: 1, acls }));
  }
  await zookeeper.close();
  await cluster.stopBroker(1);
  await cluster.startBroker(1);
  await waitFor(
    async () => (await zkconsumer(`describe -b ${servers} -G absent`)).stderr.includes('GROUP_NOT_FOUND'),
    {
      timeoutMs: LIMIT_MS,
      description: 'the coordinator',
    },
  );
  await expectRefusals(servers, 'g', 'needs Describe permission for the group');
  await expect(admin.describeGroup('g')).rejects.toMatchObject({ code: 'BROKER_ERROR' });
});
