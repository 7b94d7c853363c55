import type { ConnectorConfig } from '../../../lib';
import { GroupAdmin } from '../../../lib/admin';
import { messageLine } from '../../../lib/common/consoleLogger';
import { silentLogger, type Logger } from '../../../lib/common/logger';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { CommandedGroup } from '../../support/group/CommandedGroup';
import { phasesOf, STORES } from '../../support/group/MigratingGroup';
import { TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { containing, LONG_TIMEOUT, zkconsumer } from '../../support/zkconsumer';
import { tapFor } from '../support/migration';

const OLD = { 'group.membership': 'zookeeper', 'auto.offset.reset': 'largest' } as const;
const WAIT = { waitMs: 90_000 };
/** Members of specs have a long one otherwise. */
const DEFAULT_INTERVAL: object = { 'auto.commit.interval.ms': undefined };
const MISMATCH = containing('do not belong together');

function readBy({ messages }: LocalMember): string[] {
  return messages.map(({ partition, offset }) => `${partition}:${offset}`).sort();
}

function untilWarned(group: CommandedGroup, { logged }: LocalMember, text: string): Promise<unknown> {
  return group.until(`the warning "${text}"`, () => logged.warnings.some((one) => one.includes(text)));
}

/** A stopped group at offset 5. */
async function finishedGroup(
  cluster: EmbeddedCluster,
  properties: Partial<ConnectorConfig> = {},
): Promise<CommandedGroup> {
  const group = await CommandedGroup.on(cluster, { properties });
  await group.leave(await group.joinAndSwitch());
  await group.admin.finishMigration('g');
  return group;
}

describe('the brokers of another cluster', () => {
  const startStaging = (): Promise<EmbeddedCluster> => startCluster({ seed: 2, topics: { t: 2 } });
  const hasGroups = (cluster: EmbeddedCluster): boolean =>
    cluster.znodes('/').has('/brokers/topics/__consumer_offsets');

  it.concurrent.each([
    ['3.9', 'before'],
    ['3.9', 'after'],
    ['4', 'before'],
    ['4', 'after'],
  ] as const)('are refused by members and commands on Kafka %s, %s the switch', async (kafka, when) => {
    await using staging = await startStaging();
    await using cluster = await startCluster({ kafka });
    await using group = await CommandedGroup.on(cluster);
    await group.leave(await (when === 'before' ? group.joinAndCommit() : group.joinAndSwitch()));
    const before = [group.cluster.znodes('/consumers'), group.inKafka];
    const properties = { 'bootstrap.servers': staging.bootstrapServers };
    const refusal = { code: 'CONFIG_INVALID', message: MISMATCH };
    // An ordinary member can use the registered brokers instead, if there are any.
    for (const kind of kafka === '4' ? [{}, OLD] : [{}])
      await expect(group.join({ properties: { ...properties, ...kind } })).rejects.toMatchObject(refusal);
    const admin = new GroupAdmin(
      { ...properties, 'zookeeper.connect': group.zookeeperConnect },
      LONG_TIMEOUT,
    );
    for (const call of [
      () => admin.migrationStatus('g', WAIT),
      () => admin.switchToCoordinator('g', WAIT),
      () => admin.switchToZookeeper('g', WAIT),
      () => admin.finishMigration('g'),
      () => admin.resetOffsets('g', { topics: ['t'], to: 'latest', execute: true }),
      () => admin.importOffsets('g', [{ topic: 't', partition: 0, nextOffset: 0 }], { execute: true }),
      () => admin.deleteGroup('g'),
    ])
      await expect(call()).rejects.toMatchObject(refusal);
    expect([group.cluster.znodes('/consumers'), group.inKafka]).toEqual(before);
    expect(hasGroups(staging)).toBe(false);
  });

  it.concurrent('are ignored by an ordinary member, and refused once no broker is registered', async () => {
    await using staging = await startStaging();
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster, {
      properties: { 'bootstrap.servers': staging.bootstrapServers },
    });
    const member = await group.joinAndCommit({ properties: { 'group.membership': 'zookeeper' } });
    await untilWarned(group, member, 'an address in bootstrap.servers is ignored');
    await group.leave(member);
    for (const { id } of group.cluster.brokers) await group.cluster.stopBroker(id);
    await expect(group.join({ properties: OLD })).rejects.toThrow('belongs to cluster');
    await expect(group.join()).rejects.toMatchObject({ message: MISMATCH });
  });

  it.concurrent('keep a member from being ready if they respond only after its start', async () => {
    await using staging = await startStaging();
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster, {
      properties: { 'bootstrap.servers': staging.bootstrapServers },
    });
    for (const { id } of staging.brokers) await staging.stopBroker(id);
    await group.leave(await group.join({ properties: OLD }));
    await group.join();
    expect(await group.status()).toMatchObject({ ok: false });
    for (const { id } of staging.brokers) await staging.startBroker(id);
    await group.until('its check', async () =>
      (await group.status()).obstacles.join().includes('belong together'),
    );
    expect(await group.run('migrate switch')).toMatchObject({ code: 1, stderr: MISMATCH });
    expect(hasGroups(staging)).toBe(false);
  });
});

