import type { ConnectorEvents } from '../../../lib';
import { committedBy, lostSessions } from '../../support/checker/excuses';
import { cluster, useCluster } from '../../support/cluster/useCluster';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import type { StopPlace } from '../../support/members/memberProcess';
import { precompile } from '../../support/precompile';
import { Producer } from '../../support/produce/Producer';
import { SteadyLoad } from '../../support/produce/SteadyLoad';

const SESSION_TIMEOUT_MS = 2000;

const PLACES: readonly StopPlace[] = ['in the loop body', 'between two turns'];

const BURST = Array.from({ length: 1000 }, (_, index) => `burst ${index}`);

/** Gives the owner messages that are ready when it is paused. On a busy machine, a steady load is too slow for that. */
async function sendBurst(group: TestGroup, partition: number): Promise<void> {
  const { topic } = group;
  await using producer = new Producer({ brokers: cluster.brokers });
  const messages = BURST.map((value) => ({ value }));
  const base = await producer.send(topic, partition, messages);
  const produced = BURST.map((value, index) => ({ topic, partition, offset: base + index, value }));
  const stop = (): Promise<void> => Promise.resolve();
  group.addLoad({ produced, stop, [Symbol.asyncDispose]: stop });
}

precompile('lib');

describe.each(['0.8.2.2', '3.9.1'])('with three ZooKeeper servers and Kafka %s,', (kafka) => {
  useCluster({ kafka, zookeepers: 3 });

  it.each(PLACES)(
    'a process paused %s for longer than its session delivers nothing until it has claimed partitions again, and repeats no message that others received',
    async (place) => {
      const properties = { 'auto.commit.interval.ms': 300, 'zookeeper.session.timeout.ms': 30_000 };
      await using group = await TestGroup.on(cluster, { properties });
      const other = await group.join();
      const still = await group.joinProcess({
        workMs: 8,
        properties: { 'zookeeper.session.timeout.ms': SESSION_TIMEOUT_MS },
      });
      await group.settle();
      group.addLoad(new SteadyLoad(cluster, group.topic, group.partitions.length, { pauseMs: 20 }));
      await group.until('a commit', () => committedBy(still).size === 2);
      await sendBurst(group, 2);
      await group.until('the start of the burst', () =>
        still.messages.some(({ value }) => value === BURST[0]),
      );

      await still.pauseAt(place);
      const stillAt = still.lineCount;
      expect(still.messages.map(({ value }) => value)).not.toContain(BURST.at(-50));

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
