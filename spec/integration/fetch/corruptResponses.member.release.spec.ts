import { startCluster } from '../../support/cluster/startCluster';
import { SHORT_SESSIONS } from '../../support/cluster/TestCluster';
import { brokerCorruptions } from '../../support/corruption/brokerCorruptions';
import { clientIdOf } from '../../support/corruption/fetchedParts';
import type { MemberSubjectOptions } from '../../support/corruption/memberSubject';
import { SubjectProcess } from '../../support/corruption/SubjectProcess';
import { zookeeperCorruptions } from '../../support/corruption/zookeeperCorruptions';
import { range } from '../../support/members/readOn';
import { SteadyLoad } from '../../support/produce/SteadyLoad';
import { advertising } from '../../support/proxy/BrokerTaps';
import { byCorrelationId, byXid, Corruptor } from '../../support/proxy/Corruptor';
import { waitFor } from '../../support/waitFor';

const SEED = 20_151_130;
/** The minimum that must arrive. */
const RESPONSES = { zookeeper: 250, broker: 150 };
/**
 * A member that has lost its session rarely gets through a whole rebalance while ZooKeeper's responses are corrupted, and
 * sends nothing to the broker until then. So these corruptions pause while they are this far ahead of the broker's.
 */
const MAX_LEAD = 0.25;
const MIB = 1024 * 1024;
/**
 * Members accept frames of up to 128 MiB, so they may allocate that much (memory that is not touched before data
 * arrives).
 */
const LIMITS = { largestBytes: 128 * MIB, growthBytes: 96 * MIB };
const LIMIT_MS = 240_000;
const STOP_LIMIT_MS = 90_000;
const GROUPS = 4;
const PARTITIONS = range(0, 4);
const TOPIC = 'corrupted';
const CLIENT = 'member';

/** Short timeouts, since every fourth corruption is silence or has the same effect. */
const PROPERTIES = {
  'client.id': CLIENT,
  'zookeeper.session.timeout.ms': 1500,
  'zookeeper.connection.timeout.ms': 3000,
  'rebalance.backoff.ms': 100,
  'refresh.leader.backoff.ms': 50,
  'socket.timeout.ms': 600,
  'fetch.wait.max.ms': 50,
  'fetch.message.max.bytes': 65_536,
  'fetch.max.bytes': MIB,
  'auto.commit.interval.ms': 100,
} as const;

describe.each(['0.8.2.2', '3.9.1'])('connectors on Kafka %s', (kafka) => {
  it('survive corrupted responses from ZooKeeper and the broker at the same time, then read everything and shut down in time', async () => {
    const brokers: Corruptor[] = [];
    await using cluster = await startCluster({
      on: 'both',
      kafka,
      zookeeperProperties: SHORT_SESSIONS,
      brokerProperties: async (broker): Promise<Record<string, string>> => {
        const corruptor = await Corruptor.start({
          target: broker,
          seed: SEED,
          corruptions: brokerCorruptions.filter(({ isPlausible }) => isPlausible !== true),
          share: ({ request }) => (clientIdOf(request) === CLIENT ? 0.4 : 0),
          isResponse: byCorrelationId,
        });
        brokers.push(corruptor);
        return advertising(kafka, corruptor.proxy);
      },
    });
    // If a first start of the cluster failed because a port was taken, it has added a proxy too.
    const ofBroker = brokers.at(-1);
    const [target] = cluster.zookeeperServers;
    if (ofBroker === undefined || target === undefined) throw new Error('no server');
    await using ofZookeeper: Corruptor = await Corruptor.start({
      target,
      seed: SEED,
      corruptions: zookeeperCorruptions().filter(({ isPlausible }) => isPlausible !== true),
      share: () => {
        const brokerPart = ofBroker.log.deliveredCount / RESPONSES.broker;
        return ofZookeeper.log.deliveredCount / RESPONSES.zookeeper < brokerPart + MAX_LEAD ? 0.15 : 0;
      },
      isResponse: byXid,
    });
    const corruptors = [ofZookeeper, ofBroker];
    const corrupt = (isCorrupting: boolean): void =>
      corruptors.forEach((corruptor) => (corruptor.isCorrupting = isCorrupting));
    try {
      await cluster.createTopic(TOPIC, { partitions: PARTITIONS.length });
      await using load = new SteadyLoad(cluster, TOPIC, PARTITIONS.length, { pauseMs: 30, paddingBytes: 50 });
      const options: MemberSubjectOptions = {
        zookeeperConnect: `${ofZookeeper.proxy.address}/kafka`,
        topic: TOPIC,
        groups: GROUPS,
        properties: PROPERTIES,
      };
      const logs = corruptors.map(({ log }) => log);
      await using subject = new SubjectProcess('memberSubject.ts', options, logs, LIMITS);
      const untilEachHas = async (count: number): Promise<void> => {
        let counts: number[] = [];
        const hasAll = async (): Promise<boolean> => {
          counts = (await subject.command('counts', LIMIT_MS)) as number[];
          return counts.every((n) => n >= count);
        };
        await waitFor(hasAll, {
          timeoutMs: LIMIT_MS,
          intervalMs: 200,
          description: `${count} messages for each member`,
          details: () => `${load.produced.length} were produced, and the members have ${counts.join(', ')}.`,
        });
      };
      await subject.command('start', LIMIT_MS);
      await untilEachHas(51);
      subject.startCounting();
      await subject.command('heal', STOP_LIMIT_MS);
      corrupt(true);
      await subject.untilCount(
        () =>
          Math.min(ofZookeeper.log.deliveredCount, RESPONSES.zookeeper) +
          Math.min(ofBroker.log.deliveredCount, RESPONSES.broker),
        RESPONSES.zookeeper + RESPONSES.broker,
        'corrupted responses from ZooKeeper and the broker',
      );
      corrupt(false);
      const produced = await load.stop();
      await untilEachHas(produced.length);
      const delivered = (await subject.command('messages', LIMIT_MS)) as (readonly [string, string])[][];
      for (const messages of delivered) {
        const values = new Map(messages);
        const missing = produced.filter(
          ({ partition, offset, value }) => values.get(`${partition}@${offset}`) !== value,
        );
        expect(missing).toEqual([]);
      }
      await subject.command('stop', STOP_LIMIT_MS);
      await subject.end();
    } finally {
      await Promise.all(brokers.map((corruptor) => corruptor[Symbol.asyncDispose]()));
    }
  });
});
