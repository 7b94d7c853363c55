import type { Connect } from '../../../lib/cluster/connectWith';
import { HEAD_START_MS } from '../../../lib/cluster/KnownBrokers';
import { ConnectorError } from '../../../lib/common/errors';
import { untilAborted } from '../../../lib/common/signals';
import { BrokerConnection } from '../../../lib/kafka/connection/BrokerConnection';
import type { BrokerEndpoint } from '../../../lib/kafka/connection/brokerVersions';
import { freePorts } from '../../support/cluster/freePorts';
import { StandInResolver } from '../../support/names/StandInResolver';
import { waitFor } from '../../support/waitFor';
import { gate } from '../fetch/support/consumption';
import { leavesNothing } from '../kafka/support/leavesNothing';
import { RawServer } from '../kafka/support/RawServer';
import { AGAIN, kafkaStoreOf, ONCE, toCommit } from '../offsets/support/kafkaStoreOf';
import { APIS, ScriptedCoordinator } from '../offsets/support/ScriptedCoordinator';

const AT = toCommit(['t/0', 5]);
const RUNS = 5;

/** An address where nobody listens. */
async function nowhere(id: number): Promise<BrokerEndpoint> {
  const [port = 0] = await freePorts(1);
  return { id, host: '127.0.0.1', port };
}

const lookUps = (...brokers: readonly ScriptedCoordinator[]): number =>
  brokers.flatMap(({ asked }) => asked).filter((one) => one === 'FindCoordinator').length;