describe('a wrong chroot', () => {
  it.concurrent.each([
    ['3.9', '', 'add that chroot'],
    ['3.9', '/other', 'knows nothing of its migration'],
    ['4', '', 'add that chroot'],
    ['4', '/other', 'knows nothing of its migration'],
  ] as const)('does not look like a finished migration (Kafka %s, "%s")', async (kafka, chroot, text) => {
    await using cluster = await startCluster({ kafka, chroot: '/kafka' });
    await using group = await CommandedGroup.on(cluster);
    await group.leave(await group.joinAndSwitch());
    const root = group.zookeeperConnect.replace('/kafka', '');
    await using zookeeper = await ZookeeperAdmin.connect(root);
    await zookeeper.mkdirp(`${chroot}/consumers/unrelated`);
    const where = `-G g --zookeeper ${root}${chroot} -b ${group.bootstrapServers}`;
    for (const command of ['status', 'switch', 'back --wait', 'finish'])
      expect(await zkconsumer(`migrate ${command} ${where}`)).toMatchObject({
        code: 1,
        stdout: '',
        stderr: containing(text),
      });
    await expect(group.join({ zookeeperConnect: root + chroot })).rejects.toThrow(text);
    await zkconsumer(`reset-offsets -t t --to-offset 4 --execute ${where}`);
    expect(group.inKafka).toEqual(Array(2).fill('4 migration:coordinator'));

    await group.join();
    expect(await group.run('migrate finish')).toMatchObject({ code: 0 });
    expect(await group.status()).toMatchObject({ ok: true, phase: 'finished' });
  });

  it.concurrent('does not finish the migration for a member that has started without ZooKeeper', async () => {
    await using cluster = await startCluster({ chroot: '/kafka' });
    await using group = await CommandedGroup.on(cluster);
    await group.leave(await group.joinAndSwitch());
    await group.inZookeeper((zookeeper) => zookeeper.mkdirp('/other'));
    const { proxy, connectString } = await tapFor(group);
    await proxy.refuse();
    const warnings: string[] = [];
    const logger: Logger = {
      ...silentLogger,
      warn: (text, fields) => void warnings.push(messageLine(text, fields)),
    };
    const member = await group.join({ zookeeperConnect: `${connectString}/other`, logger });
    await proxy.accept();
    await group.until('its look', () => warnings.join().includes('knows nothing of its migration'));
    expect(phasesOf(member)).toEqual(['coordinator']);
  });

  it.concurrent.each(['3.9', '4'] as const)(
    'does not start a second group before the switch (Kafka %s)',
    async (kafka) => {
      await using cluster = await startCluster({ kafka, chroot: '/kafka' });
      await using group = await CommandedGroup.on(cluster);
      await group.joinAndCommit({ properties: { 'group.membership': 'zookeeper' } });
      const zookeeperConnect = group.zookeeperConnect.replace('/kafka', '');
      await expect(group.join({ zookeeperConnect })).rejects.toThrow('belongs below "/kafka"');
    },
  );

  it.concurrent.each(['3.9', '4'] as const)(
    'does not get the offsets of a group that goes back (Kafka %s)',
    async (kafka) => {
      await using cluster = await startCluster({ kafka, chroot: '/kafka' });
      await using group = await finishedGroup(cluster);
      const offsets = await group.admin.exportOffsets('g');
      const importAt = (address: string): Promise<unknown> =>
        new GroupAdmin(
          {
            'zookeeper.connect': address,
            'bootstrap.servers': group.bootstrapServers,
            'offsets.storage': 'zookeeper',
          },
          LONG_TIMEOUT,
        ).importOffsets('g', offsets, { execute: true });
      await expect(importAt(group.zookeeperConnect.replace('/kafka', ''))).rejects.toThrow(
        'check the chroot',
      );
      expect(group.inKafka).toEqual(Array(2).fill('5 migration:finished'));
      await importAt(group.zookeeperConnect);
      expect([...(await group.stored()).values()]).toEqual([5, 5]);
    },
  );

  it.concurrent('that does not exist ends a wait', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.joinAndSwitch();
    for (const command of ['status', 'back']) {
      const where = `-G g --zookeeper ${group.zookeeperConnect}/kafak -b ${group.bootstrapServers}`;
      const { code, stderr } = await zkconsumer(`migrate ${command} --wait ${where}`);
      expect([code === 0, stderr]).toEqual([false, containing('/kafak')]);
    }
  });
});

