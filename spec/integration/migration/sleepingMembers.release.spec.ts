import { lostSessions } from '../../support/checker/excuses';
import { zookeeper } from '../../support/cluster/useCluster';
import { FLAWLESS } from '../../support/group/TestGroup';
import { newGroup, onEachRelease, SHORT_SESSIONS, tapFor } from '../support/migration';

const SLEEPS = [
  { before: [], during: ['switch'], phase: 'coordinator', store: 'zookeeper' },
  { before: [], during: ['switch', 'finish'], phase: 'finished', store: 'kafka' },
  { before: [], during: ['switch', 'back'], phase: 'zookeeper', store: 'both' },
  { before: ['switch'], during: ['back'], phase: 'zookeeper', store: 'kafka' },
  { before: ['switch'], during: ['back', 'switch'], phase: 'coordinator', store: 'zookeeper' },
  { before: ['switch'], during: ['finish'], phase: 'finished', store: 'zookeeper' },
] as const;

const CASES = SLEEPS.flatMap((sleep) =>
  ['with', 'without'].map((wakes) => ({ ...sleep, wakes, missed: sleep.during.join(' and ') })),
);

// With the initial delay of real brokers, a member that joins in vain stays at the coordinator for a while.
onEachRelease(
  () => {
    it.concurrent.each(CASES)(
      'a member that has slept through $missed follows the group if it wakes $wakes ZooKeeper',
      async ({ before, during, phase, store, wakes }) => {
        await using group = await newGroup({ store });
        const { proxy, connectString: zookeeperConnect } = await tapFor(group);
        const sleeper = await group.joinProcess({ zookeeperConnect, properties: SHORT_SESSIONS });
        const other = await group.join();
        for (const command of before) await group[command]();
        await group.settle();

        await sleeper.pauseAt('between two turns');
        for (const command of during) {
          await group[command](other);
          await group.settle(other);
        }
        if (wakes === 'without') await proxy.refuse();
        const [{ length: received }, { length: failures }] = [
          sleeper.messages,
          sleeper.eventsOf('rebalance:failed'),
        ];
        sleeper.resume();

        let readInVain = 0;
        if (wakes === 'without' && phase === 'zookeeper') {
          await group.until(
            'a failed rebalance',
            () => sleeper.eventsOf('rebalance:failed').length > failures,
          );
          await group.settle(other);
          readInVain = sleeper.messages.length - received;
          await proxy.accept();
        }
        await group.settle();
        expect(readInVain).toBe(0);
        // Without ZooKeeper, a member that reads at the coordinator does not learn of `finish`.
        if (wakes === 'with') await group.untilPhase(phase);
        group.excuse(lostSessions(sleeper));
        expect(await group.end()).toEqual(FLAWLESS);
        expect(await zookeeper.exists(group.paths.root)).toBe(phase !== 'finished');
      },
    );
  },
  { brokerProperties: { 'group.initial.rebalance.delay.ms': '3000' } },
);
