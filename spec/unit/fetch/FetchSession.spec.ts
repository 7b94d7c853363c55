import { TopicIdentity } from '../../../lib/cluster/TopicIdentity';
import type { ConnectorConfig } from '../../../lib/config/ConnectorConfig';
import { BrokerLink } from '../../../lib/fetch/BrokerLink';
import { FetcherPartitions, type AssignedPartition } from '../../../lib/fetch/FetcherPartitions';
import { FetchSession } from '../../../lib/fetch/FetchSession';
import { FetchTiming } from '../../../lib/fetch/pacing';
import type { FetchArguments } from '../../../lib/kafka/protocol/fetch';
import { MessageDecoder } from '../../../lib/stream/decoders';
import type { EmbeddedClusterOptions, EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { infoOf, queueOf } from '../stream/support/parts';
import { ManagerUnderTest } from './support/ManagerUnderTest';
import { clusterOf, takeAll } from './support/parts';

const PARTITIONS = 6;

/** An embedded broker, and the fetches that it gets. */
class Sessions implements AsyncDisposable {
  readonly servers: EmbeddedCluster;
  readonly #cluster: ReturnType<typeof clusterOf>;
  readonly #spy = jest.spyOn(BrokerLink.prototype, 'fetch');

  private constructor(servers: EmbeddedCluster) {
    this.servers = servers;
    this.#cluster = clusterOf(servers.brokers.map((endpoint) => ({ endpoint })));
    servers.createTopic('t12', { partitions: PARTITIONS });
  }

  static async start(options: EmbeddedClusterOptions = {}): Promise<Sessions> {
    return new Sessions(await startCluster({ kafka: '3.9', ...options }));
  }

  get fetches(): FetchArguments[] {
    return this.#spy.mock.calls.map(([args]) => args);
  }

  manager(settings: Partial<ConnectorConfig> = {}): ManagerUnderTest {
    return new ManagerUnderTest(this.#cluster, { 'fetch.wait.max.ms': 15, ...settings });
  }

  /** The next fetches, each as its partitions and, with a minus, those to forget. */
  async next(t: ManagerUnderTest, count: number): Promise<string[]> {
    const before = this.fetches.length;
    await t.until(`${count} more fetches`, () => this.fetches.length >= before + count);
    return this.fetches
      .slice(before)
      .map(({ partitions, session }) =>
        [
          ...partitions.map((at) => at.partition),
          ...(session?.forgotten ?? []).map((at) => `-${at.partition}`),
        ].join(),
      );
  }

  produce(partition: number): void {
    this.servers.produce('t12', [{ value: 'x', partition }]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#spy.mockRestore();
    await this.servers.stop();
  }
}

const changes = (fetches: readonly string[]): string[] => fetches.filter((fetch) => fetch !== '');

/** The partitions that fetches have looked at. Ends the spy. */
function keysIn(looks: jest.SpiedFunction<FetcherPartitions['choose']>): Set<string> {
  const keys = looks.mock.calls.flatMap(([candidates]) => candidates.map(({ key }) => key));
  looks.mockRestore();
  return new Set(keys);
}

describe('a fetch session', () => {
  it.each(['1.1', '3.9'] as const)(
    'names only the partitions that have changed (Kafka %s)',
    async (kafka) => {
      await using s = await Sessions.start({ kafka });
      await using t = s.manager();
      const infos = t.start(PARTITIONS);
      expect(changes(await s.next(t, 3))).toEqual(['0,1,2,3,4,5']);
      s.produce(4);
      expect(new Set(changes(await s.next(t, 4)))).toEqual(new Set(['4']));
      expect([t.got, t.recorded]).toEqual([['4@0'], []]);
      expect(infos.map(({ highWatermark }) => highWatermark)).toEqual([0, 0, 0, 0, 1, 0]);
    },
  );

  it('fetches by topic id, which confirms that the topic was not recreated', async () => {
    await using s = await Sessions.start();
    await using t = s.manager();
    const [info] = t.start(1);
    await s.next(t, 2);
    const topic = info?.reader.history.topic;
    expect([...(s.fetches[1]?.topicNames ?? [])]).toEqual([[topic?.id, 't12']]);
    const report = topic && jest.spyOn(topic, 'report');
    await s.next(t, 2);
    expect(report).toHaveBeenCalledWith('confirmed');
  });

  it('covers a topic for as long as one of its partitions is in the session', () => {
    const partitionsOf = (topic: string): [AssignedPartition, AssignedPartition] => {
      const leader = { broker: { id: 1, host: 'broker', port: 9092 }, epoch: 0, topic: new TopicIdentity() };
      const assigned = (partition: number): AssignedPartition => ({
        partition: infoOf(queueOf(), { topic, partition }),
        key: `${topic}/${partition}`,
        leader,
        requested: null,
      });
      return [assigned(0), assigned(1)];
    };
    const [a0, a1] = partitionsOf('a');
    const [b0] = partitionsOf('b');
    const session = new FetchSession([]);
    const topicsAfterFetching = (wanted: AssignedPartition[], version = 13): string[] => {
      const active = [a0, a1, b0];
      for (const one of active) one.requested = null;
      const requested = wanted.map(
        (assigned) =>
          (assigned.requested = { assigned, restartCount: 0, offset: 0, maxBytes: 1, loanBytes: 0 }),
      );
      session.restartIfOutdated(active, version);
      session.contentFor(active, requested);
      session.advance({ errorCode: 0, throttleMs: 0, sessionId: 1, isCut: false, partitions: [] });
      return [...session.topics.values()].map(({ name }) => name);
    };

    expect(topicsAfterFetching([a0, a1, b0])).toEqual(['a', 'b']);
    expect(topicsAfterFetching([a0, b0])).toEqual(['a', 'b']);
    expect(topicsAfterFetching([b0])).toEqual(['b']);
    expect(topicsAfterFetching([a1, b0])).toEqual(['b', 'a']);
    // Another Fetch version starts a new session.
    expect(topicsAfterFetching([a1], 15)).toEqual(['a']);
  });

  it('removes a paused partition, and adds it again when it is resumed', async () => {
    await using s = await Sessions.start();
    await using t = s.manager();
    const paused = t.start(PARTITIONS).slice(2, 3);
    await s.next(t, 2);
    for (const info of paused) info.setPaused(true);
    expect(changes(await s.next(t, 2))).toEqual(['-2']);
    s.produce(2);
    await s.next(t, 2);
    expect(t.queue.size).toBe(0);
    for (const info of paused) info.setPaused(false);
    await t.until('its message', () => t.got.length > 0);
    expect(t.got).toEqual(['2@0']);
  });

  it('does not look at idle and paused partitions while another one gets messages', async () => {
    await using s = await Sessions.start();
    await using t = s.manager();
    const infos = t.start(3);
    infos[2]?.setPaused(true);
    await s.next(t, 3);
    const looks = jest.spyOn(FetcherPartitions.prototype, 'choose');
    s.produce(0);
    await t.until('the message', () => t.got.length > 0);
    await s.next(t, 2);
    expect(keysIn(looks)).toEqual(new Set(['t12/0']));
  });

  it('updates idle partitions after a seek, a removal or a change of their memory share', async () => {
    await using s = await Sessions.start();
    await using t = s.manager();
    s.produce(0);
    const infos = t.start(3);
    await s.next(t, 4);
    infos[0]?.seek(0);
    await t.until('the message again', () => t.got.length === 2);
    await s.next(t, 3);
    t.manager.remove(infos.slice(2));
    expect(changes(await s.next(t, 2))).toEqual(['-2']);
    const looks = jest.spyOn(FetcherPartitions.prototype, 'choose');
    t.queue.budget.divideAmong(infos);
    await s.next(t, 2);
    expect(keysIn(looks)).toEqual(new Set(['t12/0', 't12/1']));
  });

  it('keeps each idle partition of a full stream until a fetch returns data for it', async () => {
    await using s = await Sessions.start();
    await using t = s.manager();
    const full = queueOf({ maxChunks: 1 });
    t.start(1);
    t.manager.start([1, 2, 3].map((partition) => infoOf(full, { topic: 't12', partition })));
    await t.until('all partitions', () =>
      s.fetches.some(({ partitions }) => partitions.at(-1)?.partition === 3),
    );
    await s.next(t, 2);
    for (const [partition, expected] of [
      [1, ['-1']],
      [2, ['-2']],
      [2, []],
    ] as const) {
      s.produce(partition);
      expect(changes(await s.next(t, 4))).toEqual(expected);
    }
    const got = takeAll(full);
    await t.until('the last message', () => got.push(...takeAll(full)) === 3);
    expect(got).toEqual(['1@0', '2@0', '2@1']);
  });

  it('keeps fetching while a delayed message waits in the buffer of an idle partition', async () => {
    await using s = await Sessions.start();
    await using t = s.manager();
    const queue = queueOf({ wakeFetchers: (changed) => t.manager.wake(changed) });
    const delayed = infoOf(queue, { topic: 't12', partition: 0 });
    const neighbour = infoOf(queue, { topic: 't12', partition: 1 });
    const raw = new MessageDecoder<Buffer, Buffer>({});
    t.manager.start([delayed, neighbour]);
    s.produce(0);
    await t.until('the delayed message', () => queue.size === 1);
    delayed.reader.fill(raw, 10, Infinity);
    await s.next(t, 3);
    delayed.reader.take(raw, 10, Infinity, () => false);
    for (const count of [1, 2, 3]) {
      s.produce(1);
      await t.until('the next message of the neighbour', () => queue.size === 1);
      neighbour.reader.fill(raw, 10, Infinity);
      await s.next(t, 3);
      expect([delayed.reader.isDelayed, neighbour.reader.buffered.count]).toEqual([true, count]);
    }
  });

  it('removes no partitions if a response fills a queue that its stream reads at once', async () => {
    await using s = await Sessions.start();
    await using t = s.manager();
    const got: string[] = [];
    const queue = queueOf({
      wakeFetchers: (changed) => t.manager.wake(changed),
      wakeLoop: () => setImmediate(() => got.push(...takeAll(queue))),
    });
    t.manager.start([0, 1, 2, 3].map((partition) => infoOf(queue, { topic: 't12', partition })));
    await t.until('all partitions', () => s.fetches.length > 0);
    await s.next(t, 2);
    const before = s.fetches.length;
    s.servers.produce(
      't12',
      [0, 1, 2].map((partition) => ({ value: 'x', partition })),
    );
    await t.until('the messages', () => got.length === 3);
    await s.next(t, 2);
    const sinceThen = s.fetches.slice(before);
    expect(sinceThen.flatMap(({ session }) => session?.forgotten ?? [])).toEqual([]);
    expect(sinceThen.flatMap(({ partitions }) => partitions.map(({ offset }) => offset))).toEqual([1, 1, 1]);
  });

  it('fetches a message again after a seek to the offset that the broker has cached for the session', async () => {
    await using s = await Sessions.start();
    await using t = s.manager();
    const [info] = t.start(1);
    await s.next(t, 2);
    s.produce(0);
    info?.seek(0); // the response to the pending fetch no longer counts
    await t.until('the message', () => t.got.length > 0);
    expect([t.got, info?.highWatermark]).toEqual([['0@0'], 1]);
  });

  it.each([
    'FETCH_SESSION_ID_NOT_FOUND',
    'INVALID_FETCH_SESSION_EPOCH',
    'FETCH_SESSION_TOPIC_ID_ERROR',
  ] as const)('is replaced quietly after %s', async (errorCode) => {
    await using s = await Sessions.start();
    await using t = s.manager();
    t.start(2);
    await s.next(t, 2);
    s.servers.failNextRequest({ api: 'Fetch', errorCode });
    expect(changes(await s.next(t, 4))).toEqual(['0,1']);
    s.produce(1);
    await t.until('the message', () => t.got.length > 0);
    expect([t.got, t.recorded]).toEqual([['1@0'], []]);
  });

  it('is requested with each full fetch while the broker refuses it', async () => {
    await using s = await Sessions.start({
      brokerProperties: { 'max.incremental.fetch.session.cache.slots': '0' },
    });
    await using t = s.manager();
    t.start(2);
    expect(new Set(await s.next(t, 3))).toEqual(new Set(['0,1']));
    expect(s.fetches.at(-1)?.session).toEqual({ id: 0, epoch: 0, forgotten: [] });
  });

  it('is closed by the next fetcher, so that one slot is enough for any number of rebalances', async () => {
    await using s = await Sessions.start({
      brokerProperties: { 'max.incremental.fetch.session.cache.slots': '1' },
    });
    await using first = s.manager();
    await using second = s.manager();
    await using third = s.manager();
    for (const t of [first, second, third]) {
      t.start(2);
      expect(changes(await s.next(t, 3))).toEqual(['0,1']);
      await t.manager.stop();
    }
  });
});

describe('FetchTiming', () => {
  it('pauses between the fetches of a session only if it has many partitions, and longer with more', () => {
    const pausesMs = (hasMoved: boolean): number[] =>
      [0, 50, 1_000, 10_000].map((count) =>
        new FetchTiming(100).pauseMs(hasMoved, hasMoved ? 0 : 100, count),
      );
    expect(pausesMs(true)).toEqual([0, 0, 10, 100]);
    expect(pausesMs(false)).toEqual([0, 0, 30, 125]);
  });

  it('deducts time spent waiting at the broker from the pause, and carries the surplus over for a short burst', () => {
    const timing = new FetchTiming(100);
    const tookMs = [500, 0, 0, 0, 0, 0, 0, 0, 0, 4, 10];
    expect(tookMs.map((ms) => timing.pauseMs(true, ms, 1_000))).toEqual([0, 0, 0, 0, 0, 0, 0, 0, 10, 6, 0]);
  });
});
