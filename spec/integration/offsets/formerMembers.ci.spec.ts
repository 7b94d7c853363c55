import { ZookeeperConsumerConnector, type ConnectorConfig } from '../../../lib';
import { GroupAdmin } from '../../../lib/admin';
import { silentLogger } from '../../../lib/common/logger';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { CommandedGroup } from '../../support/group/CommandedGroup';
import { keywords, withKeywords } from '../../support/keywords';
import { waitFor } from '../../support/waitFor';
import { LONG_TIMEOUT } from '../../support/zkconsumer';

const EXPIRY = 'offsets.retention.minutes';
const WITHOUT_GROUP = { 'group.membership': 'none' } as const;
const IN_KAFKA = { 'offsets.storage': 'kafka', 'dual.commit.enabled': false } as const;

/** A group whose only member at the coordinator has committed and left. */
async function formerGroup(
  cluster: EmbeddedCluster,
  properties: Partial<ConnectorConfig> = {},
): Promise<CommandedGroup> {
  const group = await CommandedGroup.on(cluster, {
    properties: { 'group.membership': 'coordinator', ...properties },
  });
  await group.leave(await group.joinAndCommit());
  return group;
}

async function start(
  { cluster }: CommandedGroup,
  settings: Partial<ConnectorConfig>,
): Promise<{ connector: ZookeeperConsumerConnector; warnings: string[]; notes: string[] } & AsyncDisposable> {
  const [warnings, notes]: [string[], string[]] = [[], []];
  const address =
    settings['group.membership'] === 'none'
      ? { 'bootstrap.servers': cluster.bootstrapServers }
      : { 'zookeeper.connect': cluster.zookeeperConnect };
  const connector = new ZookeeperConsumerConnector(
    { 'group.id': 'g', ...address, ...settings } as ConnectorConfig,
    { logger: { ...silentLogger, warn: (text) => warnings.push(text), debug: (text) => notes.push(text) } },
  );
  await connector.createMessageStreams({ t: 1 });
  return { connector, warnings, notes, [Symbol.asyncDispose]: () => connector.shutdown() };
}

describe('a connector that stores offsets in Kafka without being a member there', () => {
  it.each([WITHOUT_GROUP, IN_KAFKA])('warns only if its id once had members: %j', async (settings) => {
    await using cluster = await startCluster();
    await using group = await formerGroup(cluster);
    await using fresh = await start(group, {
      ...settings,
      'group.id': 'fresh',
      'auto.offset.reset': 'largest',
    });
    await using former = await start(group, settings);
    await waitFor(() => former.warnings.length > 0, { description: 'the warning' });
    expect(former.warnings).toEqual([
      withKeywords(
        `group "g" once had members … ${EXPIRY} … delete-group --execute … import-offsets --execute`,
      ),
    ]);
    expect(fresh.warnings).toEqual([]);
  });

  it('runs without a warning if it may not describe the group', async () => {
    await using cluster = await startCluster();
    await using group = await formerGroup(cluster);
    group.cluster.failNextRequest({ api: 'DescribeGroups', errorCode: 'GROUP_AUTHORIZATION_FAILED' });
    await using one = await start(group, WITHOUT_GROUP);
    await waitFor(() => one.notes.some((text) => text.includes('whether Kafka will delete')), {
      description: 'the refusal',
    });
    expect([one.connector.state, one.warnings]).toEqual(['running', []]);
  });
});

describe('reset-offsets and import-offsets', () => {
  const RESET = 'reset-offsets -t t --to-earliest --execute';

  it('warn that the retention counts from when the last member left, until the group is deleted', async () => {
    await using cluster = await startCluster();
    await using group = await formerGroup(cluster);
    const warning = keywords(`${EXPIRY} … after its last member left`);
    expect((await group.run(RESET)).stderr).toMatch(warning);
    const warn = jest.fn();
    const admin = new GroupAdmin(
      { 'bootstrap.servers': group.bootstrapServers },
      { ...LONG_TIMEOUT, logger: { ...silentLogger, warn } },
    );
    await admin.importOffsets('g', [{ topic: 't', partition: 0, nextOffset: 0 }]);
    expect(warn.mock.calls.join()).toMatch(warning);
    await group.run('delete-group --offsets-storage kafka --execute');
    const after = await group.run(`${RESET} --offsets-storage kafka`);
    expect([after.code, group.inKafka]).toEqual([0, ['0', '0']]);
    expect(after.stderr).not.toContain(EXPIRY);
  });

  it.each([
    ['before Kafka 2.1', {}, { kafka: '1.1' }],
    ['with group.protocol=consumer', { 'group.protocol': 'consumer' }, { kafka: '4' }],
  ] as const)(
    'do not warn %s, where each commit starts the retention again',
    async (_, properties, options) => {
      await using cluster = await startCluster(options);
      await using group = await formerGroup(cluster, properties);
      const { code, stderr } = await group.run(RESET);
      expect(code).toBe(0);
      expect(stderr).not.toContain(EXPIRY);
    },
  );
});

it.each([
  { protocol: 'classic', warns: true },
  { protocol: 'consumer', warns: false },
] as const)(
  'migrate status warns of the expiry only if the former members were classic ones: %j',
  async ({ protocol, warns }) => {
    await using cluster = await startCluster({ kafka: '4' });
    await using group = await CommandedGroup.on(cluster);
    // Without nodes in ZooKeeper, it would count as a coordinator group.
    await group.leave(await group.join());
    const properties = { 'group.membership': 'coordinator', 'group.protocol': protocol } as const;
    await group.leave(await group.joinAndCommit({ properties }));
    await group.join({ properties: IN_KAFKA });
    const { stdout, stderr } = await group.run('migrate status --json');
    expect(JSON.parse(stdout)).toMatchObject({ phase: 'zookeeper', validStore: 'kafka' });
    expect(stderr.includes(EXPIRY)).toBe(warns);
  },
);
