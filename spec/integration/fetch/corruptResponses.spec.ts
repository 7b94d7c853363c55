import { SHORT_SESSIONS, startCluster } from '../../support/cluster/startCluster';
import type { TestCluster } from '../../support/cluster/TestCluster';
import { brokerCorruptions, newerBrokerCorruptions } from '../../support/corruption/brokerCorruptions';
import type { BrokerSubjectOptions } from '../../support/corruption/brokerSubject';
import { apiOf } from '../../support/corruption/fetchedParts';
import { byCorrelationId, byXid, MutatingProxy } from '../../support/corruption/MutatingProxy';
import { framed, type Corruption } from '../../support/corruption/corruption';
import type { SessionSubjectOptions } from '../../support/corruption/sessionSubject';
import { SubjectProcess } from '../../support/corruption/SubjectProcess';
import { zookeeperCorruptions } from '../../support/corruption/zookeeperCorruptions';
import { range } from '../../support/members/readOn';
import { Producer } from '../../support/produce/Producer';

const SEED = 20_151_130;
const RESPONSES = 2000;
const MIB = 1024 * 1024;
const LIMITS = { largestBytes: MIB + 65_536, growthBytes: 64 * MIB };
const LIMIT_MS = 240_000;
/** Unchanged responses before the first mutation, so that normal memory use does not count as growth. */
const WARM_UP = 2000;
const STOP_LIMIT_MS = 90_000;
const SESSION_TIMEOUT_MS = 1000;

const API_VERSIONS = 18;
/** The minimum number of delivered responses for each kind of mutation. */
const MIN_OF_A_KIND = 10;

/** Kinds of mutations that reached the process too rarely. */
function rareKinds({ log }: MutatingProxy, mutations: readonly Corruption[]): string[] {
  return mutations.map(({ kind }) => kind).filter((kind) => (log.delivered.get(kind) ?? 0) < MIN_OF_A_KIND);
}

/** A lower limit for a number in a comparison of objects. */
function atLeast(least: number): unknown {
  return {
    asymmetricMatch: (found: unknown) => typeof found === 'number' && found >= least,
    toString: () => `at least ${least}`,
  };
}

/** Runs the process until enough mutated responses have reached it, then lets it show that it still works. */
async function throwAt(
  proxy: MutatingProxy,
  subject: SubjectProcess,
): Promise<{ readonly outcomes: Readonly<Record<string, number>>; readonly sound: unknown }> {
  await subject.command('start', LIMIT_MS);
  const before = proxy.passedCount;
  await subject.until(() => proxy.passedCount - before >= WARM_UP, 'unchanged responses', LIMIT_MS);
  subject.startCounting();
  proxy.isMutating = true;
  await subject.until(
    () => proxy.log.deliveredCount >= RESPONSES,
    `${RESPONSES} mutated responses`,
    LIMIT_MS,
  );
  const outcomes = (await subject.command('stop', STOP_LIMIT_MS)) as Readonly<Record<string, number>>;
  proxy.isMutating = false;
  const sound = await subject.command('sound', STOP_LIMIT_MS);
  await subject.end();
  return { outcomes, sound };
}

describe.each(['0.8.2.2', '3.9.1'])(`with Kafka %s, ${RESPONSES} mutated responses`, (kafka) => {
  let cluster: TestCluster;

  beforeAll(async () => {
    // With short timeouts, sessions that a mutation has silenced end soon.
    cluster = await startCluster({ kafka, zookeeperProperties: SHORT_SESSIONS });
  });

  afterAll(() => cluster.stop());

  it('to ZooKeeper sessions do not crash the process, every request settles, and the next session works', async () => {
    const mutations = zookeeperCorruptions();
    const [target] = cluster.zookeeperServers;
    if (target === undefined) throw new Error('no server');
    await using proxy = await MutatingProxy.start({
      target,
      seed: SEED,
      mutations,
      // Fewer mutations of the first response, or few connections would get past the handshake.
      share: ({ previous }) => (previous === null ? 0.35 : 0.7),
      isResponse: byXid,
    });
    const options: SessionSubjectOptions = {
      servers: proxy.address,
      chroot: '/kafka',
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      slots: 16,
    };
    await using subject = new SubjectProcess('sessionSubject.ts', options, [proxy.log], LIMITS);
    const { outcomes, sound } = await throwAt(proxy, subject);
    expect(outcomes).toMatchObject({
      right: atLeast(500),
      SESSION_LOST: atLeast(50),
      ZOOKEEPER_UNREACHABLE: atLeast(50),
    });
    expect(sound).toEqual(['created', 'written', '2', true, true, 'removed', SESSION_TIMEOUT_MS]);
    expect(rareKinds(proxy, mutations)).toEqual([]);
    expect(proxy.log.deliveredCount).toBeGreaterThanOrEqual(RESPONSES);
  });

  it('to broker connections do not crash the process, every request settles, and the next connection works', async () => {
    const [target] = cluster.brokers;
    if (target === undefined) throw new Error('no broker');
    const isOld = kafka === '0.8.2.2';
    const magic = isOld ? 0 : 1;
    const partitions = 3;
    await cluster.createTopic('mutated', { partitions });
    await using producer = new Producer({ brokers: cluster.brokers });
    const messages = range(0, 10).map((n) => ({
      key: n % 2 === 0 ? null : `key-${n}`,
      value: `value-${n}`,
    }));
    for (const partition of range(0, partitions)) {
      await producer.send('mutated', partition, messages, { magic, gzip: partition > 0 });
      await producer.send('mutated', partition, messages, { magic, gzip: partition > 1 });
    }
    const mutations = isOld ? brokerCorruptions : [...brokerCorruptions, ...newerBrokerCorruptions];
    await using proxy = await MutatingProxy.start({
      target,
      seed: SEED,
      mutations,
      share: ({ request }) => (apiOf(request) === API_VERSIONS ? 0.2 : 0.6),
      isResponse: byCorrelationId,
      // 0.8 closes the connection on an ApiVersions request; this response is sent instead.
      instead: (request) => framed(request.subarray(8, 12)),
    });
    const broker = { host: proxy.host, port: proxy.port, registrationVersion: isOld ? 1 : 4 };
    const options: BrokerSubjectOptions = {
      broker,
      topic: 'mutated',
      partitions,
      maxFrameBytes: MIB,
      slots: 8,
    };
    await using subject = new SubjectProcess('brokerSubject.ts', options, [proxy.log], LIMITS);
    const { outcomes, sound } = await throwAt(proxy, subject);
    expect(outcomes).toMatchObject({
      right: atLeast(500),
      BROKER_ERROR: atLeast(500),
      MESSAGE_CORRUPT: atLeast(50),
    });
    expect(sound).toEqual([partitions, 2 * messages.length * partitions, [0, 0, 0]]);
    expect(rareKinds(proxy, mutations)).toEqual([]);
    expect(proxy.log.deliveredCount).toBeGreaterThanOrEqual(RESPONSES);
  });
});
