import type { ConnectorEvents } from '../../../lib';
import { committedBy, lostSessions } from '../../support/checker/excuses';
import { cluster, useCluster } from '../../support/cluster/useCluster';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import type { StopPlace } from '../../support/members/memberProcess';
import { precompile } from '../../support/precompile';
import { SteadyLoad } from '../../support/produce/SteadyLoad';

const SESSION_TIMEOUT_MS = 2000;

const PLACES: readonly StopPlace[] = ['in the loop body', 'between two turns'];

precompile('lib');

describe.each(['0.8.2.2', '3.9.1'])('with three ZooKeeper servers and Kafka %s,', (kafka) => {
  useCluster({ kafka, zookeepers: 3 });

  it.each(PLACES)(
    'a process paused %s for longer than its session delivers nothing until it has claimed partitions again, and repeats no message that others received',
    async (place) => {
      const properties = { 'auto.commit.interval.ms': 300, 'zookeeper.session.timeout.ms': 30_000 };
      await using group = await TestGroup.on(cluster, { properties });
      const other = await group.join();
      // Slower than the load, so that it has messages ready when it is paused.
      const still = await group.joinProcess({
        workMs: 8,
        properties: { 'zookeeper.session.timeout.ms': SESSION_TIMEOUT_MS },
      });
      await group.settle();
      const load = new SteadyLoad(cluster, group.topic, group.partitions.length, { pauseMs: 20 });
      group.addLoad(load);
      const backlog = (): number =>
        load.countOf([2, 3]) - still.messages.filter(({ partition }) => partition >= 2).length;
      await group.until('a commit and a backlog', () => committedBy(still).size === 2 && backlog() > 50);

      await still.pauseAt(place);
      const stillAt = still.lineCount;

      await group.settle(other);
      expect(still.lineCount).toBe(stillAt);
      still.resume();
      await group.settle();

      const firstAt = (event: keyof ConnectorEvents, since = stillAt): number =>
        still.events.find((one) => one.event === event && one.at > since)?.at ?? 0;
      const lostAt = firstAt('session:lost');
      const connectedAt = firstAt('session:connected');
      const claimedAt = firstAt('rebalance:finished', connectedAt);
      expect(lostAt).toBeGreaterThan(stillAt);
      expect(connectedAt).toBeGreaterThan(lostAt);
      expect(claimedAt).toBeGreaterThan(connectedAt);
      expect(still.messages.find(({ at }) => at > stillAt)?.at).toBeGreaterThan(claimedAt);

      group.excuse(lostSessions(still));
      expect(other.eventsOf('session:lost')).toEqual([]);
      expect(await group.end()).toEqual(FLAWLESS);
    },
  );
});