describe('the group coordinator', () => {
  it('can be found through any broker, and look-ups are spread over all brokers', async () => {
    await using one = await ScriptedCoordinator.start({ id: 1 });
    await using two = await ScriptedCoordinator.start({ id: 2 });
    one.coordinator = () => two;
    // On a busy machine, a look-up can take so long that it also asks the other broker.
    let slowRuns = 0;
    for (let run = 0; run < 40; run += 1) {
      using store = kafkaStoreOf([one.endpoint, two.endpoint]);
      const startedMs = performance.now();
      await expect(store.write(AT, ONCE)).resolves.toEqual(new Map());
      if (Math.ceil(performance.now() - startedMs) >= HEAD_START_MS) slowRuns += 1;
    }
    expect(one.asked.filter((asked) => asked !== 'FindCoordinator')).toEqual([]);
    expect(Math.min(lookUps(one), lookUps(two))).toBeGreaterThan(0);
    expect(lookUps(one, two)).toBeGreaterThanOrEqual(40);
    expect(lookUps(one, two)).toBeLessThanOrEqual(40 + slowRuns);
  });

  it('is connected to with the address and version from its registration', async () => {
    await using broker = await ScriptedCoordinator.start();
    const connected: BrokerEndpoint[] = [];
    using store = kafkaStoreOf(
      [{ ...broker.endpoint, registrationVersion: 4 }],
      {},
      {
        connect: (endpoint, signal) => {
          connected.push(endpoint);
          return BrokerConnection.connect(endpoint, {
            clientId: 'spec',
            timeoutMs: 20_000,
            maxFrameBytes: 1000,
            signal,
          });
        },
      },
    );
    await store.write(AT, ONCE);
    expect(connected).toEqual([
      { ...broker.endpoint, registrationVersion: 4 },
      { ...broker.endpoint, registrationVersion: 4 },
    ]);
  });

  it('is found through other brokers if one is unavailable, silent, hangs up or does not know it', async () => {
    await using silent = await RawServer.start(() => undefined);
    await using right = await ScriptedCoordinator.start({ id: 1 });
    await using wrong = await ScriptedCoordinator.start({ id: 2 });
    wrong.findErrorCode = 15;
    await using rude = await ScriptedCoordinator.start({ id: 3 });
    rude.fate = () => 'hang up';
    const brokers = [
      right.endpoint,
      wrong.endpoint,
      rude.endpoint,
      { id: 4, registrationVersion: 4, ...silent.endpoint },
      await nowhere(5),
    ];
    for (let run = 0; run < RUNS; run += 1) {
      using store = kafkaStoreOf(brokers, { 'offsets.channel.socket.timeout.ms': 1500 });
      await expect(store.write(AT, ONCE)).resolves.toEqual(new Map());
    }
  });

  it('that no broker knows causes an error with the reason, and is looked up again at the next attempt', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.findErrorCode = 15;
    using store = kafkaStoreOf([broker.endpoint], { 'offsets.commit.max.retries': 2 });
    const errors = await store.write(AT, AGAIN);
    expect(errors.get('t/0')).toMatchObject({
      code: 'BROKER_UNREACHABLE',
      message: expect.stringContaining('COORDINATOR_NOT_AVAILABLE to FindCoordinator') as string,
      context: { brokerCode: 15 },
    });
    expect(lookUps(broker)).toBe(3);
    broker.findErrorCode = 0;
    await expect(store.write(AT, ONCE)).resolves.toEqual(new Map());
  });

  it.each([
    [24, 'INVALID_GROUP_ID'],
    [30, 'GROUP_AUTHORIZATION_FAILED'],
  ])('is not looked up again after the permanent error %d', async (code, name) => {
    await using one = await ScriptedCoordinator.start({ id: 1 });
    await using two = await ScriptedCoordinator.start({ id: 2 });
    one.findErrorCode = two.findErrorCode = code;
    using store = kafkaStoreOf([one.endpoint, two.endpoint]);
    const errors = await store.write(AT, AGAIN);
    expect(errors.get('t/0')).toMatchObject({
      code: 'BROKER_ERROR',
      message: expect.stringContaining(name) as string,
    });
    expect(lookUps(one, two)).toBe(1);
  });

  it('that is not known yet causes a temporary error, even if another server lacks FindCoordinator', async () => {
    await using broker = await ScriptedCoordinator.start({ id: 1 });
    broker.findErrorCode = 15;
    await using controller = await ScriptedCoordinator.start({ id: 2, apis: APIS.slice(0, -1) });
    using store = kafkaStoreOf([broker.endpoint, controller.endpoint]);
    expect((await store.write(AT, ONCE)).get('t/0')).toMatchObject({
      code: 'BROKER_UNREACHABLE',
      context: { brokerCode: 15 },
    });
  });

  it('cannot be found without brokers', async () => {
    using store = kafkaStoreOf([]);
    const errors = await store.write(AT, ONCE);
    expect(errors.get('t/0')).toMatchObject({ code: 'BROKER_UNREACHABLE' });
  });

  it('cannot be found while the list of brokers cannot be read, and that error is passed on', async () => {
    const failure = new ConnectorError('SESSION_LOST', 'gone');
    using store = kafkaStoreOf([], {}, { clusterBrokers: () => Promise.reject(failure) });
    await expect(store.write(AT, AGAIN)).resolves.toEqual(new Map([['t/0', failure]]));
  });

  it.each(['the list of brokers', 'a broker'])(
    'is looked up for at most offsets.channel.socket.timeout.ms while waiting for %s',
    async (what) => {
      await leavesNothing(async () => {
        await using silent = await RawServer.start(() => undefined);
        const brokers = [{ id: 1, registrationVersion: 4, ...silent.endpoint }];
        const clusterBrokers = (): Promise<BrokerEndpoint[]> =>
          what === 'a broker' ? Promise.resolve(brokers) : new Promise(() => undefined);
        using store = kafkaStoreOf([], { 'offsets.channel.socket.timeout.ms': 100 }, { clusterBrokers });
        const errors = await store.write(AT, AGAIN);
        expect(errors.get('t/0')).toMatchObject({
          code: 'BROKER_UNREACHABLE',
          message: expect.stringMatching(/within (100|\d\d?) ms/) as string,
        });
      });
    },
  );

  it('is looked up again at once, within the same try, if the broker is no longer the coordinator', async () => {
    await using one = await ScriptedCoordinator.start({ id: 1 });
    await using two = await ScriptedCoordinator.start({ id: 2 });
    one.commitErrorCode = ({ partition }, nth) => (nth > 1 && partition > 0 ? 16 : 0);
    using store = kafkaStoreOf([one.endpoint], { 'offsets.channel.backoff.ms': 60_000 });
    const both = toCommit(['t/0', 5], ['t/1', 6]);
    await store.write(both, ONCE);
    one.coordinator = () => two;
    await expect(store.write(both, ONCE)).resolves.toEqual(new Map());
    // Only the offsets that were not stored are sent to the other broker.
    expect(two.asked).toEqual(['OffsetCommit t/1=6']);
    expect(lookUps(one)).toBe(2);
  });

  it('is looked up twice at most in one try', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.commitErrorCode = () => 16;
    using store = kafkaStoreOf([broker.endpoint]);
    expect((await store.write(AT, ONCE)).get('t/0')).toMatchObject({
      code: 'BROKER_UNREACHABLE',
      context: { brokerCode: 16 },
    });
    expect(lookUps(broker)).toBe(2);
  });

  it('is looked up again with the next try if it is no longer available', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.commitErrorCode = (_, nth) => (nth === 1 ? 15 : 0);
    using store = kafkaStoreOf([broker.endpoint]);
    await expect(store.write(AT, ONCE)).resolves.toMatchObject(new Map([['t/0', {}]]));
    await expect(store.write(AT, ONCE)).resolves.toEqual(new Map());
    expect(lookUps(broker)).toBe(2);
  });

  it.each(['has died idle', 'dies when it is used'])(
    'is looked up again at once, within the same try, if its connection %s',
    async (how) => {
      await using broker = await ScriptedCoordinator.start();
      broker.fate = (name, nth) =>
        name === 'OffsetCommit' && nth === 2 && how === 'dies when it is used' ? 'hang up' : 'respond';
      using store = kafkaStoreOf([broker.endpoint], { 'offsets.channel.backoff.ms': 60_000 });
      await store.write(AT, ONCE);
      if (how === 'has died idle') {
        broker.hangUp();
        await waitFor(() => broker.openConnections === 0, { description: 'the end' });
      }
      await expect(store.write(AT, ONCE)).resolves.toEqual(new Map());
      expect(lookUps(broker)).toBe(2);
    },
  );

  it('fails one commit attempt if a new connection to it is lost', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.fate = (name, nth) => (name === 'OffsetCommit' && nth === 1 ? 'hang up' : 'respond');
    using store = kafkaStoreOf([broker.endpoint]);
    await expect(store.write(AT, ONCE)).resolves.toMatchObject(
      new Map([['t/0', { code: 'BROKER_UNREACHABLE' }]]),
    );
    await expect(store.write(AT, ONCE)).resolves.toEqual(new Map());
  });

  it('cannot be used without a common version of OffsetCommit or OffsetFetch', async () => {
    await using broker = await ScriptedCoordinator.start({
      apis: [
        [1, 0, 3],
        [2, 0, 1],
        [3, 0, 2],
        [8, 11, 12],
        [10, 0, 0],
      ],
    });
    using store = kafkaStoreOf([broker.endpoint]);
    const errors = await store.write(AT, AGAIN);
    expect(errors.get('t/0')).toMatchObject({
      code: 'BROKER_ERROR',
      message: expect.stringContaining('no common version of OffsetCommit') as string,
    });
    await expect(store.read(AT, new AbortController().signal)).rejects.toMatchObject({
      message: expect.stringContaining('no common version of OffsetFetch') as string,
    });
  });

  it('does not exist in 0.8.1, and the error says which version is needed', async () => {
    await using broker = await ScriptedCoordinator.start({ apis: null });
    broker.fate = () => 'hang up';
    using store = kafkaStoreOf([{ ...broker.endpoint, registrationVersion: 1 }]);
    const errors = await store.write(AT, ONCE);
    expect(errors.get('t/0')).toMatchObject({
      code: 'BROKER_UNREACHABLE',
      message: expect.stringContaining('offsets.storage=kafka needs 0.8.2') as string,
    });
  });

  it('is found by a later attempt if connecting to a 0.9 broker outlasts the first one', async () => {
    await using broker = await ScriptedCoordinator.start();
    let isKnown = false;
    const silence = gate();
    const connect: Connect = async (endpoint, signal) => {
      // Because of its silence. Later connections need not wait for that.
      if (!isKnown) await untilAborted(silence.promise, signal);
      signal.throwIfAborted();
      isKnown = true;
      return BrokerConnection.connect(endpoint, {
        clientId: 'spec',
        timeoutMs: 20_000,
        maxFrameBytes: 1000,
        signal,
      });
    };
    using store = kafkaStoreOf([broker.endpoint], { 'offsets.channel.socket.timeout.ms': 2000 }, { connect });
    expect((await store.write(AT, ONCE)).size).toBe(AT.length);
    silence.open();
    await waitFor(() => isKnown, { description: 'the first connection' });
    await expect(store.write(AT, ONCE)).resolves.toEqual(new Map());
  });
});

