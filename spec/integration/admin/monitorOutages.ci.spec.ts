import type { ConnectorConfig } from '../../../lib';
import { GroupAdmin, type OffsetsStorage } from '../../../lib/admin';
import { withCluster } from '../../../lib/admin/cluster/ClusterAccess';
import { LagHistory } from '../../../lib/admin/LagHistory';
import { setUpAdmin } from '../../../lib/admin/setUpAdmin';
import { surveyGroups } from '../../../lib/admin/survey';
import { MonitorState } from '../../../lib/cli/monitor/MonitorState';
import { metricsOf } from '../../../lib/cli/monitor/metrics';
import type { GroupRow } from '../../../lib/cli/monitor/views';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { LocalMember } from '../../support/members/LocalMember';
import { LONG_TIMEOUT } from '../../support/zkconsumer';

/* Each kind of group in each outage: what the page shows, and that it agrees with the metrics of the same poll. */

interface Plan {
  /** The settings of the group's member, which never reads. Null for a stopped group. */
  readonly member: Partial<ConnectorConfig> | null;
  readonly offsets: Partial<Record<OffsetsStorage, 'earliest' | 'latest'>>;
  readonly moves?: readonly ('switchToCoordinator' | 'switchToZookeeper')[];
}

const IN_KAFKA = { 'group.membership': 'zookeeper', 'offsets.storage': 'kafka' } as const;
const COORDINATOR = { 'group.membership': 'coordinator' } as const;
const MIGRATING = { 'group.membership': 'migrating' } as const;

const GROUPS = {
  zookeeper: { member: { 'group.membership': 'zookeeper' }, offsets: { zookeeper: 'latest' } },
  stopped: { member: null, offsets: { zookeeper: 'latest' } },
  'offsets-in-kafka': { member: { ...IN_KAFKA, 'dual.commit.enabled': false }, offsets: { kafka: 'latest' } },
  'dual-commit': { member: IN_KAFKA, offsets: { zookeeper: 'latest', kafka: 'latest' } },
  coordinator: { member: COORDINATOR, offsets: { kafka: 'latest' } },
  'leftover-znodes': { member: COORDINATOR, offsets: { zookeeper: 'earliest', kafka: 'latest' } },
  switched: { member: MIGRATING, offsets: { zookeeper: 'latest' }, moves: ['switchToCoordinator'] },
  returned: {
    member: MIGRATING,
    offsets: { zookeeper: 'latest' },
    moves: ['switchToCoordinator', 'switchToZookeeper'],
  },
} satisfies Record<string, Plan>;
type Group = keyof typeof GROUPS;
const NAMES = Object.keys(GROUPS) as Group[];

/** Longer than the monitor waits before it calls a group stalled. */
const STALL_MS = 200_000;
const SOME_TIME = expect.any(Number) as number;

let cluster: EmbeddedCluster;
let members: LocalMember[];

const addresses = () => ({
  'zookeeper.connect': cluster.zookeeperConnect,
  'bootstrap.servers': cluster.bootstrapServers,
});

function produce(partition: number, length: number): void {
  cluster.produce(
    't',
    Array.from({ length }, () => ({ value: 'a', partition })),
  );
}

async function startGroup(group: string, { member, offsets, moves = [] }: Plan): Promise<void> {
  for (const [store, to] of Object.entries(offsets)) {
    // With both addresses, a reset of the offsets in Kafka would change those in ZooKeeper, too.
    const address = store === 'kafka' ? { 'bootstrap.servers': cluster.bootstrapServers } : addresses();
    const admin = new GroupAdmin({ ...address, 'offsets.storage': store as OffsetsStorage }, LONG_TIMEOUT);
    await admin.resetOffsets(group, { topics: ['t'], to, execute: true });
  }
  if (member === null) return;
  const properties = {
    'bootstrap.servers': cluster.bootstrapServers,
    'auto.commit.enable': false,
    ...member,
  };
  const { zookeeperConnect } = cluster;
  members.push(
    await LocalMember.start({ zookeeperConnect, group, topics: { t: 1 }, consume: false, properties }),
  );
  for (const move of moves)
    await new GroupAdmin(addresses(), LONG_TIMEOUT)[move](group, { waitMs: LONG_TIMEOUT.timeoutMs });
}

/** The monitor without its timer and its HTTP server, so that a stall takes no real time. */
class PolledMonitor {
  readonly #history = new LagHistory();
  readonly #state = new MonitorState({ cluster: '', intervalMs: 5_000 });
  #metrics = '';

