import { decoders, Whitelist, type ConnectorEvents } from '../../../lib';
import { cluster, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { GroupOffsets } from '../../support/GroupOffsets';
import { LocalMember } from '../../support/members/LocalMember';
import { waitFor } from '../../support/waitFor';
import { containing } from '../../support/zkconsumer';
import { addressOf, newName, Reader, topicWith, write } from '../support/Reader';

useCluster({ kafka: '3.9.1' });

describe.each(['bootstrap.servers', 'zookeeper.connect'] as const)(
  'a connector without a group, using %s',
  (address) => {
    it('gets all messages even if another connector reads them too, and stores nothing', async () => {
      const topic = await topicWith('ab', 'c', 'd');
      const before = await zookeeper.tree('/');
      await using one = new Reader(address);
      await using other = new Reader(address);
      const [streams, others] = await Promise.all([one.streams(topic, 2), other.streams(topic)]);
      const { connector } = one;
      expect(connector.ownedPartitions().map(({ threadId }) => threadId.slice(-2))).toEqual([
        '-0',
        '-1',
        '-0',
      ]);
      expect([await one.readToEnd(streams), await other.readToEnd(others)]).toEqual(['abcd', 'abcd']);

      expect([connector.state, connector.groupId, connector.health().ok]).toEqual(['running', '', true]);
      const refusal = { code: 'CONFIG_INVALID', message: containing('needs a group.id') };
      await expect(connector.commitOffsets()).rejects.toMatchObject(refusal);
      await expect(streams[0].commitOffsets()).rejects.toMatchObject(refusal);
      expect(connector.metrics()).toMatchObject({ 'assigned-partitions': 3, 'records-consumed-total': 4 });
      expect(await zookeeper.tree('/')).toEqual(before);
      await connector.shutdown();
      expect([connector.metrics()['commit-total'], one.warnings]).toEqual([0, []]);
    });

    it('reads new partitions and topics from their first message, and passes only the new ones to the listener', async () => {
      const topic = await topicWith('x');
      await using reader = new Reader(address, { 'auto.offset.reset': 'largest' });
      const calls: string[] = [];
      reader.connector.setConsumerRebalanceListener({
        beforeReleasingPartitions: () => void calls.push('release'),
        beforeStartingFetchers(_, all) {
          for (const [name, owners] of all) calls.push(`${name}/${[...owners.keys()].join()}`);
        },
      });
      const options = { valueDecoder: decoders.utf8 };
      reader.follow(
        await reader.connector.createMessageStreamsByFilter(new Whitelist(`${topic}.*`), 2, options),
      );
      await write(topic, 'a');
      await cluster.addPartitions(topic, 2);
      await cluster.createTopic(`${topic}new`);
      await write(topic, 'b', 'c');
      await write(`${topic}new`, 'd');
      expect(await reader.received(4)).toBe('abcd');
      expect(calls.sort()).toEqual([`${topic}/0`, `${topic}/1`, `${topic}new/0`]);
    });

    it('reads only the selected partitions, and waits for one that does not exist', async () => {
      const topic = await topicWith('x', 'a');
      await using reader = new Reader(address);
      const partitions = [1, 2, 1].map((partition) => ({ topic, partition })).values();
      const streams = await reader.streams(topic, 1, { partitions });
      expect(await reader.readToEnd(streams)).toBe('a');
      reader.follow(streams);
      await cluster.addPartitions(topic, 4);
      await write(topic, 'x', '', 'b', 'x');
      expect(await reader.received(2)).toBe('ab');
      expect(reader.owned).toEqual([`${topic}/1`, `${topic}/2`]);
      expect(reader.warnings).toEqual([`there is no partition ${topic}/2 (yet): the last one is ${topic}/1`]);
    });

    it('seeks and pauses, in every kind of loop', async () => {
      const topic = await topicWith('abc', 'x');
      await using reader = new Reader(address);
      const { connector } = reader;
      const [stream] = await reader.streams(topic);
      connector.pause([{ topic, partition: 1 }]);
      const seen: unknown[] = [];
      const from = (nextOffset: number): Promise<void> => connector.seek({ topic, partition: 0, nextOffset });
      for (const [offset, loop] of [stream.messages(), stream.toReadable()].entries()) {
        await from(offset + 1);
        for await (const { value } of loop as AsyncIterable<{ value: unknown }>) {
          seen.push(value);
          break;
        }
      }
      await from(3);
      connector.resume([{ topic, partition: 1 }]);
      for await (const { messages } of stream.batches({ until: 'end' })) seen.push(messages[0]?.value);
      await from(0);
      await stream.forEachBatch(({ messages }) => seen.push(messages.length), { until: 'end' });
      expect(seen).toEqual(['b', 'c', 'x', 3]);
    });

    it('continues at the offsets of its group.id', async () => {
      const [topic, group] = [await topicWith('ab', 'x'), newName()];
      const run = async (): Promise<string> => {
        await using reader = new Reader(address, { 'group.id': group });
        return await reader.readToEnd(
          await reader.streams(topic, 1, { partitions: [{ topic, partition: 0 }] }),
        );
      };
      expect(await run()).toBe('ab');
      await write(topic, 'c');
      expect(await run()).toBe('c');
      const inKafka = new GroupOffsets(cluster.brokers, group);
      const node = await zookeeper.get(`/consumers/${group}/offsets/${topic}/0`);
      const stored = [
        node && String(node.data),
        await inKafka.stored(topic, 0),
        await inKafka.stored(topic, 1),
      ];
      expect(stored).toEqual(address === 'zookeeper.connect' ? ['3', -1, -1] : [null, 3, -1]);
      expect(await zookeeper.exists(`/consumers/${group}/ids`)).toBe(false);
    });

    it('reads, but cannot commit while its group has members', async () => {
      const [topic, group] = [await topicWith('ab'), newName()];
      const member = await LocalMember.start({
        zookeeperConnect: cluster.zookeeperConnect,
        group,
        topics: { [await topicWith('')]: 1 },
        properties: {
          'group.membership': address === 'zookeeper.connect' ? 'zookeeper' : 'coordinator',
          'bootstrap.servers': addressOf('bootstrap.servers'),
        },
      });
      await using reader = new Reader(address, { 'group.id': group, 'auto.commit.enable': false });
      try {
        expect(await reader.readToEnd(await reader.streams(topic))).toBe('ab');
        await expect(reader.connector.commitOffsets()).rejects.toMatchObject({
          code: 'COMMIT_FAILED',
          message: containing('stop them, or choose another group.id'),
        });
      } finally {
        await member.stop();
      }
      await reader.connector.commitOffsets();
      expect(reader.connector.health().problems).toEqual([]);
    });

    it('calls a listener that has failed again, without disturbing the other partitions', async () => {
      const topic = await topicWith('a');
      await using reader = new Reader(address, {
        'rebalance.backoff.ms': 10,
        'rebalance.drain.timeout.ms': 50,
      });
      const { connector } = reader;
      const finished = (): Promise<unknown> =>
        new Promise((resolve) => connector.on('rebalance:finished', resolve));
      let calls = 0;
      connector.setConsumerRebalanceListener({
        async beforeStartingFetchers(_, all) {
          if (all.get(topic)?.has(1) !== true) return;
          calls += 1;
          // The second call fails after the rebalance has stopped waiting for it.
          if (calls === 2) await finished();
          if (calls < 3) throw new Error('the database is down');
          await written;
          await connector.seek({ topic, partition: 1, nextOffset: 1 });
        },
      });
      reader.follow(await reader.streams(topic));
      expect(await reader.received(1)).toBe('a');
      const written = cluster.addPartitions(topic, 2).then(() => write(topic, 'b', 'xc'));
      await written;
      expect(await reader.received(3)).toBe('abc');
      expect(calls).toBe(3);
    });

    it.each(['connecting', 'rebalance:started', 'rebalance:step', 'offset:reset'] as const)(
      'shuts down at %s',
      async (moment) => {
        const topic = await topicWith('a');
        await using reader = new Reader(address, { 'group.id': newName() });
        const { connector } = reader;
        if (moment !== 'connecting') connector.on(moment, () => void connector.shutdown());
        const creating = reader.streams(topic);
        if (moment === 'connecting') void connector.shutdown();
        await expect(reader.readToEnd(await creating)).rejects.toMatchObject({ code: 'CONNECTOR_CLOSED' });
        expect(connector.state).toBe('closed');
      },
    );
  },
);

describe('a connector without a group that uses ZooKeeper', () => {
  it('reads and commits offsets in the store that offsets.storage selects', async () => {
    const [topic, group] = [await topicWith('ab'), newName()];
    const settings = { 'group.id': group, 'offsets.storage': 'kafka', 'dual.commit.enabled': false } as const;
    const offsets = new GroupOffsets(cluster.brokers, group);
    await offsets.store(topic, 0, 1);
    await using reader = new Reader('zookeeper.connect', settings);
    expect(await reader.readToEnd(await reader.streams(topic))).toBe('b');
    await reader.connector.shutdown();
    expect([await offsets.stored(topic, 0), await zookeeper.exists(`/consumers/${group}`)]).toEqual([
      2,
      false,
    ]);
  });

  it('keeps its positions when the session expires, and commits and watches in the next one', async () => {
    const [topic, group] = [await topicWith('a'), newName()];
    await using reader = new Reader('zookeeper.connect', {
      'group.id': group,
      'metadata.max.age.ms': 600_000,
    });
    const sessions = new Set<string>();
    reader.connector.on('session:connected', ({ sessionId }) => sessions.add(sessionId));
    reader.follow(await reader.streams(topic));
    expect(await reader.received(1)).toBe('a');
    await cluster.expireSession([...sessions].join());
    await write(topic, 'b');
    await waitFor(() => sessions.size === 2 && reader.connector.state === 'running', {
      description: 'a new session',
    });
    await cluster.addPartitions(topic, 2);
    await write(topic, '', 'c');
    expect(await reader.received(3)).toBe('abc');
    await reader.connector.shutdown();
    expect(String((await zookeeper.get(`/consumers/${group}/offsets/${topic}/0`))?.data)).toBe('2');
  });

  it('releases a deleted topic, and reads it from the first message once it is recreated', async () => {
    const topic = await topicWith('a', 'b');
    await using reader = new Reader('zookeeper.connect');
    const released: ConnectorEvents['partitions:released'][] = [];
    reader.connector.on('partitions:released', (event) => released.push(event));
    reader.follow(await reader.streams(topic));
    expect(await reader.received(2)).toBe('ab');
    await cluster.deleteTopic(topic);
    await waitFor(() => released.length > 0 && reader.connector.state === 'running', {
      description: 'the release',
    });
    expect(reader.owned).toEqual([]);
    await cluster.createTopic(topic);
    await write(topic, 'cde');
    expect(await reader.received(5)).toBe('abcde');
  });
});
