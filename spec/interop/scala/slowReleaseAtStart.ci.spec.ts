import { joinScala } from '../../support/clients/joinScala';
import { startCluster } from '../../support/cluster/startCluster';
import { TestGroup } from '../../support/group/TestGroup';
import { hangInFirstMessage, joinWithDefaults } from '../../support/members/joinWithDefaults';
import { Producer } from '../../support/produce/Producer';

const DRAIN_MS = 5_000;
/** Undoes the shortcuts of `JvmMember`. With these defaults, the Scala connector makes its last attempt after 6 s. */
const SCALA_DEFAULTS = { 'zookeeper.sync.time.ms': '2000', 'rebalance.max.retries': '4' };

describe('a Scala member (0.8.2.2) with default retries', () => {
  it('joins while a Node member drains for 5,000 ms', async () => {
    await using cluster = await startCluster({ on: 'real', kafka: '0.8.2.2', brokers: 1 });
    await using group = await TestGroup.on(cluster, { partitions: 1 });
    await using producer = new Producer({ brokers: cluster.brokers });
    await producer.send(group.topic, 0, [{ value: 'unfinished' }]);
    const slow = await group.join({
      name: 'b',
      consume: false,
      properties: { 'rebalance.drain.timeout.ms': DRAIN_MS },
    });
    // The loop never finishes this message, so the drain lasts until its timeout. The Scala member's registration starts
    // the drain, so it does not matter how long the JVM takes to start.
    await slow.stream().messages().next();

    // "a" sorts first, and is assigned the only partition. This rejects if the Scala member gives up.
    const scala = await joinScala(group, {
      topics: { [group.topic]: 1 },
      properties: { 'consumer.id': 'a', ...SCALA_DEFAULTS },
    });
    await group.until('the Scala member to receive the message', () => scala.messages.length > 0);

    expect(scala.messages).toMatchObject([{ offset: 0, value: 'unfinished' }]);
    expect(slow.owned).toEqual([]);
    const stops = slow.eventsOf('rebalance:step').filter(({ step }) => step === 'stop-fetchers');
    // A timer can fire slightly early by the clock that measures the step.
    expect(Math.max(...stops.map(({ durationMs }) => durationMs))).toBeGreaterThan(DRAIN_MS - 100);
    expect(slow.logged.warnings).toContainEqual(
      expect.stringContaining(`takes longer than rebalance.drain.timeout.ms (${DRAIN_MS})`),
    );
  });

  it('joins while the handler and the listener of a Node member with default settings hang', async () => {
    await using cluster = await startCluster({ on: 'real', kafka: '0.8.2.2', brokers: 1 });
    await using group = await TestGroup.on(cluster, { partitions: 1 });
    await using producer = new Producer({ brokers: cluster.brokers });
    await producer.send(group.topic, 0, [{ value: 'unfinished' }]);
    const never = new Promise<void>(() => undefined);
    const slow = await joinWithDefaults(group, 'b', {
      listener: { beforeReleasingPartitions: (owned) => (owned.size > 0 ? never : undefined) },
    });
    await using _ = await hangInFirstMessage(slow);

    // This rejects if the Scala member gives up.
    const scala = await joinScala(group, {
      topics: { [group.topic]: 1 },
      properties: { 'consumer.id': 'a', ...SCALA_DEFAULTS },
    });
    await group.until('the Scala member to receive the message', () => scala.messages.length > 0);

    expect(scala.messages).toMatchObject([{ offset: 0, value: 'unfinished' }]);
    expect(slow.logged.filter((text) => text.includes('beside Scala'))).toEqual([
      expect.stringContaining('at offset 0 takes longer than 2000 ms'),
      expect.stringContaining('beforeReleasingPartitions'),
    ]);
  });
});
