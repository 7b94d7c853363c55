// Brokers delete the offsets of a group without members. Before Kafka 2.1, they delete any that is not committed again.
import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import { MigratingGroup, STORES } from '../../support/group/MigratingGroup';
import { FLAWLESS } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { LONG_SESSION } from '../support/coordinators';
import { duringJoining } from '../support/heldPhases';
import { SHORT_RETENTION, untilExpired } from '../support/offsetExpiry';

interface Scene {
  readonly store: keyof typeof STORES;
  /** A group that is idle has members, but no messages. */
  readonly state: 'idle' | 'down';
  readonly before: 'switch' | 'switch and back' | 'call off' | null;
  readonly after: 'switch' | 'back' | null;
  readonly commits: 'automatic' | 'manual';
}

const SCENES: readonly Scene[] = [
  { store: 'kafka', state: 'idle', before: null, after: 'switch', commits: 'automatic' },
  { store: 'kafka', state: 'idle', before: null, after: 'switch', commits: 'manual' },
  { store: 'both', state: 'down', before: null, after: 'switch', commits: 'automatic' },
  { store: 'zookeeper', state: 'idle', before: 'switch', after: 'back', commits: 'manual' },
  { store: 'kafka', state: 'idle', before: 'switch', after: 'back', commits: 'automatic' },
  { store: 'zookeeper', state: 'down', before: 'switch', after: null, commits: 'automatic' },
  { store: 'kafka', state: 'down', before: 'switch', after: 'back', commits: 'automatic' },
  // Automatic commits would bring back an offset that was deleted. Offset refreshes don't.
  { store: 'kafka', state: 'idle', before: 'switch and back', after: null, commits: 'manual' },
  { store: 'kafka', state: 'idle', before: 'call off', after: null, commits: 'manual' },
];

/** With `smallest`, a lost offset would repeat all messages. */
async function play(cluster: RealCluster, scene: Scene): Promise<void> {
  const { store, state, before, after, commits } = scene;
  const properties = {
    ...STORES[store],
    ...LONG_SESSION,
    'zookeeper.session.timeout.ms': 30_000,
    'auto.commit.enable': commits === 'automatic',
    'auto.commit.interval.ms': 5_000,
  };
  // A member that waits for a commit after each message must keep up on a busy machine, too.
  const load = { pauseMs: 1_500 };
  await using group = await MigratingGroup.on(cluster, { partitions: 2, load, properties });
  const member: LocalMember = group.prepare({
    handle: () => commits === 'manual' && member.connector.commitOffsets(),
  });
  await member.start();
  if (before === 'call off') await duringJoining(group, () => group.back());
  else if (before !== null) await group.switch();
  if (before === 'switch and back') {
    await group.settle();
    await group.back();
  }
  await group.settle();
  await group.whileQuiet(async () => {
    await member.connector.commitOffsets();
    if (state === 'down') await group.leave(member);
    await untilExpired(group);
    if (state === 'down') await group.join();
    if (after !== null) await group[after]();
    // The successor knows only what is stored.
    await Promise.all(group.present.map((one) => group.leave(one)));
    await group.join();
  });
  await group.settle();
  expect({ scene, ...(await group.flaws()) }).toEqual({ scene, ...FLAWLESS });
}

describe('migrating groups that are idle or down for longer than Kafka keeps offsets', () => {
  it.each(['1.1.1', '3.9.1'])('continue where they were on Kafka %s', async (kafka) => {
    await using cluster = await startCluster({ on: 'real', kafka, brokerProperties: SHORT_RETENTION });
    // At the same time, because they mostly wait.
    const results = await Promise.allSettled(SCENES.map((scene) => play(cluster, scene)));
    expect(results.filter(({ status }) => status === 'rejected')).toEqual([]);
  });
});
