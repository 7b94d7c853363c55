import { setTimeout as delay } from 'node:timers/promises';

import { TopicIdentity } from '../../../lib/cluster/TopicIdentity';
import { ConnectorError } from '../../../lib/common/errors';
import { BrokerConnection } from '../../../lib/kafka/connection/BrokerConnection';
import { failureOf } from '../kafka/support/failureOf';
import { AGAIN, kafkaStoreOf, lasting, NO_END, ONCE, toCommit } from './support/kafkaStoreOf';
import { withoutEpoch } from './support/MemoryOffsetStore';
import { APIS, ScriptedCoordinator } from './support/ScriptedCoordinator';

const AT = toCommit(['t/0', 5], ['t/1', 0], ['u/0', 7]);
const ALL = ' t/0=5 t/1=0 u/0=7';
const keyIs = (key: string) => (at: { topic: string; partition: number }) =>
  `${at.topic}/${at.partition}` === key;

const RETRIABLE = [
  ['UNKNOWN_SERVER_ERROR', -1],
  ['LEADER_NOT_AVAILABLE', 5],
  ['NOT_LEADER_OR_FOLLOWER', 6],
  ['REQUEST_TIMED_OUT', 7],
  ['COORDINATOR_LOAD_IN_PROGRESS', 14],
  ['COORDINATOR_NOT_AVAILABLE', 15],
  ['NOT_ENOUGH_REPLICAS', 19],
] as const;
const FINAL_OF_PARTITION = [
  ['OFFSET_METADATA_TOO_LARGE', 12],
  ['INVALID_COMMIT_OFFSET_SIZE', 28],
  ['TOPIC_AUTHORIZATION_FAILED', 29],
] as const;
const FINAL_OF_GROUP = [
  ['ILLEGAL_GENERATION', 22, 'choose another group.id'],
  ['INVALID_GROUP_ID', 24, 'choose another group.id'],
  ['UNKNOWN_MEMBER_ID', 25, 'stop them, or choose another group.id'],
  ['REBALANCE_IN_PROGRESS', 27, 'stop them, or choose another group.id'],
] as const;
const NO_RIGHT_FOR_GROUP = ['GROUP_AUTHORIZATION_FAILED', 30] as const;

const commits = (broker: ScriptedCoordinator): string[] =>
  broker.asked.filter((one) => one.startsWith('OffsetCommit'));
const fetches = (broker: ScriptedCoordinator): string[] =>
  broker.asked.filter((one) => one.startsWith('OffsetFetch'));

/** As if "u" had been deleted. */
const withoutU = (topics: Iterable<string>) => lasting([...topics].filter((topic) => topic !== 'u'));