describe('connecting to the group coordinator', () => {
  const SHORT = { 'offsets.channel.socket.timeout.ms': 300 };

  /** The attempts to connect, from 1, that `isHeld` selects wait until they are released. */
  function heldAttempts(isHeld: (nth: number) => boolean) {
    const signals: AbortSignal[] = [];
    let release = (): void => undefined;
    const released = new Promise<void>((resolve) => (release = resolve));
    const connect: Connect = async (endpoint, signal) => {
      if (isHeld(signals.push(signal))) await untilAborted(released, signal);
      const options = { clientId: 'spec', timeoutMs: 20_000, maxFrameBytes: 1000, signal };
      return BrokerConnection.connect(endpoint, options);
    };
    return { connect, release, signals };
  }

  const written = (store: ReturnType<typeof kafkaStoreOf>): Promise<unknown> =>
    waitFor(async () => (await store.write(AT, ONCE)).size === 0, { description: 'a commit' });

  // The first connection is that of the look-up.
  it.each([1, 2])(
    'continues after a request has timed out waiting for connection %d, so that the next one succeeds',
    async (held) => {
      await using broker = await ScriptedCoordinator.start();
      const { connect, release, signals } = heldAttempts((nth) => nth === held);
      using store = kafkaStoreOf([broker.endpoint], SHORT, { connect });
      expect((await store.write(AT, ONCE)).get('t/0')?.message).toMatch(/within \d+ ms/);
      release();
      await waitFor(() => broker.openConnections === 2, { description: 'both connections' });
      expect(broker.asked).toEqual(['FindCoordinator']);
      expect(signals.map(({ aborted }) => aborted)).toEqual([false, false]);
      await written(store);
    },
  );

  it.each([1, 2])('is tried again while connection %d is stuck', async (held) => {
    await using broker = await ScriptedCoordinator.start();
    const { connect, signals } = heldAttempts((nth) => nth === held);
    using store = kafkaStoreOf([broker.endpoint], SHORT, { connect });
    await written(store);
    expect(signals[held - 1]?.aborted).toBe(true);
  });

  it('keeps the connection open when a request times out after spending part of its timeout on connecting', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.fate = (name) => (name === 'OffsetCommit' ? 'silence' : 'respond');
    const held = heldAttempts((nth) => nth === 2);
    const connections: BrokerConnection[] = [];
    const connect: Connect = async (endpoint, signal) => {
      if (connections.length === 1) setTimeout(held.release, 100);
      const connection = await held.connect(endpoint, signal);
      connections.push(connection);
      return connection;
    };
    using store = kafkaStoreOf([broker.endpoint], SHORT, { connect });
    await waitFor(async () => (await store.write(AT, ONCE)).size > 0 && connections.length > 1, {
      description: 'a commit without a response',
    });
    expect(connections[1]?.closed).toBe(false);
    await waitFor(() => connections[1]?.closed, { description: 'the end of the silent connection' });
  });

  it('includes the IP address in the error if the coordinator does not respond', async () => {
    await using broker = await ScriptedCoordinator.start();
    broker.fate = (name) => (name === 'OffsetCommit' ? 'silence' : 'respond');
    using resolver = new StandInResolver();
    resolver.add('broker.test', [broker.endpoint.host]);
    const options = { clientId: 'spec', timeoutMs: 20_000, maxFrameBytes: 1000 };
    const connect: Connect = (endpoint, signal) =>
      BrokerConnection.connect({ ...endpoint, host: 'broker.test' }, { ...options, signal });
    using store = kafkaStoreOf([broker.endpoint], SHORT, { connect });
    let message: string | undefined;
    const isUnanswered = async (): Promise<boolean | undefined> => {
      message = (await store.write(AT, ONCE)).get('t/0')?.message;
      return message?.includes('has not responded to OffsetCommit');
    };
    await waitFor(isUnanswered, { description: 'a commit without a response' });
    expect(message).toContain(`group coordinator broker.test:${broker.endpoint.port} at 127.0.0.1 `);
  });

  it('leaves a slow login alone, whether further look-ups name the same broker or fail', async () => {
    await using broker = await ScriptedCoordinator.start();
    const { connect, release, signals } = heldAttempts((nth) => nth > 1);
    using store = kafkaStoreOf(
      [broker.endpoint],
      { 'offsets.channel.socket.timeout.ms': 60_000 },
      { connect },
    );
    const writing = store.write(AT, ONCE);
    await waitFor(() => lookUps(broker) >= 2, { description: 'another look-up' });
    broker.findErrorCode = 15;
    await waitFor(() => lookUps(broker) >= 3, { description: 'a failed look-up' });
    release();
    await expect(writing).resolves.toEqual(new Map());
    expect(signals).toHaveLength(2);
  });

  it('keeps only the oldest and the newest attempt, and ends both when it is closed', async () => {
    await using broker = await ScriptedCoordinator.start();
    const { connect, signals } = heldAttempts((nth) => nth > 1);
    using store = kafkaStoreOf([broker.endpoint], SHORT, { connect });
    await waitFor(async () => (await store.write(AT, ONCE)).size > 0 && signals.length === 4, {
      description: 'three attempts',
    });
    expect(signals.slice(1).map(({ aborted }) => aborted)).toEqual([false, true, false]);
    store.close();
    expect(signals.slice(1).map(({ aborted }) => aborted)).toEqual([true, true, true]);
  });
});
