/** Ways to keep a migration in one phase, while another client appears. */
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import type { MigratingGroup } from '../../support/group/MigratingGroup';
import type { LocalMember } from '../../support/members/LocalMember';

/** For groups with a held pause, which the migration controller would otherwise give up. */
export const LONG_DRAIN = { 'rebalance.drain.timeout.ms': 120_000 };

/** Orders the switch, and does the work when the group is in the phase. The group cannot complete it before the work has ended. */
type DuringPhase = <T>(group: MigratingGroup, work: () => Promise<T>) => Promise<T>;

/** Registers a member without topics that says that it is ready, but never joins at the coordinator. */
export const duringJoining: DuringPhase = async (group, work) => {
  const { paths } = group;
  await using zookeeper = await ZookeeperAdmin.connect(group.zookeeperConnect);
  const { store } = JSON.parse(String((await zookeeper.get(paths.migration))?.data)) as { store: string };
  const nodes = [
    [`${paths.migration}/members/${zookeeper.sessionId}`, { store, problem: null, isPermanent: false }],
    [paths.id(`${group.name}_slow`), { subscription: {}, pattern: 'static', timestamp: '0' }],
  ] as const;
  for (const [path, fields] of nodes)
    await zookeeper.create(path, JSON.stringify({ version: 1, ...fields }), { ephemeral: true });
  await group.admin.switchToCoordinator(group.name);
  await group.until('all others at the coordinator', async () => {
    const { waitingFor } = await group.admin.migrationStatus(group.name);
    return /to join at the coordinator: "?[^,]*_slow"?$/.test(waitingFor ?? '');
  });
  await group.untilPhase('joining');
  return await work();
};

/** Adds a member whose rebalance listener does not let go of its partitions. */
export const duringSwitching: DuringPhase = async (group, work) => {
  const member = group.prepare({ name: 'slow' });
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => (release = resolve));
  let isHeld = false;
  member.connector.setConsumerRebalanceListener({
    beforeReleasingPartitions: async () => {
      if (member.connector.health().migrationPhase !== 'switching') return;
      isHeld = true;
      await released;
    },
  });
  await member.start();
  await group.settle();
  await group.admin.switchToCoordinator(group.name);
  try {
    await group.until('the listener', () => isHeld);
    await group.untilPhase('switching');
    return await work();
  } finally {
    release();
  }
};

/** Resolves with the reason that the member was given. */
export function untilCalledOff(group: MigratingGroup, member: LocalMember): Promise<string> {
  return group.until(
    'a reason to call off the switch',
    () => member.eventsOf('migration:changed').find(({ calledOff }) => calledOff !== null)?.calledOff,
  );
}
