import { EmbeddedCluster } from '../../../lib/testing';
import { keywords } from '../../support/keywords';

/** Arguments that only JavaScript could pass. */
function wrong(value: unknown): never {
  return value as never;
}

describe('the controls of an embedded cluster', () => {
  it.each<[string, (cluster: EmbeddedCluster) => unknown, string]>([
    [
      'a number for options',
      (cluster) => cluster.createTopic('b', wrong(3)),
      'createTopic: options … an object … not 3',
    ],
    [
      'more replicas than brokers',
      (cluster) => cluster.createTopic('b', { replicas: 3 }),
      'createTopic: replicas … 1 to 2, the number of brokers',
    ],
    [
      'a topic that is not a string',
      (cluster) => cluster.describeTopic(wrong(/t/)),
      'describeTopic: name … string … not {}',
    ],
    [
      'nothing to delete',
      (cluster) => cluster.deleteTopic(wrong(undefined)),
      'deleteTopic: name … string … not undefined',
    ],
    [
      'a total as a string',
      (cluster) => cluster.addPartitions('t', wrong('3')),
      'addPartitions: total … 1 to 10000 … not "3"',
    ],
    [
      'half a partition',
      (cluster) => cluster.addPartitions('t', 1.5),
      'addPartitions: total … 1 to 10000 … not 1.5',
    ],
    [
      'a leader as a string',
      (cluster) => cluster.moveLeader('t', 0, wrong('1')),
      'moveLeader: brokerId … at least 1 … not "1"',
    ],
    [
      'a negative partition',
      (cluster) => cluster.moveLeader('t', -1, 1),
      'moveLeader: partition … at least 0 … not -1',
    ],
    [
      'a topic that is a number',
      (cluster) => cluster.produce(wrong(1), ['a']),
      'produce: topic … string … not 1',
    ],
    [
      'a negative offset',
      (cluster) => cluster.deleteRecords('t', 0, -1),
      'deleteRecords: beforeOffset … at least 0 … not -1',
    ],
    [
      'an offset that is not a number',
      (cluster) => cluster.deleteRecords('t', 0, NaN),
      'deleteRecords: beforeOffset … at least 0 … not NaN',
    ],
    [
      'no offset',
      (cluster) => cluster.deleteRecords('t', 0, wrong(undefined)),
      'deleteRecords: beforeOffset … at least 0 … not undefined',
    ],
    [
      'a broker as a string',
      (cluster) => cluster.stopBroker(wrong('1')),
      'stopBroker: id … at least 1 … not "1"',
    ],
    [
      'no end of the log',
      (cluster) => cluster.electUncleanLeader('t', 0, 1, wrong(undefined)),
      'electUncleanLeader: endOffset … at least 0 … not undefined',
    ],
    ['broker 0 to isolate', (cluster) => cluster.isolateBroker(0), 'isolateBroker: id … at least 1 … not 0'],
    ['broker 0 to restore', (cluster) => cluster.restoreBroker(0), 'restoreBroker: id … at least 1 … not 0'],
    [
      'a number for a switch',
      (cluster) => cluster.clearMetadata(1, { keepBrokers: wrong(1) }),
      'clearMetadata: keepBrokers … true or false … not 1',
    ],
    ['broker 0', (cluster) => cluster.stopBroker(0), 'stopBroker: id … at least 1 … not 0'],
    [
      'a port instead of changes',
      (cluster) => cluster.startBroker(1, wrong(9092)),
      'startBroker: changes … an object … not 9092',
    ],
    [
      'a misspelled change',
      (cluster) => cluster.startBroker(1, wrong({ prot: 9092 })),
      'startBroker: unknown … "prot" in changes … "port"',
    ],
    ['port 0', (cluster) => cluster.startBroker(1, { port: 0 }), 'startBroker: port … 1 to 65535 … not 0'],
    [
      'a port that is too large',
      (cluster) => cluster.startBroker(1, { port: 65_536 }),
      'startBroker: port … 1 to 65535 … not 65536',
    ],
    [
      'properties that are not strings',
      (cluster) => cluster.startBroker(1, { properties: wrong({ 'num.partitions': 4 }) }),
      'startBroker: properties["num.partitions"] … string … not 4',
    ],
    [
      'properties with an invalid value',
      (cluster) => cluster.startBroker(1, { properties: { 'num.partitions': 'x' } }),
      'startBroker: properties: num.partitions must be a whole number',
    ],
    [
      'a server as a string',
      (cluster) => cluster.stopZookeeper(wrong('1')),
      'stopZookeeper: server … at least 1 … not "1"',
    ],
    ['server 0', (cluster) => cluster.startZookeeper(0), 'startZookeeper: server … at least 1 … not 0'],
    [
      'a session by number',
      (cluster) => cluster.expireSession(wrong(5)),
      'expireSession: id … session id … not 5',
    ],
    [
      'a session without an id',
      (cluster) => cluster.expireSession(''),
      'expireSession: id … session id … not ""',
    ],
    ['a session in decimals', (cluster) => cluster.dropConnection('365'), 'dropConnection: id … session id'],
    [
      'a session itself',
      (cluster) => cluster.dropConnection(wrong({ id: '0x1' })),
      'dropConnection: id … session id',
    ],
    [
      'a path that is not complete',
      (cluster) => cluster.znodes('consumers'),
      'znodes: path … full path … not "consumers"',
    ],
    [
      'a path with a slash at its end',
      (cluster) => cluster.znodes('/consumers/'),
      'not "/consumers/" (string)',
    ],
    ['no path', (cluster) => cluster.znodes(wrong(null)), 'znodes: path … full path … not null'],
    [
      'no group',
      (cluster) => cluster.describeGroup(wrong(undefined)),
      'describeGroup: group … string … not undefined',
    ],
    [
      'a group by number',
      (cluster) => cluster.committedOffsets(wrong(1)),
      'committedOffsets: group … string … not 1',
    ],
    [
      'an invalid request',
      (cluster) => cluster.failNextRequest(wrong('Fetch')),
      'failNextRequest: failure … an object',
    ],
    [
      'an invalid operation',
      (cluster) => cluster.failNextOperation(wrong('create')),
      'failNextOperation: failure … an object',
    ],
    [
      'a fault of an unknown broker',
      (cluster) => cluster.network.drop({ server: 'broker', number: 3 }),
      'network.drop: filter.number … 1 to 2 … not 3',
    ],
  ])('refuse invalid arguments and name valid ones: %s', async (_, act, message) => {
    await using cluster = await EmbeddedCluster.start({ brokers: 2, topics: { t: 1 } });
    const failure = failureOf(() => act(cluster));
    await expect(failure).rejects.toThrow(TypeError);
    await expect(failure).rejects.toThrow(keywords(message));
  });

  it.each<[string, (cluster: EmbeddedCluster) => unknown, string]>([
    ['a topic', (cluster) => cluster.produce('u', ['a']), 'Unknown topic "u". Topics: t'],
    ['a topic to describe', (cluster) => cluster.describeTopic('u'), 'Unknown topic "u". Topics: t'],
    [
      'a partition',
      (cluster) => cluster.deleteRecords('t', 1, 0),
      'Unknown partition 1 of topic t. Partitions: 0 to 0',
    ],
    [
      'a partition to lead',
      (cluster) => cluster.moveLeader('t', 1, 1),
      'Unknown partition 1 of topic t. Partitions: 0 to 0',
    ],
    ['an offset', (cluster) => cluster.deleteRecords('t', 0, 1), 'Partition t/0 ends at offset 0, before 1'],
    ['a leader', (cluster) => cluster.moveLeader('t', 0, 3), 'Unknown broker 3. Brokers: 1, 2'],
    ['a broker to stop', (cluster) => cluster.stopBroker(3), 'Unknown broker 3. Brokers: 1, 2'],
    ['a broker to isolate', (cluster) => cluster.isolateBroker(3), 'Unknown broker 3. Brokers: 1, 2'],
    ['a broker to start', (cluster) => cluster.startBroker(3), 'Unknown broker 3. Brokers: 1, 2'],
    [
      'a broker to fail',
      (cluster) => cluster.failNextRequest({ api: 'Fetch', errorCode: 3, brokerId: 3 }),
      'Unknown broker 3. Brokers: 1, 2',
    ],
    ['a server', (cluster) => cluster.stopZookeeper(2), 'Unknown ZooKeeper server 2. Servers: 1 to 1'],
    [
      'a server to start',
      (cluster) => cluster.startZookeeper(2),
      'Unknown ZooKeeper server 2. Servers: 1 to 1',
    ],
    ['a session', (cluster) => cluster.expireSession('0x1'), 'Unknown session 0x1. Sessions: 0x'],
    ['a connection', (cluster) => cluster.dropConnection('0x1'), 'Unknown session 0x1. Sessions: 0x'],
  ])('list the existing ones if the argument is unknown: %s', async (_, act, message) => {
    await using cluster = await EmbeddedCluster.start({ brokers: 2, topics: { t: 1 } });
    const failure = failureOf(() => act(cluster));
    await expect(failure).rejects.toThrow(RangeError);
    await expect(failure).rejects.toThrow(keywords(message));
  });

  it('accept any spelling of a session id', async () => {
    await using cluster = await EmbeddedCluster.start();
    const { id = '' } = cluster.sessions()[0] ?? {};
    cluster.expireSession(id.toUpperCase().replace('0X', '0x'));
    expect(cluster.sessions().map((session) => session.id)).not.toContain(id);
  });
});

/** Turns a thrown error into a rejection. */
async function failureOf(act: () => unknown): Promise<unknown> {
  return await act();
}