  async poll(atMs: number, timeoutMs: number = LONG_TIMEOUT.timeoutMs): Promise<void> {
    const setup = setUpAdmin(addresses(), { timeoutMs, logger: null });
    const read = await withCluster(setup, (access) => surveyGroups(access, {}, this.#history));
    const survey = this.#history.ofAll(read, atMs);
    this.#state.update(survey);
    this.#metrics = metricsOf(survey);
  }

  page(group: Group): GroupRow | undefined {
    return this.#state.groupsView()?.groups.find((row) => row.group === group);
  }

  /** Like the page, this gives null for what has no series. */
  metrics(group: Group): { lag: number | null; members: number | null; verdict: string | null } {
    const find = (name: string, rest: string): string | null =>
      new RegExp(`^${name}\\{consumergroup="${group}"${rest}$`, 'm').exec(this.#metrics)?.[1] ?? null;
    const valueOf = (name: string): number | null => {
      const text = find(name, '.*\\} (\\d+)');
      return text === null ? null : Number(text);
    };
    return {
      lag: valueOf('kafka_consumergroup_lag_sum'),
      members: valueOf('kafka_consumergroup_members'),
      verdict: find('zkconsumer_group_verdict', ',verdict="(.*)"\\} 1'),
    };
  }
}

// Broker 1 leads t/0, broker 2 leads t/1, and broker 3 is the coordinator.
beforeEach(async () => {
  members = [];
  cluster = await startCluster({ kafka: '3.9', brokers: 3 });
  cluster.createTopic('__consumer_offsets', { assignment: [[3]] });
  cluster.createTopic('t', { assignment: [[1], [2]] });
  for (const partition of [0, 1]) produce(partition, 10);
  await Promise.all(NAMES.map((group) => startGroup(group, GROUPS[group])));
});
afterEach(async () => {
  await Promise.all(members.map((member) => member.stop()));
  await cluster.stop();
});

it.each<{ outage: string; stop: () => Promise<void>; start: () => Promise<void>; lag: number; old: Group[] }>(
  [
    {
      outage: 'ZooKeeper',
      stop: () => cluster.stopZookeeper(),
      start: () => cluster.startZookeeper(),
      lag: 506,
      old: ['zookeeper', 'stopped', 'returned'],
    },
    {
      outage: 'a leader',
      stop: () => cluster.stopBroker(2),
      start: () => cluster.startBroker(2),
      lag: 503,
      old: [],
    },
    {
      outage: 'the coordinator',
      stop: () => cluster.stopBroker(3),
      start: () => cluster.startBroker(3),
      lag: 506,
      old: ['offsets-in-kafka', 'coordinator', 'leftover-znodes', 'switched'],
    },
  ],
)('without $outage, the page has the figures of the metrics, and keeps its alarms', async (scene) => {
  const { stop, start, lag, old } = scene;
  // The groups look healthy to one monitor. The other has seen their messages wait for a long time.
  const [healthy, stalled] = [new PolledMonitor(), new PolledMonitor()];
  await healthy.poll(STALL_MS);
  for (const partition of [0, 1]) produce(partition, 3);
  await stalled.poll(0);
  await stalled.poll(STALL_MS);

  await stop();
  produce(0, 500);
  for (const afterMs of [5_000, 10_000])
    await Promise.all([healthy, stalled].map((monitor) => monitor.poll(STALL_MS + afterMs, 3_000)));
  await start();

  for (const [monitor, before] of [
    [healthy, { lag: 0, verdict: 'keeping-up' }],
    [stalled, { lag: 6, verdict: 'stalled' }],
  ] as const) {
    const seen = NAMES.map((group) => [
      group,
      { page: monitor.page(group), metrics: monitor.metrics(group) },
    ]);
    const expected = NAMES.map((group) => {
      const verdict = group === 'stopped' ? 'stopped' : before.verdict;
      const metrics = monitor.metrics(group);
      // Only a healthy group may lose its verdict, or one that cannot be listed, and so has no series at all.
      const kept = verdict === 'keeping-up' || metrics.verdict === null ? {} : { verdict };
      const page = old.includes(group)
        ? { lag: before.lag, verdict, staleSinceMs: SOME_TIME }
        : { ...metrics, staleSinceMs: null };
      return [group, { page, metrics: { lag: old.includes(group) ? null : lag, ...kept } }];
    });
    expect(Object.fromEntries(seen)).toMatchObject(Object.fromEntries(expected) as object);
    expect(NAMES.filter((group) => group !== 'stopped' && monitor.metrics(group).members === 0)).toEqual([]);
  }
});

it('watchGroup and watchGroups do not take a returned group for a stopped one without ZooKeeper', async () => {
  const admin = new GroupAdmin(addresses(), { timeoutMs: 6_000, logger: null });
  const watches = [
    admin.watchGroup('returned', { intervalMs: 1 }),
    admin.watchGroups({ group: 'returned', intervalMs: 1 }),
  ];
  const poll = (): Promise<unknown> => Promise.all(watches.map((watch) => watch.next()));
  const showing = (group: object): object => [{ value: group }, { value: { groups: [group] } }];
  expect(await poll()).toMatchObject(showing({ members: 1, lag: 0 }));
  await cluster.stopZookeeper();
  const inOutage = await poll();
  await cluster.startZookeeper();
  expect(inOutage).toMatchObject(showing({ members: null, lag: null, verdict: 'unknown' }));
});
