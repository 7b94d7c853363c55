import { startCluster } from '../../support/cluster/startCluster';
import { TestGroup } from '../../support/group/TestGroup';
import { BrokerTaps } from '../../support/proxy/BrokerTaps';
import { CodecLoad } from './CodecLoad';
import { Fetches } from './Fetches';
import { findingsOf, linesOf } from './findings';
import { play } from './play';
import { codecsOf, versionsIn } from './releases';
import type { CellFindings } from './results';
import { jarVersions, zookeeperVersion } from './versions';

const BROKERS = 2;
/** The number of partitions of each topic. With two members, each member gets two partitions. */
const PARTITIONS = 4;
const CHROOT = '/matrix/cell';
/**
 * With these broker properties, an unavailable broker delays producers only briefly, an out-of-sync replica never
 * becomes leader, and leaders move only when the test stops a broker.
 */
const BROKER = {
  'replica.lag.time.max.ms': '3000',
  'unclean.leader.election.enable': 'false',
  'auto.leader.rebalance.enable': 'false',
};

/**
 * Tests a ZooKeeper group on a real cluster of one Kafka release. Failures are not thrown, but listed in the result's
 * `errors`.
 */
export async function runCell(
  release: string,
  say: (text: string) => void = () => undefined,
): Promise<CellFindings> {
  const { kafka } = versionsIn(release);
  let step = 'starting the cluster';
  const next = (text: string): void => say((step = text));
  const errors: string[] = [];
  const failed = (error: unknown): void => {
    const text = error instanceof Error ? error.message : String(error);
    say(text);
    errors.push(`${step}: ${text.split('\n')[0] ?? ''}`);
  };
  let findings: CellFindings = nothing(release);
  try {
    await using taps = new BrokerTaps(kafka, '');
    const brokerProperties: typeof taps.advertise = async (broker) => ({
      ...BROKER,
      ...(await taps.advertise(broker)),
    });
    await using cluster = await startCluster({
      on: 'real',
      kafka: release,
      brokers: BROKERS,
      chroot: CHROOT,
      brokerProperties,
    });
    findings = {
      ...findings,
      ...(await jarVersions(release)),
      zookeeper: await zookeeperVersion(cluster.zookeeperServers[0]),
    };
    next('starting the producers');
    await using group = await TestGroup.on(cluster, { topics: {} });
    const loads: CodecLoad[] = [];
    const addresses = taps.all.map(({ proxy }) => proxy);
    for (const codec of codecsOf(kafka))
      loads.push(await CodecLoad.create(group, addresses, codec, PARTITIONS));
    const cell = { group, loads, taps, fetches: new Fetches(taps.all) };
    await play(cell, next).then((flaws) => errors.push(...linesOf(flaws)), failed);
    findings = { ...findings, ...findingsOf(cell) };
  } catch (error) {
    failed(error);
  }
  return { ...findings, errors: [...errors, ...findings.errors] };
}

function nothing(release: string): CellFindings {
  return {
    release,
    kafka: '',
    zookeeper: '',
    producer: '',
    codecs: {},
    jvmDelivered: 0,

    rebalances: 0,
    errors: [],
  };
}