describe('a deploy that is rolled back after finish', () => {
  it.concurrent.each([
    ['3.9', 'zookeeper', 'largest'],
    ['3.9', 'zookeeper', 'smallest'],
    ['3.9', 'kafka', 'largest'],
    ['3.9', 'both', 'largest'],
    ['4', 'zookeeper', 'largest'],
  ] as const)(
    'warns, and neither skips nor repeats (Kafka %s, offsets in %s, %s)',
    async (kafka, store, reset) => {
      await using cluster = await startCluster({ kafka });
      await using group = await finishedGroup(cluster, STORES[store]);
      await group.addPartitions(3);
      group.produce(1);
      const member = await group.join({ properties: { ...OLD, 'auto.offset.reset': reset } });
      await member.untilReceived(3);
      expect(readBy(member)).toEqual(['0:5', '1:5', '2:0']);
      await untilWarned(group, member, 'has moved to the coordinator');
    },
  );

  it.concurrent(
    'waits for a coordinator that is loading, and copies the offsets of quiet partitions',
    async () => {
      await using cluster = await startCluster();
      await using group = await finishedGroup(cluster);
      group.cluster.produce('t', [{ partition: 0, value: 'x' }]);
      const loading = group.cluster.failNextRequest({
        api: 'OffsetFetch',
        errorCode: 'COORDINATOR_LOAD_IN_PROGRESS',
        times: 1e6,
      });
      const member = await group.join({ properties: OLD });
      loading.cancel();
      await member.untilReceived(1);
      await group.leave(member);
      expect([readBy(member), [...(await group.stored()).values()]]).toEqual([['0:5'], [6, 5]]);
    },
  );

  it.concurrent('warns even if other members have erased the phase metadata', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.leave(await group.joinAndSwitch());
    const stranger = await group.joinStranger();
    expect(await group.run('migrate finish')).toMatchObject({ code: 0, stderr: containing('old settings') });
    await group.leave(stranger);
    await untilWarned(group, await group.join({ properties: OLD }), 'only in Kafka');
  });

  it.concurrent('does not make a new group skip what arrives while the coordinator is loading', async () => {
    await using cluster = await startCluster();
    await using group = await finishedGroup(cluster);
    await group.admin.deleteGroup('g');
    const loading = group.cluster.failNextRequest({
      api: 'OffsetFetch',
      errorCode: 'COORDINATOR_LOAD_IN_PROGRESS',
      times: 1e6,
    });
    const member = await group.join({ properties: OLD });
    group.produce(1);
    loading.cancel();
    await member.untilReceived(2);
    expect(readBy(member)).toEqual(['0:5', '1:5']);
  });

  it.concurrent('can be prepared with the commands that finish names', async () => {
    await using cluster = await startCluster();
    await using group = await finishedGroup(cluster);
    expect((await group.run('migrate finish')).stdout).toMatch(
      /skip messages.*export-offsets.*import-offsets/,
    );
    const settings = { 'zookeeper.connect': group.zookeeperConnect, 'offsets.storage': 'zookeeper' } as const;
    await new GroupAdmin(settings, LONG_TIMEOUT).importOffsets('g', await group.admin.exportOffsets('g'), {
      execute: true,
    });
    expect([[...(await group.stored()).values()], group.inKafka]).toEqual([
      [5, 5],
      ['5', '5'],
    ]);
    expect(phasesOf(await group.join())).toEqual(['zookeeper']);
  });
});

