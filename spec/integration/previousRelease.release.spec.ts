import path from 'node:path';
import { Readable } from 'node:stream';

import { GroupAdmin } from '../../lib/admin';
import { runCommand } from '../support/clients/runCommand';
import { KAFKA_4 } from '../support/cluster/clusterKinds';
import { startCluster } from '../support/cluster/startCluster';
import { cluster, useCluster } from '../support/cluster/useCluster';
import { AdminGroup } from '../support/group/AdminGroup';
import { addressOf, membershipOf, SETTINGS, type Kind } from '../support/group/everyKind';
import { ownedBy, type Member } from '../support/group/Member';
import { FLAWLESS, NO_AUTO_COMMIT, TestGroup, type Cluster } from '../support/group/TestGroup';
import { memberScriptOf, sourcesOf } from '../support/members/memberScriptOf';
import { PREVIOUS_RELEASE, RELEASES } from '../support/previousRelease';
import { LONG_TIMEOUT, zkconsumer } from '../support/zkconsumer';
import { QUICK_HEARTBEATS } from './support/coordinatorOptions';
import { ZOOKEEPER_PROPERTIES } from './support/migration';

/** No session may expire on a busy machine. Only the commit of a handover can prevent repeated messages. */
const PROPERTIES = { 'zookeeper.session.timeout.ms': 60_000, ...NO_AUTO_COMMIT };

function groupOf(kind: Kind, on: Cluster): Promise<TestGroup> {
  const properties = { ...SETTINGS[kind], ...PROPERTIES };
  return TestGroup.on(on, { membership: membershipOf(kind), load: true, properties });
}

/** Each release joins a member of the other one, and later takes over its partitions. An old member remains. */
async function takeTurns(group: TestGroup, release: string): Promise<void> {
  const script = await memberScriptOf(release);
  const expectShares = async (...shares: number[]): Promise<void> => {
    await group.settle();
    expect(group.present.map((member) => ownedBy(member).length)).toEqual(shares);
  };
  const joinOld = (): Promise<Member> => group.joinProcess({ script });

  const old = await joinOld();
  await expectShares(4);
  const current = await group.join();
  await expectShares(2, 2);
  await group.leave(old);
  await expectShares(4);
  await joinOld();
  await expectShares(2, 2);
  await group.leave(current);
  await expectShares(4);
}

describe.each(RELEASES)('on Kafka 3.9.1, members of %s and current ones', (release) => {
  useCluster({ kafka: '3.9.1', zookeeperProperties: ZOOKEEPER_PROPERTIES });

  it.each(['zookeeper', 'kafka', 'cooperative', 'coordinator', 'cooperative-sticky'] as const)(
    'share a group of the kind %s',
    async (kind) => {
      await using group = await groupOf(kind, cluster);
      await takeTurns(group, release);
      expect(await group.end()).toEqual(FLAWLESS);
    },
  );
});

describe.each(KAFKA_4)('on Kafka %s,', (kafka) => {
  it.each(RELEASES)(
    'members of %s and current ones share a group with the consumer protocol',
    async (release) => {
      await using brokers = await startCluster({
        on: 'both',
        kraft: true,
        kafka,
        brokerProperties: QUICK_HEARTBEATS,
      });
      await using group = await groupOf('consumer', brokers);
      await takeTurns(group, release);
      // Members that had fallen back to the classic protocol would share the group, too.
      const described = await new GroupAdmin(addressOf(brokers), LONG_TIMEOUT).describeGroup(group.name);
      expect(described).toMatchObject({ protocol: 'consumer', members: 1 });
      expect(await group.end()).toEqual(FLAWLESS);
    },
  );
});

describe('on Kafka 3.9.1, an offsets file', () => {
  useCluster({ kafka: '3.9.1' });

  async function zkconsumerOf(
    release: string,
    group: AdminGroup,
    command: string,
    input = '',
  ): Promise<string> {
    const { timeoutMs } = LONG_TIMEOUT;
    const { address, name, store } = group;
    const line = `${command} ${address} --group ${name} --offsets-storage ${store} --timeout ${timeoutMs}`;
    if (release === 'current') {
      const { code, stdout, stderr } = await zkconsumer(line, { stdin: Readable.from([Buffer.from(input)]) });
      if (code !== 0) throw new Error(`"${line}" ended with ${code}:\n${stderr}`);
      return stdout;
    }
    const main = path.join(await sourcesOf(PREVIOUS_RELEASE), 'lib/cli/main.ts');
    const args = ['--import', 'tsx', main, ...line.split(' ')];
    return (await runCommand(process.execPath, args, { input: [input.trimEnd()], timeoutMs })).stdout;
  }

  describe.each([
    ['previous', 'current'],
    ['current', 'previous'],
  ])('of the %s release is imported by the %s one', (exporter, importer) => {
    it.each([
      ['zookeeper', 'CSV'],
      ['zookeeper', 'JSON'],
      ['coordinator', 'CSV'],
      ['coordinator', 'JSON'],
    ] as const)('into a %s group, as %s', async (membership, format) => {
      await using group = await AdminGroup.on(cluster, { membership });
      await group.commit([2, 5, 7]);
      const file = await zkconsumerOf(exporter, group, `export-offsets${format === 'JSON' ? ' --json' : ''}`);
      await group.commit([10, 10, 10]);

      await zkconsumerOf(importer, group, 'import-offsets --from-file - --execute', file);

      expect(await group.offsets()).toEqual([2, 5, 7]);
    });
  });
});