describe('a commit to Kafka', () => {
  it.each(RETRIABLE)('retries after %s, but only the failed offsets', async (_, code) => {
    await using broker = await ScriptedCoordinator.start();
    broker.commitErrorCode = (at, nth) => (nth < 3 && !keyIs('t/1')(at) ? code : 0);
    using store = kafkaStoreOf([broker.endpoint]);
    await expect(store.write(AT, AGAIN)).resolves.toEqual(new Map());
    expect(commits(broker)).toEqual([
      `OffsetCommit${ALL}`,
      'OffsetCommit t/0=5 u/0=7',
      'OffsetCommit t/0=5 u/0=7',
    ]);
  });

  it.each(RETRIABLE)('returns %s for each partition if it must not be retried', async (name, code) => {
    await using broker = await ScriptedCoordinator.start();
    broker.commitErrorCode = (at) => (keyIs('t/1')(at) ? 0 : code);
    using store = kafkaStoreOf([broker.endpoint]);
    const errors = await store.write(AT, ONCE);
    expect([...errors.keys()]).toEqual(['t/0', 'u/0']);
    for (const error of errors.values()) {
      expect(error).toMatchObject({
        code: 'BROKER_UNREACHABLE',
        retriable: true,
        context: { brokerCode: code },
      });
      expect(error.message).toContain(`${name} to OffsetCommit`);
    }
    expect(commits(broker)).toHaveLength(1);
  });

  it.each(
    [...FINAL_OF_PARTITION, ...FINAL_OF_GROUP, NO_RIGHT_FOR_GROUP].map(
      ([name, code]) => [name, code] as const,
    ),
  )('does not retry after %s', async (name, code) => {
    await using broker = await ScriptedCoordinator.start();
    broker.commitErrorCode = (at, nth) => (keyIs('t/0')(at) ? code : nth === 1 ? 7 : 0);
    using store = kafkaStoreOf([broker.endpoint]);
    const errors = await store.write(AT, AGAIN);
    expect([...errors]).toMatchObject([['t/0', { code: 'BROKER_ERROR', context: { brokerCode: code } }]]);
    expect(errors.get('t/0')?.message).toContain(`${name} to OffsetCommit`);
    expect(commits(broker)).toEqual([`OffsetCommit${ALL}`, 'OffsetCommit t/1=0 u/0=7']);
  });

  it('retries a topic that is new to the coordinator, but not a deleted one', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.commitErrorCode = ({ topic }, nth) => (topic === 'u' || nth === 1 ? 3 : 0);
    using store = kafkaStoreOf([broker.endpoint], {}, { existingTopics: withoutU });
    const errors = await store.write(AT, AGAIN);
    expect([...errors]).toMatchObject([['u/0', { code: 'BROKER_ERROR' }]]);
    expect(errors.get('u/0')?.message).toContain('has been deleted');
    expect(commits(broker)).toEqual([`OffsetCommit${ALL}`, 'OffsetCommit t/0=5 t/1=0']);
  });

  it('is not repeated for a topic that the brokers have long stopped listing', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.commitErrorCode = () => 3;
    const existingTopics = () => Promise.resolve([{ name: 't', state: 'assumed' } as const]);
    using store = kafkaStoreOf([broker.endpoint], {}, { existingTopics });
    const identity = new TopicIdentity();
    identity.report('missing');
    identity.report('missing for long');
    const errors = await store.write([{ topic: 't', partition: 0, nextOffset: 5, identity }], AGAIN);
    expect(errors.get('t/0')?.message).toContain('has been deleted');
    expect(commits(broker)).toEqual(['OffsetCommit t/0=5']);
  });

  it('omits a topic that was recreated in the meantime when it retries after the coordinator has moved', async () => {
    await using broker = await ScriptedCoordinator.start();
    const identity = new TopicIdentity();
    broker.commitErrorCode = (_, nth) => {
      identity.report('replaced');
      return nth === 1 ? 16 : 0;
    };
    using store = kafkaStoreOf([broker.endpoint]);
    const both = [
      { topic: 't', partition: 0, nextOffset: 5, identity },
      { topic: 'u', partition: 0, nextOffset: 7 },
    ];
    expect([...(await store.write(both, AGAIN)).keys()]).toEqual(['t/0']);
    expect(commits(broker)).toEqual(['OffsetCommit t/0=5 u/0=7', 'OffsetCommit u/0=7']);
  });

  it('does not delay later commits for a partition that stays unknown', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.commitErrorCode = (at) => (keyIs('t/0')(at) ? 3 : 0);
    using store = kafkaStoreOf([broker.endpoint], { 'offsets.commit.max.retries': 2 });
    for (const tries of [3, 4, 5]) {
      expect([...(await store.write(AT, AGAIN)).keys()]).toEqual(['t/0']);
      expect(commits(broker)).toHaveLength(tries);
    }
  });

  it('has 1 + offsets.commit.max.retries tries, with offsets.channel.backoff.ms between them', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.commitErrorCode = () => 7;
    using store = kafkaStoreOf([broker.endpoint], {
      'offsets.commit.max.retries': 2,
      'offsets.channel.backoff.ms': 40,
    });
    expect((await store.write(AT, AGAIN)).size).toBe(3);
    expect(commits(broker)).toHaveLength(3);
    const [first = 0, second = 0, third = 0] = broker.askedMs.filter(
      (_, index) => broker.asked[index] !== 'FindCoordinator',
    );
    // Timers may fire a millisecond early.
    expect(Math.min(second - first, third - second)).toBeGreaterThanOrEqual(39);
  });

  it('starts no try later than offsets.channel.socket.timeout.ms after the first one', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.commitErrorCode = () => 7;
    using store = kafkaStoreOf([broker.endpoint], {
      'offsets.commit.max.retries': 1000,
      'offsets.channel.backoff.ms': 50,
      'offsets.channel.socket.timeout.ms': 1000,
    });
    expect((await store.write(AT, AGAIN)).size).toBe(3);
    expect(commits(broker).length).toBeGreaterThan(1);
    expect(commits(broker).length).toBeLessThanOrEqual(1 + 1000 / 50);
  });

  it('does not retry if the pause would be too long', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.commitErrorCode = () => 7;
    using store = kafkaStoreOf([broker.endpoint], { 'offsets.channel.backoff.ms': 600_000 });
    expect((await store.write(AT, AGAIN)).size).toBe(3);
    expect(commits(broker)).toHaveLength(1);
  });

  it('waits for the previous commit', async () => {
    await using broker = await ScriptedCoordinator.start();
    using store = kafkaStoreOf([broker.endpoint]);
    await Promise.all([store.write(AT.slice(0, 1), ONCE), store.write(AT.slice(1, 2), ONCE)]);
    expect(broker.asked).toEqual(['FindCoordinator', 'OffsetCommit t/0=5', 'OffsetCommit t/1=0']);
  });

  it('waits at most offsets.channel.socket.timeout.ms for a response, and then looks up the coordinator again', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.fate = (name, nth) => (name === 'OffsetCommit' && nth === 2 ? 'silence' : 'respond');
    using store = kafkaStoreOf([broker.endpoint], { 'offsets.channel.socket.timeout.ms': 500 });
    await store.write(AT, AGAIN);
    const errors = await store.write(AT, AGAIN);
    expect([...errors.values()]).toMatchObject(AT.map(() => ({ code: 'BROKER_UNREACHABLE' })));
    expect(errors.get('t/0')?.message).toMatch(/OffsetCommit within \d+ ms/);
    await expect(store.write(AT, AGAIN)).resolves.toEqual(new Map());
    expect(broker.asked.filter((one) => one === 'FindCoordinator')).toHaveLength(2);
  });

  it('takes at most offsets.channel.socket.timeout.ms in total, including the look-up and connecting', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.fate = (name) => (name === 'OffsetCommit' ? 'silence' : 'respond');
    using store = kafkaStoreOf(
      [broker.endpoint],
      { 'offsets.channel.socket.timeout.ms': 2000 },
      {
        clusterBrokers: async () => {
          await delay(600);
          return [broker.endpoint];
        },
        connect: async (endpoint, signal) => {
          // Only the broker that names the coordinator can be connected to.
          if (broker.asked.length > 0) return new Promise(() => undefined);
          return BrokerConnection.connect(endpoint, {
            clientId: 'spec',
            timeoutMs: 5000,
            maxFrameBytes: 2 ** 20,
            signal,
          });
        },
      },
    );
    const errors = await store.write(AT, AGAIN);
    // Stalls extend the timeout, and the look-up is repeated after 2 s.
    expect(new Set(broker.asked)).toEqual(new Set(['FindCoordinator']));
    expect([...errors.values()]).toMatchObject(AT.map(() => ({ code: 'BROKER_UNREACHABLE' })));
    const [, leftMs] =
      /could not be connected to within (\d+) ms/.exec(errors.get('t/0')?.message ?? '') ?? [];
    // The look-up takes 600 ms. If the process stalls meanwhile, as little as an eighth of the timeout is used up.
    expect(Number(leftMs)).toBeLessThanOrEqual(1750);
  });

  it('is not sent once the lease has expired, even if it was valid before the look-up', async () => {
    await using broker = await ScriptedCoordinator.start();
    let isValid = false;
    using store = kafkaStoreOf([broker.endpoint], {}, { isValid: () => isValid });
    const lost = AT.map(() => ({ code: 'SESSION_LOST' }));
    expect([...(await store.write(AT, AGAIN)).values()]).toMatchObject(lost);
    expect(broker.asked).toEqual([]);
    isValid = true;
    broker.fate = () => {
      isValid = false;
      return 'respond';
    };
    expect([...(await store.write(AT, AGAIN)).values()]).toMatchObject(lost);
    expect(broker.asked).toEqual(['FindCoordinator']);
  });

  it('does not retry once the lease has expired', async () => {
    await using broker = await ScriptedCoordinator.start();
    let isValid = true;
    broker.commitErrorCode = () => {
      isValid = false;
      return 7;
    };
    using store = kafkaStoreOf([broker.endpoint], {}, { isValid: () => isValid });
    expect([...(await store.write(AT, AGAIN)).values()]).toMatchObject(
      AT.map(() => ({ code: 'SESSION_LOST' })),
    );
    expect(commits(broker)).toHaveLength(1);
  });

  it('does not retry for a topic that was unknown and has since been recreated', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.commitErrorCode = (_, nth) => (nth === 1 ? 3 : 0);
    const identity = new TopicIdentity();
    identity.report('confirmed');
    const confirmTopics = (): Promise<void> => {
      if (!identity.isConfirmed) identity.report('replaced');
      return Promise.resolve();
    };
    using store = kafkaStoreOf([broker.endpoint], {}, { confirmTopics });
    await store.write(
      AT.map((at) => (at.topic === 'u' ? { ...at, identity } : at)),
      AGAIN,
    );
    expect(commits(broker)).toEqual([`OffsetCommit${ALL}`, 'OffsetCommit t/0=5 t/1=0']);
  });

  it.each<[string, ScriptedCoordinator['inResponse']]>([
    ['leaves out a partition', (asked) => asked.slice(1)],
    ['names a foreign partition', (asked) => [...asked, { topic: 'v', partition: 0 }]],
    ['names a partition twice', (asked) => [...asked, { topic: 't', partition: 0 }]],
  ])('succeeds if the response %s, as in Java', async (_, inResponse) => {
    await using broker = await ScriptedCoordinator.start();
    broker.inResponse = inResponse;
    using store = kafkaStoreOf([broker.endpoint]);
    await expect(store.write(AT, AGAIN)).resolves.toEqual(new Map());
    expect(commits(broker)).toHaveLength(1);
  });

  it('sends no request without offsets', async () => {
    await using broker = await ScriptedCoordinator.start();
    using store = kafkaStoreOf([broker.endpoint]);
    await expect(store.write([], AGAIN)).resolves.toEqual(new Map());
    await expect(store.read([], NO_END)).resolves.toEqual(new Map());
    expect(broker.asked).toEqual([]);
  });
});