describe('an old member that has run after finish', () => {
  it.concurrent.each(['kafka', 'both'] as const)(
    'keeps the phase metadata with its offsets in %s',
    async (store) => {
      await using cluster = await startCluster();
      await using group = await finishedGroup(cluster, STORES[store]);
      group.produce(1);
      const old = await group.join({ properties: OLD });
      await old.untilReceived(2);
      await group.leave(old);
      expect(await group.run('migrate finish')).toMatchObject({ code: 0 });
      expect([group.inKafka, group.nodes]).toEqual([Array(2).fill('6 migration:finished'), []]);
    },
  );

  it.concurrent('does not keep migrating members from starting, if it has read nothing new', async () => {
    await using cluster = await startCluster();
    await using group = await finishedGroup(cluster);
    const old = await group.join({ properties: OLD });
    await expect(group.join()).rejects.toThrow('Stop them');
    await group.leave(old);
    expect(phasesOf(await group.join())).toEqual(['finished']);
    expect(await group.run('migrate status')).toMatchObject({
      code: 1,
      stdout: containing('run "migrate finish" again'),
    });
  });

  it.concurrent.each([
    ['migrate finish', 'finished', ['0:5', '0:6', '1:5', '1:6']],
    ['delete-group --offsets-storage kafka --execute', 'zookeeper', ['0:6', '1:6']],
  ])('otherwise leaves the choice to the operator: %s', async (cure, phase, expected) => {
    await using cluster = await startCluster();
    await using group = await finishedGroup(cluster);
    group.produce(1);
    const old = await group.join({ properties: OLD });
    await old.untilReceived(2);
    await group.leave(old);
    await expect(group.join()).rejects.toThrow(cure);
    expect(await group.run(cure)).toMatchObject({ code: 0, stderr: containing('Warning') });
    group.produce(1);
    const member = await group.join();
    await member.untilReceived(expected.length);
    expect([phasesOf(member), readBy(member)]).toEqual([[phase], expected]);
  });
});

it.concurrent.each(['zookeeper', 'kafka'] as const)(
  'a switch is called off if the brokers have no room for the phase metadata (offsets in %s)',
  async (store) => {
    await using cluster = await startCluster({
      brokerProperties: { 'offset.metadata.max.bytes': '20' },
    });
    await using group = await CommandedGroup.on(cluster, { properties: STORES[store] });
    const member = await group.joinAndCommit();
    await expect(group.admin.switchToCoordinator('g', WAIT)).rejects.toThrow(
      /called off.*offset.metadata.max.bytes/,
    );
    group.produce(1);
    await member.untilReceived(8);
    expect(new Set(readBy(member)).size).toBe(8);
    expect(phasesOf(member)).not.toContain('joining');
  },
);

