import { fetcherIdOf } from '../../../lib/fetch/ConsumerFetcherManager';
import {
  NOT_LEADER_OR_FOLLOWER,
  TOPIC_AUTHORIZATION_FAILED,
  UNKNOWN_TOPIC_OR_PARTITION,
} from '../../../lib/kafka/protocol/errorCodes';
import { freePorts } from '../../support/cluster/freePorts';
import { ManagerUnderTest } from './support/ManagerUnderTest';
import { clusterOf, values } from './support/parts';
import { ScriptedBroker } from './support/ScriptedBroker';
import { SkippingClock } from './support/SkippingClock';

describe('ConsumerFetcherManager', () => {
  it('fetches each partition with one fetcher, with num.consumer.fetchers per broker', async () => {
    await using broker = await ScriptedBroker.start();
    for (let partition = 0; partition < 12; partition += 1) broker.produce('t12', partition, ...values(3));
    await using t = new ManagerUnderTest(clusterOf([broker]), { 'num.consumer.fetchers': 3 });
    t.start(12);
    await t.until('all messages', () => t.got.length >= 36);
    expect([t.got.length, new Set(t.got).size, broker.maxInFlight]).toEqual([36, 36, 1]);
    const fetchersOf = new Map<number, Set<string>>();
    for (const { partitions } of broker.fetches) {
      const group = String(Math.min(...partitions.map(({ partition }) => partition % 3)));
      for (const { partition } of partitions)
        fetchersOf.set(partition, (fetchersOf.get(partition) ?? new Set<string>()).add(group));
    }
    expect([...fetchersOf.values()].every((groups) => groups.size === 1)).toBe(true);
  });

  it('follows a partition to its new leader without losing or repeating a message', async () => {
    await using old = await ScriptedBroker.start({ id: 1 });
    await using next = await ScriptedBroker.start({ id: 2 });
    let leader = old;
    old.leaderOf = next.leaderOf = () => leader;
    old.produce('t12', 0, ...values(5));
    next.produce('t12', 0, ...values(9));
    await using t = new ManagerUnderTest(clusterOf([old, next]));
    t.start(1);
    await t.until('the first messages', () => t.got.length >= 5);
    leader = next;
    old.log('t12', 0).errorCode = 6;
    old.wake();
    await t.until('the others', () => t.got.length >= 9);
    expect(t.got).toEqual(Array.from({ length: 9 }, (_, offset) => `0@${offset}`));
    expect(next.fetches[0]?.partitions[0]?.offset).toBe(5);
    // The fetcher of the old broker has no partition left.
    expect(t.recorded.map(([event]) => event)).toEqual(['fetch:failed']);
  });

  it('looks up the leader again until one responds, even if a dead one is named 5 times', async () => {
    await using old = await ScriptedBroker.start({ id: 1 });
    await using next = await ScriptedBroker.start({ id: 2 });
    let named = 0;
    next.leaderOf = () => (named > 0 && (named += 1) > 6 ? next : old);
    next.produce('t12', 0, ...values(4));
    old.produce('t12', 0, ...values(2));
    await using t = new ManagerUnderTest(clusterOf([next]));
    t.start(1);
    await t.until('the first messages', () => t.got.length >= 2);
    named = 1;
    await old.stop();
    await t.until('the others', () => t.got.length >= 4);
    expect(named).toBe(7);
    expect(t.got).toEqual(['0@0', '0@1', '0@2', '0@3']);
    expect(t.recorded.length).toBeGreaterThanOrEqual(6);
  });

  it('asks less and less often while there is no leader, without opening connections', async () => {
    await using broker = await ScriptedBroker.start();
    broker.produce('t12', 0, 'a');
    broker.leaderOf = () => null;
    await using t = new ManagerUnderTest(clusterOf([broker]), { 'refresh.leader.backoff.ms': 30 });
    const startedMs = performance.now();
    t.start(1);
    await t.until('some look-ups', () => broker.metadataRequests >= 5);
    // 30 ms, doubled three times, less the jitter
    expect(performance.now() - startedMs).toBeGreaterThan(350);
    expect(broker.connections).toBe(1);
    broker.leaderOf = () => broker;
    await t.until('the message', () => t.got.length === 1);
  });

  it('opens no connection while the named leader refuses the partition', async () => {
    await using broker = await ScriptedBroker.start();
    broker.log('t12', 0).errorCode = NOT_LEADER_OR_FOLLOWER;
    await using t = new ManagerUnderTest(clusterOf([broker]));
    t.start(1);
    await t.until('some fetches', () => broker.fetches.length >= 5);
    expect(broker.connections).toBe(2);
  });

  it('keeps waiting for a topic that the brokers do not know, and shows it as stalled', async () => {
    await using broker = await ScriptedBroker.start();
    broker.produce('t12', 0, 'a');
    broker.topicErrors.set('t12', UNKNOWN_TOPIC_OR_PARTITION);
    // An overdue fetch is a stall too, so the one that follows the message must not become due.
    await using t = new ManagerUnderTest(clusterOf([broker]), { 'fetch.wait.max.ms': 25_000 });
    const [info] = t.start(1);
    await t.until('the stall', () => t.manager.stalls.length > 0);
    using clock = new SkippingClock();
    clock.skip(60_000);
    await t.until('the warning', () => t.warnings.length > 0);
    const before = broker.metadataRequests;
    await t.until('another look-up', () => broker.metadataRequests > before);
    expect(t.manager.stalls).toMatchObject([{ partition: info, error: { retriable: true } }]);
    broker.topicErrors.clear();
    await t.until('the message', () => t.got.length > 0);
    expect([t.got, t.manager.stalls]).toEqual([['0@0'], []]);
  });

  it('switches to a new leader at the next metadata refresh, even during a fetch, and ignores the response of the old one', async () => {
    await using old = await ScriptedBroker.start({ id: 1 });
    await using next = await ScriptedBroker.start({ id: 2 });
    let leader: ScriptedBroker | null = old;
    old.leaderOf = next.leaderOf = () => leader;
    old.produce('t12', 0, ...values(2));
    next.produce('t12', 0, ...values(3));
    const settings = { 'metadata.max.age.ms': 1000, 'fetch.wait.max.ms': 25_000 };
    await using t = new ManagerUnderTest(clusterOf([old, next]), settings);
    t.start(1);
    await t.until('a waiting fetch', () => old.fetches.length === 2);
    leader = null;
    const lookUps = (): number => old.metadataRequests + next.metadataRequests;
    const before = lookUps();
    await t.until('a review without a leader', () => lookUps() > before);
    leader = next;
    await t.until('the message of the new leader', () => t.got.length === 3);
    old.produce('t12', 0, 'not', 'replicated');
    next.produce('t12', 0, 'd');
    await t.until('its next message', () => next.fetches.length === 3 && t.got.length > 3);
    expect([t.got, t.recorded, old.fetches.length]).toEqual([['0@0', '0@1', '0@2', '0@3'], [], 2]);
  });

  it('logs a partition without a leader once after some seconds, and reads it when it has one', async () => {
    await using broker = await ScriptedBroker.start();
    for (const partition of [0, 1, 2]) broker.produce('t12', partition, 'a');
    broker.leaderOf = (_, partition) => (partition === 0 ? broker : null);
    await using t = new ManagerUnderTest(clusterOf([broker]));
    t.start(3);
    await t.until('the warning', () => t.warnings.length > 0);
    expect(t.got).toEqual(['0@0']);
    expect(t.warnings).toEqual([expect.stringMatching(/^t12\/1, t12\/2 cannot be read .* has no leader/)]);
    broker.leaderOf = () => broker;
    await t.until('the messages', () => t.got.length === 3);
    expect(t.warnings).toHaveLength(1);
  });

  it('logs a broker that stays unreachable, with the partitions that wait for it', async () => {
    await using broker = await ScriptedBroker.start({ id: 1 });
    await using dead = await ScriptedBroker.start({ id: 2 });
    await dead.stop();
    for (const partition of [0, 1]) broker.produce('t12', partition, 'a');
    broker.leaderOf = (_, partition) => (partition === 0 ? broker : dead);
    await using t = new ManagerUnderTest(clusterOf([broker]));
    t.start(2);
    await t.until('the warning', () => t.warnings.length > 0);
    expect(t.warnings).toEqual([expect.stringMatching(`^t12/1 cannot be read .*${dead.endpoint.port}`)]);
    expect(t.got).toEqual(['0@0']);
  });

  it('reports an unauthorized topic to its stream once, continues with the others, and reads it once the permission is granted', async () => {
    await using broker = await ScriptedBroker.start();
    for (const partition of [0, 1, 2]) broker.produce('t12', partition, 'a');
    broker.log('t12', 1).errorCode = broker.log('t12', 2).errorCode = TOPIC_AUTHORIZATION_FAILED;
    await using t = new ManagerUnderTest(clusterOf([broker]));
    const infos = t.start(3);
    await t.until('the refusal', () => t.got.length >= 2);
    expect([...t.got].sort()).toEqual(['0@0', expect.stringMatching(/^[12]!BROKER_ERROR$/)]);
    expect(infos.map(({ failure }) => failure)).toEqual([null, null, null]);
    broker.log('t12', 1).errorCode = broker.log('t12', 2).errorCode = 0;
    await t.until('the messages', () => t.got.length === 4);
    expect(t.got.slice(2).sort()).toEqual(['1@0', '2@0']);
  });

  it('survives a look-up that fails', async () => {
    await using broker = await ScriptedBroker.start();
    broker.produce('t12', 0, 'a');
    const cluster = clusterOf([broker]);
    jest.spyOn(cluster, 'findLeaders').mockRejectedValueOnce(new Error('no ZooKeeper'));
    await using t = new ManagerUnderTest(cluster);
    t.start(1);
    await t.until('the message', () => t.got.length === 1);
    expect(t.recorded).toMatchObject([['fetch:failed', { broker: null, retryInMs: 20 }]]);
  });

  it('asks another broker for the leaders if the first one does not respond', async () => {
    await using broker = await ScriptedBroker.start({ id: 1 });
    const dead = (await freePorts(3)).map((port) => ({ endpoint: { host: '127.0.0.1', port } }));
    broker.produce('t12', 0, 'a');
    await using t = new ManagerUnderTest(clusterOf([...dead, broker]));
    t.start(1);
    await t.until('the message', () => t.got.length === 1);
    expect(broker.metadataRequests).toBe(1);
  });

  it('stops at any moment and at once, and queues nothing afterwards', async () => {
    await using broker = await ScriptedBroker.start();
    broker.produce('t12', 0, 'a');
    for (const moment of ['at once', 'when it fetches'] as const) {
      await using t = new ManagerUnderTest(clusterOf([broker]), { 'fetch.wait.max.ms': 25_000 });
      t.start(1);
      if (moment === 'when it fetches') await t.until('a message', () => t.got.length > 0);
      const startedMs = performance.now();
      await t.manager.stop();
      await t.manager.stop();
      // A running fetch would get its response only after 25 s.
      expect(performance.now() - startedMs).toBeLessThan(12_000);
      t.manager.wake();
      broker.produce('t12', 0, 'b');
      expect([t.queue.size, t.recorded]).toEqual([0, []]);
    }
  });
});

function ids(topic: string, numFetchers: number): string {
  return Array.from({ length: 12 }, (_, partition) => fetcherIdOf(topic, partition, numFetchers)).join('');
}

describe('fetcherIdOf', () => {
  it('is the same as in the JVM', () => {
    expect([ids('t12', 1), ids('t12', 2), ids('t12', 3)]).toEqual([
      '000000000000',
      '101010101010',
      '201201201201',
    ]);
  });

  it('is always a valid fetcher', () => {
    for (const topic of ['a', 'orders', 'x'.repeat(249), 'polygenelubricants', 'Z'.repeat(17)]) {
      for (let partition = 0; partition < 100; partition += 1) {
        const id = fetcherIdOf(topic, partition, 7);
        expect(Number.isInteger(id) && id >= 0 && id < 7).toBe(true);
      }
    }
  });

  it('uses 0 for the smallest int, as Kafka does', () => {
    // 31 * hash("polygenelubricants") is the smallest int, because the hash is.
    expect(fetcherIdOf('polygenelubricants', 0, 7)).toBe(0);
  });
});
