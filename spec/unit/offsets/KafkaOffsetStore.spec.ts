import type { ConnectorConfig } from '../../../lib/config/ConnectorConfig';
import type { EmbeddedCluster } from '../../../lib/testing/EmbeddedCluster';
import { GENERATIONS, type Generation } from '../../../lib/testing/kafka/protocol/Generation';
import { startCluster } from '../../support/cluster/startCluster';
import { AGAIN, kafkaStoreOf, NO_END, ONCE, toCommit } from './support/kafkaStoreOf';
import { withoutEpoch } from './support/MemoryOffsetStore';

const AT = toCommit(['t/0', 5], ['t/1', 0], ['u/0', 7]);

/** The JSON version of the brokers' registrations. Without a number here they respond to ApiVersions. */
const REGISTRATIONS: Partial<Record<Generation, number>> = { '0.8': 1, '0.9': 2 };

describe.each(GENERATIONS)('offsets with the coordinator of Kafka %s', (kafka) => {
  let cluster: EmbeddedCluster;

  beforeEach(async () => {
    cluster = await startCluster({ kafka, brokers: 3, topics: { t: 2, u: 2 } });
  });

  afterEach(() => cluster.stop());

  function newStore(settings: Partial<ConnectorConfig> = {}): ReturnType<typeof kafkaStoreOf> {
    const registrationVersion = REGISTRATIONS[kafka] ?? 4;
    return kafkaStoreOf(
      cluster.brokers.map((broker) => ({ ...broker, registrationVersion })),
      settings,
    );
  }

  it('are stored only there and read by the next member, including 0 and missing ones', async () => {
    using store = newStore();
    await expect(store.write(AT, AGAIN)).resolves.toEqual(new Map());
    await expect(store.write(toCommit(['t/0', 4]), ONCE)).resolves.toEqual(new Map());
    using next = newStore();
    await expect(next.read([...AT, { topic: 'u', partition: 1 }], NO_END)).resolves.toEqual(
      new Map([
        ['t/0', withoutEpoch(4)],
        ['t/1', withoutEpoch(0)],
        ['u/0', withoutEpoch(7)],
        ['u/1', null],
      ]),
    );
    expect(cluster.committedOffsets('g').get('t')?.get(0)).toMatchObject({ offset: 4, metadata: '' });
    expect([...cluster.znodes('/consumers').keys()].join()).not.toContain('offsets');
  });

  it.each(['NOT_COORDINATOR', 'COORDINATOR_NOT_AVAILABLE', 'COORDINATOR_LOAD_IN_PROGRESS'] as const)(
    'are stored and read despite %s',
    async (errorCode) => {
      using store = newStore();
      const failures = (['OffsetCommit', 'OffsetFetch', 'FindCoordinator'] as const).map((api) =>
        cluster.failNextRequest({ api, errorCode, times: 2 }),
      );
      await expect(store.write(AT, AGAIN)).resolves.toEqual(new Map());
      await expect(store.read(AT.slice(0, 1), NO_END)).resolves.toEqual(new Map([['t/0', withoutEpoch(5)]]));
      expect(failures.map(({ timesLeft }) => timesLeft)).toEqual([0, 0, 0]);
    },
  );

  it('move to the next broker when the one that stored them is stopped', async () => {
    // After a restart, only silence shows whether a broker is still 0.9.
    using store = newStore({ 'offsets.channel.socket.timeout.ms': 20_000 });
    await store.write(AT, AGAIN);
    // One broker is the coordinator, and the others have replicas.
    for (const [n, { id }] of cluster.brokers.entries()) {
      await cluster.stopBroker(id);
      await expect(store.write(toCommit(['t/0', 10 + n]), AGAIN)).resolves.toEqual(new Map());
      await cluster.startBroker(id);
    }
    await expect(store.read(AT.slice(0, 1), NO_END)).resolves.toEqual(new Map([['t/0', withoutEpoch(12)]]));
  });
});

it('commits for a group with members that the brokers coordinate fail, and the error says what to do', async () => {
  await using cluster = await startCluster({ topics: { t: 1 } });
  using store = kafkaStoreOf(cluster.brokers);
  cluster.failNextRequest({ api: 'OffsetCommit', errorCode: 'UNKNOWN_MEMBER_ID' });
  const errors = await store.write(toCommit(['t/0', 5]), AGAIN);
  expect([...errors.values()]).toMatchObject([
    {
      code: 'BROKER_ERROR',
      message: expect.stringContaining('choose another group.id') as string,
      context: { brokerCode: 25 },
    },
  ]);
});

it('the leader epoch of a committed offset is stored and read with it', async () => {
  await using cluster = await startCluster({ kafka: '4', topics: { t: 1 } });
  using store = kafkaStoreOf(cluster.brokers);
  const at = { topic: 't', partition: 0 };
  await store.write([{ ...at, nextOffset: 5, leaderEpoch: 3 }], AGAIN);
  expect(cluster.committedOffsets('g').get('t')?.get(0)).toMatchObject({ offset: 5, leaderEpoch: 3 });
  expect((await store.read([at], NO_END)).get('t/0')).toEqual({ nextOffset: 5, leaderEpoch: 3 });
});
