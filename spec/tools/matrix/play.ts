import { lostSessions } from '../../support/checker/excuses';
import { joinScala } from '../../support/clients/joinScala';
import type { RealCluster } from '../../support/cluster/RealCluster';
import type { Flaws, TestGroup } from '../../support/group/TestGroup';
import { sessionOf } from '../../support/members/LocalMember';
import type { NodeMember } from '../../support/members/NodeMember';
import type { BrokerTaps } from '../../support/proxy/BrokerTaps';
import type { CodecLoad } from './CodecLoad';
import type { Fetches } from './Fetches';
import type { Codec } from './releases';

/** The only codec that the Scala connector of Kafka 0.8.2.2 does not support. */
const UNKNOWN_TO_JVM: Codec = 'zstd';
/**
 * The members' settings. Offsets are committed only once a second, so that killing a member causes some messages to be
 * delivered again.
 */
const PROPERTIES = { 'rebalance.backoff.ms': 300, 'auto.commit.interval.ms': 1000 };

export interface Cell {
  readonly group: TestGroup<RealCluster>;
  readonly loads: readonly CodecLoad[];
  readonly taps: BrokerTaps;
  readonly fetches: Fetches;
}

/**
 * Takes a consumer group through joins, a broker restart, an expired session and a crash, while messages are produced.
 * Calls `next` with the name of each step.
 */
export async function play(cell: Cell, next: (step: string) => void): Promise<Flaws> {
  const { group, loads, taps } = cell;
  const { cluster } = group;
  const joinNode = (): Promise<NodeMember> =>
    group.joinProcess({ topics: topicsOf(loads), properties: PROPERTIES });

  next('one member reads everything');
  for (const load of loads) await load.fill();
  const first = await joinNode();
  await group.until('everything in the logs', () => first.messages.length >= group.produced.length);
  for (const load of loads) load.start();
  await group.settle();

  next('a second member joins');
  const second = await joinNode();
  await group.settle();

  next('a broker stops');
  await untilState(cell, 'both brokers in sync', ({ isr }) => isr.length === cluster.brokers.length);
  await cluster.stopBroker(1);
  // A stopped broker of Kafka 0.8.1 leaves its connections open if its JVM keeps running, so cut them.
  taps.of(1).proxy.cut();
  await untilState(cell, 'the other broker as leader', ({ leader }) => leader === 2);
  await group.settle();

  next('the broker is available again');
  await cluster.startBroker(1);
  await group.settle();

  next('a session expires');
  const session = sessionOf(first);
  await cluster.expireSession(session);
  await group.until('a new session', () => sessionOf(first) !== session);
  group.excuse(lostSessions(first));
  await group.settle();

  next('a JVM member joins');
  const jvm = await joinScala(group, {
    topics: topicsOf(loads.filter(({ codec }) => codec !== UNKNOWN_TO_JVM)),
  });
  await group.settle();

  next('the JVM member leaves');
  await group.leave(jvm);
  await group.settle();

  next('a member is killed');
  await group.kill(second);
  await group.settle();

  next('the load ends, and the last member leaves');
  for (const load of loads) await load.stop();
  const flaws = await group.end(await group.ends());
  await group.untilStored();
  return flaws;
}

function topicsOf(loads: readonly CodecLoad[]): Record<string, number> {
  return Object.fromEntries(loads.map(({ topic }) => [topic, 1]));
}

/** Waits until the condition holds for the state node of each partition, which the controller writes to ZooKeeper. */
async function untilState(
  { loads, group }: Cell,
  description: string,
  condition: (state: { readonly leader: number; readonly isr: readonly number[] }) => boolean,
): Promise<void> {
  await using zookeeper = await group.cluster.zookeeper();
  for (const { topic, partitions } of loads) {
    for (const partition of partitions) {
      await group.until(`${description} for ${topic}/${partition}`, async () => {
        const node = await zookeeper.get(`/brokers/topics/${topic}/partitions/${partition}/state`);
        return condition(JSON.parse(node?.data?.toString() ?? '') as Parameters<typeof condition>[0]);
      });
    }
  }
}
