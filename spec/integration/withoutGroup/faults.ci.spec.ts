import { cluster, useCluster } from '../../support/cluster/useCluster';
import { waitFor } from '../../support/waitFor';
import { newName, Reader, topicWith, write } from '../support/Reader';

describe.each([
  ['3.9.1', 'bootstrap.servers'],
  ['0.8.2.2', 'zookeeper.connect'],
] as const)('without a group, on Kafka %s with %s', (kafka, address) => {
  useCluster({ kafka, brokers: 2 });

  it('gets each message once, through a change of leader and a restart of all brokers', async () => {
    const topic = newName();
    await cluster.createTopic(topic, { assignment: [[1, 2], [2]] });
    await using reader = new Reader(address);
    reader.follow(await reader.streams(topic));
    await write(topic, 'a', 'b');
    expect(await reader.received(2)).toBe('ab');

    await cluster.stopBroker(1);
    await write(topic, 'c', 'd');
    expect(await reader.received(4)).toBe('abcd');

    await cluster.stopBroker(2);
    await cluster.startBroker(2);
    await cluster.startBroker(1);
    await write(topic, 'e', 'f');
    expect(await reader.received(6)).toBe('abcdef');
    await waitFor(() => reader.connector.health().ok, { description: 'good health' });
  });
});

describe('without a group', () => {
  useCluster({ kafka: '3.9.1' });

  it('reports topics and partitions that do not exist, until they do', async () => {
    const [topic, absent] = [await topicWith('a'), newName()];
    await using reader = new Reader('bootstrap.servers');
    const { connector } = reader;
    const partitions = [
      { topic, partition: 1 },
      { topic: absent, partition: 0 },
    ];
    await connector.createMessageStreams({ [topic]: 1, [absent]: 1 }, { partitions });
    await waitFor(() => connector.health().problems.length === 2, { description: 'two problems' });
    expect(connector.health().problems).toMatchObject([
      { code: 'NO_TOPIC', message: `topic "${absent}" does not exist` },
      { code: 'NO_PARTITION', partitions: [{ topic, partition: 1 }] },
    ]);
    await cluster.addPartitions(topic, 2);
    await cluster.createTopic(absent);
    await waitFor(() => reader.owned.length === 2, { description: 'both partitions' });
    expect(connector.health().problems).toEqual([]);
  });

  it('reads a topic that was created again from its first message', async () => {
    const topic = await topicWith('a', 'b');
    await using reader = new Reader('bootstrap.servers');
    reader.follow(await reader.streams(topic));
    expect(await reader.received(2)).toBe('ab');
    await cluster.deleteTopic(topic);
    await cluster.createTopic(topic);
    await write(topic, 'cde');
    expect(await reader.received(5)).toBe('abcde');
    await waitFor(() => reader.owned.length === 1, { description: 'the release of the second partition' });
  });

  it('rejects while no broker responds, and can then try again', async () => {
    const topic = await topicWith('a');
    await using reader = new Reader('bootstrap.servers', { 'socket.timeout.ms': 2_000 });
    await cluster.stopBroker(1);
    await expect(reader.streams(topic)).rejects.toMatchObject({ code: 'BROKER_UNREACHABLE' });
    await cluster.startBroker(1);
    expect(await reader.readToEnd(await reader.streams(topic))).toBe('a');
  });
});