describe('the advice', () => {
  it.concurrent('is "migrate back" when all members are locked out', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.leave(await group.joinAndSwitch());
    group.produce(1);
    const old = await group.join({ properties: { ...OLD, 'rebalance.max.retries': 1 } });
    expect((await group.run('migrate status')).stdout).toMatch(/Next: nobody reads.*"migrate back --wait"/);
    await group.run('migrate back --wait');
    await old.untilReceived(2);
    expect(readBy(old)).toEqual(['0:5', '1:5']);
  });

  it.concurrent('of a waiting switch names the members', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.joinAndCommit();
    const joins = group.cluster.failNextRequest({
      api: 'JoinGroup',
      errorCode: 'COORDINATOR_LOAD_IN_PROGRESS',
      times: 1e6,
    });
    const steps: string[] = [];
    const admin = new GroupAdmin(
      { 'zookeeper.connect': group.zookeeperConnect },
      { ...LONG_TIMEOUT, onProgress: ({ step }) => steps.push(step) },
    );
    const switching = admin.switchToCoordinator('g', WAIT);
    await group.until('its progress', () =>
      steps.at(-1)?.includes('to join at the coordinator: "g_member0"'),
    );
    joins.cancel();
    await switching;
    expect(steps.lastIndexOf('connecting')).toBe(0);
  });

  it.concurrent('blames a KIP-848 member, not the migrating one beside it', async () => {
    await using cluster = await startCluster({ kafka: '4' });
    await using group = await CommandedGroup.on(cluster);
    await group.joinAndSwitch();
    await group.join({
      name: 'new',
      properties: { 'group.membership': 'coordinator', 'group.protocol': 'consumer' },
    });
    const { members, obstacles } = await group.status();
    expect(members.filter(({ isMigrating }) => isMigrating)).toMatchObject([
      { consumerId: containing('member0'), problem: null },
    ]);
    expect(obstacles).toEqual([expect.stringMatching(/group.protocol=consumer.*: "new" at [^,]*$/)]);
  });
});

it.concurrent(
  'after the switch, a member commits as often as a coordinator group, unless it has an interval',
  async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.join({ properties: { 'auto.commit.interval.ms': 600_000 } });
    const member = await group.join({ properties: DEFAULT_INTERVAL });
    await group.switch();
    await group.settle();
    await group.until(
      'the first messages',
      () => group.members.flatMap(({ messages }) => messages).length === 6,
    );
    const [partition = -1] = group.partitions.filter((n) => member.owned.includes(`t/${n}`));
    // At 60 s each, two commits would take longer than this may wait.
    let end = 3;
    await group.until('two commits', () => {
      if (end === 3 || group.inKafka[partition]?.startsWith(`${end} `) === true) {
        group.produce(1);
        end += 1;
      }
      return end === 6;
    });
    expect(parseInt(group.inKafka[1 - partition] ?? '')).toBeLessThanOrEqual(3);
  },
);

it.concurrent.each(['zookeeper', 'none'] as const)(
  'without bootstrap.servers, group.membership=%s warns when the brokers begin to move to KRaft',
  async (kind) => {
    await using cluster = await startCluster();
    await using group = await TestGroup.on(cluster, { properties: { 'group.membership': kind } });
    const running = await group.join();
    const prepared = await group.join({ properties: { 'bootstrap.servers': cluster.bootstrapServers } });
    const hasWarned = ({ logged }: LocalMember): boolean =>
      logged.warnings.join().includes('moving to KRaft');
    expect(hasWarned(running)).toBe(false);
    await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
    await zookeeper.create('/migration', '{"version":0,"kraft_controller_id":-1}');
    await group.until('the warning', () => hasWarned(running));
    expect([await group.join(), prepared].map(hasWarned)).toEqual([true, false]);
  },
);
