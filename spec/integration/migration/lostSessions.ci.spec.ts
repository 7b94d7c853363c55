import { silentLogger } from '../../../lib/common/logger';
import { lostSessions } from '../../support/checker/excuses';
import { startCluster } from '../../support/cluster/startCluster';
import { FLAWLESS } from '../../support/group/TestGroup';
import { useClocksWithoutStalls } from '../../support/withoutStalls';
import { goalOf, inPhase, newGroup, setOut, tapFor, type Group, type Step } from '../support/migration';

/** The phases of a group that keeps its offsets in ZooKeeper. */
const STEPS: readonly Omit<Step, 'store'>[] = [
  { way: 'switch', phase: 'joining' },
  { way: 'switch', phase: 'switching' },
  { way: 'switch', phase: 'coordinator' },
  { way: 'back', phase: 'returning' },
  { way: 'back', phase: 'unlocking' },
  { way: 'back', phase: 'zookeeper' },
  { way: 'call off', phase: 'zookeeper' },
];

/** Starts two members that have uncommitted work. `interrupt` stops ZooKeeper until they have given up all their sessions. */
async function twoMembersOf(group: Group) {
  const tap = await tapFor(group);
  const alive = new Set<unknown>();
  const logger = {
    ...silentLogger,
    // A member has two sessions, and emits no events for one through which it does not read.
    info(text: string, { sessionId, state }: Record<string, unknown> = {}): void {
      if (text !== 'ZooKeeper session') return;
      if (state === 'connected') alive.add(sessionId);
      else if (state !== 'suspended') alive.delete(sessionId);
    },
  };
  const options = {
    logger,
    zookeeperConnect: tap.connectString,
    properties: { 'zookeeper.session.timeout.ms': 6_000 },
  };
  const members = [await group.join(options), await group.join(options)] as const;
  await group.settle();
  const interrupt = async (): Promise<void> => {
    await Promise.all([tap.proxy.refuse(), group.cluster.stopZookeeper()]);
    expect(alive.size).toBeGreaterThan(0);
    await group.until('the end of all sessions', () => alive.size === 0);
    await group.cluster.startZookeeper();
    await tap.proxy.accept();
  };
  return { tap, members, interrupt };
}

useClocksWithoutStalls();

// These tests run one at a time. Five clusters under load need most of a core, and on a busy machine, the event loop
// then turns too slowly to open a session of 6 s.
describe('a migrating group whose ZooKeeper sessions outlive their leases', () => {
  it.each(['before a switch', 'after its return'])('repeats nothing %s', async (when) => {
    await using cluster = await startCluster({ on: 'embedded', kafka: '3.9.1' });
    await using group = await newGroup({}, cluster);
    const { interrupt } = await twoMembersOf(group);
    if (when === 'after its return') {
      await group.switch();
      await group.settle();
      await group.back();
      await group.settle();
    }
    await interrupt();
    await group.settle();
    expect(await group.end()).toEqual(FLAWLESS);
  });

  it.each(STEPS)('skips and repeats nothing in $phase ($way)', async (step) => {
    await using cluster = await startCluster({ on: 'embedded', kafka: '3.9.1' });
    await using group = await newGroup({}, cluster);
    const { tap, members, interrupt } = await twoMembersOf(group);
    await setOut(group, tap, step, () => inPhase(step.phase, members[0], interrupt));
    await group.untilPhase(goalOf(step));
    await group.settle();
    expect(await group.end()).toEqual(FLAWLESS);
  });
});

describe('a migrating member whose session has expired', () => {
  it('writes no offset after its group has moved on without it', async () => {
    await using cluster = await startCluster({ on: 'embedded', kafka: '3.9.1' });
    await using group = await newGroup({}, cluster);
    const tap = await tapFor(group);
    const controller = await group.join();
    const absent = await group.join({
      zookeeperConnect: tap.connectString,
      properties: { 'zookeeper.session.timeout.ms': 6_000 },
    });
    await group.settle();
    await tap.proxy.refuse();
    await group.settle(controller);
    await group.switch(controller);

    const known = tap.records.length;
    await tap.proxy.accept();
    await group.untilPhase('coordinator');
    await group.settle();
    await group.until('a new session', () => tap.records.slice(known).some(({ op }) => op === 'getData'));
    const writes = tap.records.slice(known).filter(({ op }) => op === 'setData');
    expect(writes.filter(({ path }) => path?.startsWith(group.paths.offsets))).toEqual([]);
    group.excuse(lostSessions(absent));
    expect(await group.end()).toEqual(FLAWLESS);
  });
});
