import { cluster, producer, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { LocalMember } from '../../support/members/LocalMember';
import { range } from '../../support/members/readOn';
import { storedOffset } from '../../support/ownership';
import { waitFor } from '../../support/waitFor';

const LIMIT_MS = 90_000;

describe.each(['0.8.2.2', '3.9.1'])('with Kafka %s', (kafka) => {
  useCluster({ kafka });

  const untilStored = (topic: string, partition: number, offset: string): Promise<unknown> =>
    waitFor(async () => (await storedOffset(zookeeper, topic, topic, partition)) === offset, {
      timeoutMs: LIMIT_MS,
      description: `offset ${offset} of partition ${partition}`,
    });

  const numbered = (count: number): { value: string }[] => range(0, count).map((n) => ({ value: String(n) }));

  // The Scala connector commits the next offset while a message is being processed, so a crash then loses the message.
  it('auto-commit includes a message when the next one is requested, not while it is being processed', async () => {
    const topic = 'slow';
    await cluster.createTopic(topic, { partitions: 2 });
    await producer.send(topic, 0, numbered(3));
    await using member = await LocalMember.start({
      zookeeperConnect: cluster.zookeeperConnect,
      group: topic,
      topics: { [topic]: 2 },
      consume: false,
      properties: { 'auto.commit.interval.ms': 50 },
    });
    let free: () => void = () => undefined;
    const freed = new Promise<void>((resolve) => (free = resolve));
    const read: number[] = [];
    const slow = async (): Promise<void> => {
      for await (const { offset } of member.stream(topic, 0)) {
        read.push(offset);
        if (offset === 1) await freed;
      }
    };
    const quick = async (): Promise<void> => {
      for await (const { partition } of member.stream(topic, 1)) expect(partition).toBe(1);
    };
    const loops = Promise.all([slow(), quick()]);
    await waitFor(() => read.length === 2, { timeoutMs: LIMIT_MS, description: 'the second message' });
    // The stored offsets of the other partition show that auto-commit ran in the meantime.
    for (const offset of ['1', '2', '3']) {
      await producer.send(topic, 1, [{ value: 'v' }]);
      await untilStored(topic, 1, offset);
      await expect(storedOffset(zookeeper, topic, topic)).resolves.toBe('1');
    }
    free();
    await untilStored(topic, 0, '3');
    await member.stop();
    await loops;
    expect(read).toEqual([0, 1, 2]);
  });

  // The Scala connector still delivers the rest of the current chunk after its last commit.
  it('delivery ends at shutdown: messages that were already fetched go only to the next member', async () => {
    const topic = 'ended';
    await cluster.createTopic(topic);
    await producer.send(topic, 0, numbered(10));
    const options = { zookeeperConnect: cluster.zookeeperConnect, group: topic, topics: { [topic]: 1 } };
    const properties = { 'rebalance.drain.timeout.ms': 100 };
    await using first = await LocalMember.start({ ...options, properties, consume: false });
    const messages = first.stream()[Symbol.asyncIterator]();
    for (const offset of [0, 1, 2, 3]) {
      await expect(messages.next()).resolves.toMatchObject({ value: { offset } });
    }
    await first.connector.shutdown(); // while the last one is being processed and six more are ready
    await expect(messages.next()).resolves.toMatchObject({ done: true });
    await expect(storedOffset(zookeeper, topic, topic)).resolves.toBe('3');

    await using second = await LocalMember.start(options);
    await waitFor(() => second.messages.length === 7, {
      timeoutMs: LIMIT_MS,
      description: 'the remaining messages',
    });
    expect(second.messages.map(({ offset }) => offset)).toEqual(range(3, 10));
  });
});
