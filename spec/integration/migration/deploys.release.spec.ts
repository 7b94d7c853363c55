import path from 'node:path';

import { ZookeeperConsumerConnector, type ConnectorConfig, type ConnectorSettings } from '../../../lib';
import { zookeeper } from '../../support/cluster/useCluster';
import { connectorErrorOf } from '../../support/connectorErrorOf';
import { STORES } from '../../support/group/MigratingGroup';
import { FLAWLESS } from '../../support/group/TestGroup';
import { LineProcess } from '../../support/LineProcess';
import { containing } from '../../support/zkconsumer';
import { goalOf, holdIn, newGroup, onEachRelease, stepsIn, tapFor, type Group } from '../support/migration';

const COMMAND = path.resolve(__dirname, '../../../lib/cli/main.ts');

/** Replaces one member after the other, and calls `before` first each time. */
async function deploy(
  group: Group,
  properties: Partial<ConnectorConfig>,
  before?: () => unknown,
): Promise<void> {
  for (const member of group.present) {
    await before?.();
    await group.leave(member);
    await group.settle();
    await group.join({ properties });
    await group.settle();
  }
}

async function expectRefusal(group: Group, text: string): Promise<void> {
  await expect(group.admin.switchToCoordinator(group.name)).rejects.toMatchObject({
    code: 'MIGRATION_BLOCKED',
    message: containing(text),
  });
}

function startCommand(group: Group, zookeeperConnect: string, ...words: readonly string[]): LineProcess {
  const where = [
    '--group',
    group.name,
    '--zookeeper',
    zookeeperConnect,
    '--bootstrap-server',
    group.bootstrapServers,
  ];
  const args = ['--import', 'tsx', COMMAND, 'migrate', ...words, ...where];
  const command = new LineProcess({ command: process.execPath, args, onLine: () => false });
  group.defer(() => command.kill());
  return command;
}

onEachRelease(() => {
  it.concurrent.each([
    ['zookeeper', 'eager', 'range'],
    ['kafka', 'cooperative', 'cooperative-sticky'],
  ] as const)(
    'slow deploys lead a group with offsets in %s and %s members to the coordinator',
    async (store, protocol, strategy) => {
      await using group = await newGroup({
        store,
        partitions: 6,
        properties: { 'rebalance.protocol': protocol },
      });
      for (let n = 0; n < 3; n += 1) await group.join({ properties: { 'group.membership': 'zookeeper' } });
      await group.settle();
      await deploy(group, {}, () => expectRefusal(group, 'group.membership=migrating'));
      await group.switch();
      await group.settle();
      await group.finish();
      const settings = { 'group.membership': 'coordinator', 'partition.assignment.strategy': strategy };
      await deploy(group, settings as Partial<ConnectorConfig>);
      expect(await group.end()).toEqual(FLAWLESS);
      expect(await zookeeper.exists(group.paths.root)).toBe(false);
    },
  );

  describe('a command that is killed', () => {
    it.concurrent.each(stepsIn('switching', 'returning'))(
      'while it waits in $phase does not stop $way',
      async (step) => {
        await using group = await newGroup({ partitions: 2 });
        const tap = await tapFor(group);
        await group.join({ zookeeperConnect: tap.connectString });
        await group.join();
        if (step.way === 'back') await group.switch();
        await group.settle();
        const hold = holdIn(step.phase, group, tap);
        const command = startCommand(group, group.zookeeperConnect, step.way, '--wait');
        await group.untilPhase(step.phase);
        await command.kill();
        expect(command.end).toBe('signal SIGKILL');
        hold.release();
        await group.untilPhase(goalOf(step));
        await group.settle();
        expect(await group.end()).toEqual(FLAWLESS);
      },
    );

    it.concurrent('while it deletes the nodes can be repeated', async () => {
      await using group = await newGroup({ partitions: 2 });
      const first = await group.join();
      await group.switch();
      await group.settle();
      const tap = await tapFor(group);
      tap.hold(({ op }) => op === 'delete');
      const command = startCommand(group, tap.connectString, 'finish');
      await group.until('the first deletion', () => tap.records.some(({ op }) => op === 'delete'));
      await command.kill();
      expect(await zookeeper.exists(group.paths.root)).toBe(true);

      await group.leave(first);
      await group.settle(await group.join());
      await group.finish();
      expect(await zookeeper.exists(group.paths.root)).toBe(false);
      expect(await group.end()).toEqual(FLAWLESS);
    });
  });

  describe('settings', () => {
    it.concurrent('group.instance.id is ignored with a warning, so that the member can go back', async () => {
      await using group = await newGroup({ partitions: 2 });
      const member = await group.join({ properties: { 'group.instance.id': 'static' } });
      expect(member.logged.warnings).toEqual([containing('group.instance.id')]);
      await group.switch();
      await group.settle();
      await group.back();
      await group.settle();
      expect(await group.end()).toEqual(FLAWLESS);
    });

    it.concurrent('members that store their offsets in different places cannot switch', async () => {
      await using group = await newGroup({ partitions: 2 });
      await group.join();
      await group.join({ properties: STORES.both });
      await expectRefusal(group, 'all need the same offsets.storage');
      expect(await group.admin.migrationStatus(group.name)).toMatchObject({ ok: false, goal: 'zookeeper' });
    });

    it.concurrent('a group can change its store before it switches', async () => {
      await using group = await newGroup({ partitions: 2 });
      await group.join();
      await group.join();
      await deploy(group, STORES.both);
      await deploy(group, STORES.kafka);
      await group.switch();
      await group.settle();
      await group.back();
      await group.settle();
      expect(await group.end()).toEqual(FLAWLESS);
    });
  });
});

it.each([
  ['bootstrap.servers', { 'zookeeper.connect': 'localhost:2181' }],
  ['zookeeper.connect', { 'bootstrap.servers': 'localhost:9092' }],
])('a migrating member needs %s', (missing, address) => {
  const settings = { 'group.id': 'g', 'group.membership': 'migrating', ...address } as ConnectorSettings;
  const { code, message } = connectorErrorOf(() => new ZookeeperConsumerConnector(settings));
  expect(code).toBe('CONFIG_INVALID');
  expect(message).toMatch(new RegExp(`${missing}.*needs both zookeeper.connect and bootstrap.servers`));
});
