import type { ConnectorEvents } from '../../../lib';
import { compareDeliveries } from '../../support/checker/deliveries';
import { cluster, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { LocalMember } from '../../support/members/LocalMember';
import type { StopPlace } from '../../support/members/memberProcess';
import { NodeMember, type NodeMessage } from '../../support/members/NodeMember';
import { asText, ownersOf, rangeOf } from '../../support/ownership';
import { SteadyLoad } from '../../support/produce/SteadyLoad';
import { report } from '../../support/report';
import { waitFor } from '../../support/waitFor';

const SESSION_TIMEOUT_MS = 2000;
const PARTITIONS = [0, 1, 2, 3];
const PLACES: readonly StopPlace[] = ['in the loop body', 'between two turns'];

let made = 0;

describe.each(['0.8.2.2', '3.9.1'])('with three ZooKeeper servers and Kafka %s,', (kafka) => {
  useCluster({ kafka, zookeepers: 3 });

  it.each(PLACES)(
    'a process paused %s for longer than its session delivers nothing until it has claimed partitions again, and repeats no message that others received',
    async (place) => {
      const name = `still-${(made += 1)}`;
      await cluster.createTopic(name, { partitions: PARTITIONS.length });
      const properties = {
        'zookeeper.session.timeout.ms': SESSION_TIMEOUT_MS,
        'auto.commit.interval.ms': 300,
      };
      const { zookeeperConnect } = cluster;
      await using other = await LocalMember.start({
        zookeeperConnect,
        group: name,
        topics: { [name]: 1 },
        properties: { 'consumer.id': 'a', ...properties },
      });
      await using still = await NodeMember.start({
        zookeeperConnect,
        group: name,
        topics: { [name]: 1 },
        properties: { 'consumer.id': 'b', ...properties },
        // Slower than the load, so that it has messages ready when it is paused.
        workMs: 8,
      });
      const until = <T>(
        description: string,
        condition: () => T | Promise<T>,
      ): ReturnType<typeof waitFor<T>> =>
        waitFor(condition, { timeoutMs: 30_000, description, details: () => still.log });
      const untilOwnedBy = (...members: readonly { consumerId: string }[]): Promise<unknown> => {
        const threads = members.map(({ consumerId }) => `${consumerId}-0`);
        const wanted = asText(rangeOf(name, PARTITIONS.length, threads));
        return until(
          `owners ${wanted}`,
          async () => asText(await ownersOf(zookeeper, name, [name])) === wanted,
        );
      };
      await untilOwnedBy(other, still);
      await using load = new SteadyLoad(cluster, name, PARTITIONS.length, { pauseMs: 20 });
      const backlog = (): number =>
        load.countOf([2, 3]) - still.messages.filter(({ partition }) => partition >= 2).length;
      await until('a commit and a backlog', () => committedBy(still).size === 2 && backlog() > 50);

      await still.pauseAt(place);
      const stillAt = still.lineCount;
      const before = [...still.messages];
      const committed = committedBy(still);
      const waiting = backlog();
      await untilOwnedBy(other);
      const had = other.messages.length;
      await until('messages of the partitions that it had', () =>
        [2, 3].every((wanted) => other.messages.slice(had).some(({ partition }) => partition === wanted)),
      );
      expect(still.lineCount).toBe(stillAt);
      const takenOver = keysOf(other.messages.filter(({ partition }) => partition >= 2));
      still.resume();

      await untilOwnedBy(other, still);
      const after = (): NodeMessage[] => still.messages.filter(({ at }) => at > stillAt);
      await until('messages of the new session', () =>
        [2, 3].every((wanted) => after().some(({ partition }) => partition === wanted)),
      );
      const firstAt = (event: keyof ConnectorEvents, since = stillAt): number =>
        still.events.find((one) => one.event === event && one.at > since)?.at ?? 0;
      const lostAt = firstAt('session:lost');
      const connectedAt = firstAt('session:connected');
      const claimedAt = firstAt('rebalance:finished', connectedAt);
      expect(lostAt).toBeGreaterThan(stillAt);
      expect(connectedAt).toBeGreaterThan(lostAt);
      expect(claimedAt).toBeGreaterThan(connectedAt);
      expect(after()[0]?.at).toBeGreaterThan(claimedAt);

      const produced = await load.stop();
      const receivers = [other, still];
      await until('all messages', () => compareDeliveries(produced, receivers).missing.length === 0);
      await still.stop();
      await other.stop();
      const { missing, repeated } = compareDeliveries(produced, receivers);
      expect(missing).toEqual([]);
      expect(other.errors).toEqual([]);
      // Nothing that the other member received in the meantime is delivered again.
      expect(keysOf(after()).filter((key) => takenOver.includes(key))).toEqual([]);
      // Repeated messages were received but not committed before the pause, and the other member received them once.
      const readBefore = keysOf(before);
      const unexplained = repeated.filter(
        ({ partition, offset, by }) =>
          [...by].sort().join() !== [other, still].map(({ consumerId }) => consumerId).join() ||
          !readBefore.includes(`${partition}@${offset}`) ||
          offset < (committed.get(partition) ?? 0),
      );
      expect(unexplained).toEqual([]);
      report(
        `${waiting} messages waiting when it was paused, ${repeated.length} of ${produced.length} repeated`,
      );
    },
  );
});

function keysOf(messages: readonly { readonly partition: number; readonly offset: number }[]): string[] {
  return messages.map(({ partition, offset }) => `${partition}@${offset}`);
}

/** The last committed position of each partition. */
function committedBy(member: NodeMember): Map<number, number> {
  const offsets = member.eventsOf('offsets:committed').flatMap((event) => event.offsets);
  return new Map(offsets.map(({ partition, nextOffset }) => [partition, nextOffset]));
}