describe('reading offsets from Kafka', () => {
  it.each(RETRIABLE)(
    'retries after %s, which does not mean that there is no offset',
    async (_, errorCode) => {
      await using broker = await ScriptedCoordinator.start();
      broker.stored = (at, nth) =>
        nth < 3 && !keyIs('t/1')(at) ? { offset: -1, errorCode } : { offset: 9, errorCode: 0 };
      using store = kafkaStoreOf([broker.endpoint]);
      expect([...(await store.read(AT, NO_END)).values()]).toEqual([9, 9, 9].map(withoutEpoch));
      expect(fetches(broker)).toEqual([
        'OffsetFetch t/0 t/1 u/0',
        'OffsetFetch t/0 u/0',
        'OffsetFetch t/0 u/0',
      ]);
    },
  );

  it.each(RETRIABLE)('rejects if the error %s persists', async (name, errorCode) => {
    await using broker = await ScriptedCoordinator.start();
    broker.stored = (at) => ({ offset: -1, errorCode: keyIs('t/1')(at) ? errorCode : 0 });
    using store = kafkaStoreOf([broker.endpoint], { 'offsets.commit.max.retries': 2 });
    const error = await failureOf(store.read(AT, NO_END));
    expect(error).toMatchObject({ code: 'BROKER_UNREACHABLE', context: { brokerCode: errorCode } });
    expect(error.message).toContain(`${name} to OffsetFetch`);
    expect(fetches(broker)).toHaveLength(3);
  });

  it.each(FINAL_OF_PARTITION)('returns %s for its partition, and reads the others', async (_, errorCode) => {
    await using broker = await ScriptedCoordinator.start();
    broker.stored = (at) => (keyIs('t/1')(at) ? { offset: -1, errorCode } : { offset: 9, errorCode: 0 });
    using store = kafkaStoreOf([broker.endpoint]);
    const read = await store.read(AT, NO_END);
    expect([...read]).toMatchObject([
      ['t/0', withoutEpoch(9)],
      ['t/1', { code: 'BROKER_ERROR', context: { topic: 't', partition: 1, brokerCode: errorCode } }],
      ['u/0', withoutEpoch(9)],
    ]);
    expect(fetches(broker)).toHaveLength(1);
  });

  it.each(FINAL_OF_GROUP)(
    'rejects at once for %s, for the partitions or the whole response',
    async (_, code, advice) => {
      for (const isInPartitions of [true, false]) {
        await using broker = await ScriptedCoordinator.start();
        if (isInPartitions) broker.stored = () => ({ offset: -1, errorCode: code });
        else broker.groupErrorCode = code;
        using store = kafkaStoreOf([broker.endpoint]);
        const error = await failureOf(store.read(AT, NO_END));
        expect(error).toMatchObject({ code: 'BROKER_ERROR', context: { brokerCode: code } });
        expect(error.message).toContain(advice);
        expect(fetches(broker)).toHaveLength(1);
      }
    },
  );

  it('returns an error for partitions that stay unknown, or if the client is not authorized for the topic or group', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.stored = (at) => (keyIs('t/1')(at) ? { offset: -1, errorCode: 3 } : { offset: 9, errorCode: 0 });
    using store = kafkaStoreOf([broker.endpoint], { 'offsets.commit.max.retries': 1 });
    expect([...(await store.read(AT, NO_END))]).toMatchObject([
      ['t/0', withoutEpoch(9)],
      ['t/1', { context: { partition: 1, brokerCode: 3 } }],
      ['u/0', withoutEpoch(9)],
    ]);
    broker.groupErrorCode = 30;
    const refused = [...(await store.read(AT, NO_END)).values()];
    expect(refused).toMatchObject(AT.map(() => ({ context: { brokerCode: 30 } })));
    expect(refused.map(String).join()).toContain('needs Read permission for the group');
  });

  it('finds no offset for unknown partitions of a deleted topic, and continues with the others', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.stored = ({ topic }, nth) =>
      topic === 'u' || nth === 1 ? { offset: -1, errorCode: 3 } : { offset: 4, errorCode: 0 };
    using store = kafkaStoreOf([broker.endpoint], {}, { existingTopics: withoutU });
    await expect(store.read(AT, NO_END)).resolves.toEqual(
      new Map([
        ['t/0', withoutEpoch(4)],
        ['t/1', withoutEpoch(4)],
        ['u/0', null],
      ]),
    );
    expect(fetches(broker)).toEqual(['OffsetFetch t/0 t/1 u/0', 'OffsetFetch t/0 t/1']);
  });

  it('returns an error at once for unknown partitions of a topic that may be deleted, because it may continue to exist', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.stored = ({ topic }) =>
      topic === 'u' ? { offset: -1, errorCode: 3 } : { offset: 4, errorCode: 0 };
    const existingTopics = () => Promise.resolve([{ name: 'u', state: 'to be deleted' } as const]);
    using store = kafkaStoreOf([broker.endpoint], {}, { existingTopics });
    expect((await store.read(AT, NO_END)).get('u/0')).toMatchObject({ context: { brokerCode: 3 } });
    expect(fetches(broker)).toEqual(['OffsetFetch t/0 t/1 u/0']);
  });

  it('reads -1 as no offset, 0 as a position, and returns an error for an offset that is too large', async () => {
    await using broker = await ScriptedCoordinator.start();
    const offsets = [-1, 0, 2 ** 53 - 1, 2 ** 53, Infinity, -Infinity];
    broker.stored = ({ partition }) => ({ offset: offsets[partition] ?? 0, errorCode: 0 });
    using store = kafkaStoreOf([broker.endpoint]);
    const read = await store.read(
      offsets.map((_, partition) => ({ topic: 't', partition })),
      NO_END,
    );
    const invalid = { code: 'OFFSET_INVALID' };
    expect([...read.values()]).toMatchObject([
      null,
      withoutEpoch(0),
      withoutEpoch(2 ** 53 - 1),
      invalid,
      invalid,
      null,
    ]);
    expect(read.get('t/3')).toMatchObject({
      message: expect.stringContaining('more than 2^53-1') as string,
      context: { topic: 't', partition: 3 },
    });
  });

  it('finds no offset for a partition that is missing in the response, and ignores an unexpected one', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.stored = () => ({ offset: 9, errorCode: 0 });
    broker.inResponse = (asked) => [...asked.slice(1), { topic: 'v', partition: 0 }];
    using store = kafkaStoreOf([broker.endpoint]);
    expect([...(await store.read(AT, NO_END))]).toEqual([
      ['t/0', null],
      ['t/1', withoutEpoch(9)],
      ['u/0', withoutEpoch(9)],
    ]);
  });

  it('returns an error at once for an offset in an open transaction, and reads the others', async () => {
    await using broker = await ScriptedCoordinator.start({ apis: [...APIS, [9, 0, 7]] });
    broker.stored = (at) => ({ offset: 9, errorCode: 0, isInTransaction: keyIs('t/1')(at) });
    using store = kafkaStoreOf([broker.endpoint]);
    expect([...(await store.read(AT, NO_END))]).toMatchObject([
      ['t/0', withoutEpoch(9)],
      ['t/1', { retriable: true, context: { partition: 1, brokerCode: 88 } }],
      ['u/0', withoutEpoch(9)],
    ]);
    expect(fetches(broker)).toHaveLength(1);
  });

  it('works even after the lease has expired, because it changes nothing', async () => {
    await using broker = await ScriptedCoordinator.start();
    using store = kafkaStoreOf([broker.endpoint], {}, { isValid: () => false });
    await expect(store.read(AT.slice(0, 1), NO_END)).resolves.toEqual(new Map([['t/0', null]]));
  });
});

it('errors that do not come from Kafka are not hidden', async () => {
  const failure = new TypeError('unexpected');
  using store = kafkaStoreOf([], {}, { clusterBrokers: () => Promise.reject(failure) });
  await expect(store.write(AT, AGAIN)).rejects.toBe(failure);
  expect(ConnectorError.is(failure)).toBe(false);
});
