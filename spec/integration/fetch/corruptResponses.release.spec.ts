import { startCluster } from '../../support/cluster/startCluster';
import { SHORT_SESSIONS, type TestCluster } from '../../support/cluster/TestCluster';
import { brokerCorruptions, newerBrokerCorruptions } from '../../support/corruption/brokerCorruptions';
import type { BrokerSubjectOptions } from '../../support/corruption/brokerSubject';
import { framed, type Corruption } from '../../support/corruption/corruption';
import { apiOf } from '../../support/corruption/fetchedParts';
import type { SessionSubjectOptions } from '../../support/corruption/sessionSubject';
import { SubjectProcess } from '../../support/corruption/SubjectProcess';
import { zookeeperCorruptions } from '../../support/corruption/zookeeperCorruptions';
import { range } from '../../support/members/readOn';
import { Producer } from '../../support/produce/Producer';
import { byCorrelationId, byXid, Corruptor } from '../../support/proxy/Corruptor';

const SEED = 20_151_130;
const RESPONSES = 2000;
const MIB = 1024 * 1024;
const LIMITS = { largestBytes: MIB + 65_536, growthBytes: 64 * MIB };
/** Unchanged responses before the first corruption, so that normal memory use does not count as growth. */
const WARM_UP = 2000;
const COMMAND_LIMIT_MS = 90_000;
const SESSION_TIMEOUT_MS = 1000;

const API_VERSIONS = 18;
/** The minimum number of delivered responses for each kind of corruption. */
const MIN_OF_A_KIND = 10;

/** Kinds of corruptions that reached the process too rarely. */
function rareKinds({ log }: Corruptor, corruptions: readonly Corruption[]): string[] {
  return corruptions.map(({ kind }) => kind).filter((kind) => (log.delivered.get(kind) ?? 0) < MIN_OF_A_KIND);
}

/** A lower limit for a number in a comparison of objects. */
function atLeast(least: number): unknown {
  return {
    asymmetricMatch: (found: unknown) => typeof found === 'number' && found >= least,
    toString: () => `at least ${least}`,
  };
}

/** Runs the process until enough corrupted responses have reached it, then lets it show that it still works. */
async function throwAt(
  corruptor: Corruptor,
  subject: SubjectProcess,
): Promise<{ readonly outcomes: Readonly<Record<string, number>>; readonly sound: unknown }> {
  await subject.command('start', COMMAND_LIMIT_MS);
  const before = corruptor.passedCount;
  await subject.untilCount(() => corruptor.passedCount - before, WARM_UP, 'unchanged responses');
  subject.startCounting();
  corruptor.isCorrupting = true;
  await subject.untilCount(() => corruptor.log.deliveredCount, RESPONSES, 'corrupted responses');
  const outcomes = (await subject.command('stop', COMMAND_LIMIT_MS)) as Readonly<Record<string, number>>;
  corruptor.isCorrupting = false;
  const sound = await subject.command('sound', COMMAND_LIMIT_MS);
  await subject.end();
  return { outcomes, sound };
}

describe.each(['0.8.2.2', '3.9.1'])(`with Kafka %s, ${RESPONSES} corrupted responses`, (kafka) => {
  let cluster: TestCluster;

  beforeAll(async () => {
    // With short timeouts, sessions that a corruption has silenced end soon.
    cluster = await startCluster({ on: 'both', kafka, zookeeperProperties: SHORT_SESSIONS });
  });

  afterAll(() => cluster.stop());

  it('to ZooKeeper sessions do not crash the process, every request settles, and the next session works', async () => {
    const corruptions = zookeeperCorruptions();
    const [target] = cluster.zookeeperServers;
    if (target === undefined) throw new Error('no server');
    await using corruptor = await Corruptor.start({
      target,
      seed: SEED,
      corruptions,
      // Fewer corruptions of the first response, or few connections would get past the handshake.
      share: ({ previous }) => (previous === null ? 0.35 : 0.7),
      isResponse: byXid,
    });
    const options: SessionSubjectOptions = {
      servers: corruptor.proxy.address,
      chroot: '/kafka',
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      slots: 16,
    };
    await using subject = new SubjectProcess('sessionSubject.ts', options, [corruptor.log], LIMITS);
    const { outcomes, sound } = await throwAt(corruptor, subject);
    expect(outcomes).toMatchObject({
      right: atLeast(500),
      SESSION_LOST: atLeast(50),
      ZOOKEEPER_UNREACHABLE: atLeast(50),
    });
    expect(sound).toEqual(['created', 'written', '2', true, true, 'removed', SESSION_TIMEOUT_MS]);
    expect(rareKinds(corruptor, corruptions)).toEqual([]);
    expect(corruptor.log.deliveredCount).toBeGreaterThanOrEqual(RESPONSES);
  });

  it('to broker connections do not crash the process, every request settles, and the next connection works', async () => {
    const [target] = cluster.brokers;
    if (target === undefined) throw new Error('no broker');
    const isOld = kafka === '0.8.2.2';
    const magic = isOld ? 0 : 1;
    const partitions = 3;
    await cluster.createTopic('corrupted', { partitions });
    await using producer = new Producer({ brokers: cluster.brokers });
    const messages = range(0, 10).map((n) => ({
      key: n % 2 === 0 ? null : `key-${n}`,
      value: `value-${n}`,
    }));
    for (const partition of range(0, partitions)) {
      await producer.send('corrupted', partition, messages, { magic, gzip: partition > 0 });
      await producer.send('corrupted', partition, messages, { magic, gzip: partition > 1 });
    }
    const corruptions = isOld ? brokerCorruptions : [...brokerCorruptions, ...newerBrokerCorruptions];
    await using corruptor = await Corruptor.start({
      target,
      seed: SEED,
      corruptions,
      share: ({ request }) => (apiOf(request) === API_VERSIONS ? 0.2 : 0.6),
      isResponse: byCorrelationId,
      // 0.8 closes the connection on an ApiVersions request; this response is sent instead.
      instead: (request) => framed(request.subarray(8, 12)),
    });
    const broker = {
      host: corruptor.proxy.host,
      port: corruptor.proxy.port,
      registrationVersion: isOld ? 1 : 4,
    };
    const options: BrokerSubjectOptions = {
      broker,
      topic: 'corrupted',
      partitions,
      maxFrameBytes: MIB,
      slots: 8,
    };
    await using subject = new SubjectProcess('brokerSubject.ts', options, [corruptor.log], LIMITS);
    const { outcomes, sound } = await throwAt(corruptor, subject);
    expect(outcomes).toMatchObject({
      right: atLeast(500),
      BROKER_ERROR: atLeast(500),
      MESSAGE_CORRUPT: atLeast(50),
    });
    expect(sound).toEqual([partitions, 2 * messages.length * partitions, [0, 0, 0]]);
    expect(rareKinds(corruptor, corruptions)).toEqual([]);
    expect(corruptor.log.deliveredCount).toBeGreaterThanOrEqual(RESPONSES);
  });
});
