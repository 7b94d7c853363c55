import { isSince, type Generation } from '../../../../lib/testing/kafka/protocol/Generation';
import type { ClusterKind } from '../../../support/cluster/clusterKinds';
import { Draw } from '../../../support/Draw';
import { drawFaults } from './drawFaults';
import { drawMigration } from './drawMigration';
import { GROUP, TOPICS, type GroupPlan, type MemberPlan, type Schedule } from './Schedule';

const RELEASES: Readonly<Record<ClusterKind, readonly Generation[]>> = {
  embedded: ['0.8', '0.9', '0.10.2', '1.1', '3.9', '4'],
  real: ['0.8', '0.10.2', '1.1', '3.9'],
};

type ProtocolPlan = Pick<MemberPlan, 'isCooperative' | 'settings'>;

/** Draws the protocol and the strategies of the member with this name. */
type NextProtocol = (name: string) => ProtocolPlan;

/** Each has a name in common with the cooperative members. While there is none, the group may choose another. */
const EAGER_LISTS = [
  'range,cooperative-sticky',
  'sticky,cooperative-sticky',
  'cooperative-sticky,roundrobin',
];

/** Seeds at a fixed distance that have one kind of group. */
export interface Series {
  readonly first: number;
  readonly step: number;
}

export const ALL_SEEDS: Series = { first: 1, step: 1 };
export const MIGRATIONS: Series = { first: 5, step: 5 };
export const CONSUMER_PROTOCOL: Series = { first: 6, step: 10 };

export function isIn({ first, step }: Series, seed: number): boolean {
  return (seed - first) % step === 0;
}

/** Enough for a migration there and back, with a member that has to time out. */
const ROUND_TRIP_MS = 35_000;

const OLDEST: Readonly<Record<GroupPlan['membership'], Generation>> = {
  zookeeper: '0.8',
  coordinator: '0.9',
  migrating: '0.10.2',
};

/** The same seed gives the same schedule. */
export function scheduleOf(seed: number, cluster: ClusterKind): Schedule {
  const draw = new Draw(seed);
  const group = drawGroup(draw, seed);
  const releases = RELEASES[cluster].filter((one) => isSince(one, OLDEST[group.membership]));
  const kafka = group.hasConsumerProtocol === true ? '4' : draw.one(releases);
  const zookeepers = group.membership === 'coordinator' ? 1 : draw.one([1, 3]);
  const names = TOPICS.slice(0, draw.between(2, 4));
  const topics = Object.fromEntries(names.map((name) => [name, draw.between(1, 5)]));
  const settings = settingsOf(group, kafka);
  const nextProtocol =
    group.hasConsumerProtocol === true ? bothProtocolsOf(draw, group) : protocolsOf(draw, group);
  let count = 0;
  const nextMember = (): MemberPlan => {
    const name = `m${(count += 1)}`;
    const protocol = nextProtocol(name);
    return {
      ...drawMember(draw, name, names, { ...settings, ...protocol.settings }),
      isCooperative: protocol.isCooperative,
      expectsTimestamps: kafka !== '0.8' && kafka !== '0.9',
    };
  };
  const members = Array.from({ length: draw.between(3, 8) }, nextMember);
  const faults = drawFaults(draw, { group, zookeepers, topics, members }, nextMember, cluster);
  const lastMs = (faults.at(-1)?.startMs ?? 0) + draw.one([100, 2000, group.sessionMs]);
  const healMs = group.membership === 'migrating' ? Math.max(lastMs, ROUND_TRIP_MS) : lastMs;
  const schedule = {
    seed,
    kafka,
    zookeepers,
    group,
    topics,
    hasStaleOffsets: false,
    members,
    faults,
    healMs,
  };
  if (group.membership !== 'migrating') return schedule;
  return {
    ...schedule,
    hasStaleOffsets: group.store !== 'dual' && draw.chance(0.7),
    faults: [...faults, ...drawMigration(draw, schedule)],
  };
}

/** Unless they migrate, odd seeds have a ZooKeeper group, and even ones a coordinator group. */
function drawGroup(draw: Draw, seed: number): GroupPlan {
  const drainMs = draw.one([500, 2000]);
  // The session timeouts are the defaults of the client.
  if (isIn(MIGRATIONS, seed)) {
    // In turn, so that a few seeds have all of them.
    const store = (['dual', 'kafka', 'zookeeper'] as const)[(seed / MIGRATIONS.step) % 3] ?? 'dual';
    return { membership: 'migrating', store, sessionMs: 10_000, drainMs };
  }
  if (seed % 2 === 0) {
    const hasConsumerProtocol = isIn(CONSUMER_PROTOCOL, seed);
    return { membership: 'coordinator', store: 'kafka', sessionMs: 10_000, drainMs, hasConsumerProtocol };
  }
  const store = draw.one(['zookeeper', 'zookeeper', 'kafka', 'dual']);
  return { membership: 'zookeeper', store, sessionMs: 6000, drainMs };
}

function settingsOf(group: GroupPlan, kafka: Generation): MemberPlan['settings'] {
  const hasTopicWatches = group.membership === 'zookeeper' && kafka !== '4';
  return {
    'group.id': GROUP,
    'group.membership': group.membership,
    'auto.offset.reset': 'smallest',
    'rebalance.drain.timeout.ms': group.drainMs,
    // By default, new partitions are found after 30 s, which is more than two session timeouts.
    ...(!hasTopicWatches && { 'metadata.max.age.ms': 5000 }),
    ...(group.membership !== 'coordinator' && {
      'offsets.storage': group.store === 'zookeeper' ? 'zookeeper' : 'kafka',
      'dual.commit.enabled': group.store === 'dual',
    }),
  };
}

function protocolsOf(draw: Draw, { membership }: GroupPlan): NextProtocol {
  const protocols = draw.one(['eager', 'mixed', 'mixed', 'cooperative']);
  const common = draw.one(
    membership === 'coordinator' ? ['range', 'roundrobin', 'sticky'] : ['range', 'roundrobin'],
  );
  return () => {
    const isCooperative = protocols === 'cooperative' || (protocols === 'mixed' && draw.chance(0.5));
    const settings = { 'partition.assignment.strategy': common };
    if (membership !== 'coordinator') {
      return {
        isCooperative,
        settings: { ...settings, 'rebalance.protocol': isCooperative ? 'cooperative' : 'eager' },
      };
    }
    if (protocols === 'eager') return { isCooperative, settings };
    const list = isCooperative ? 'cooperative-sticky' : draw.one(EAGER_LISTS);
    return { isCooperative, settings: { 'partition.assignment.strategy': list } };
  };
}

/** With few members of Kafka 4's protocol, the brokers convert the group back and forth. */
function bothProtocolsOf(draw: Draw, group: GroupPlan): NextProtocol {
  const share = draw.one([1, 1, 0.6, 0.25]);
  const staticShare = draw.one([0, 0.3, 1]);
  const assignor = draw.one(['uniform', 'range']);
  const nextClassic = protocolsOf(draw, group);
  return (name) => {
    const classic = nextClassic(name);
    if (name !== 'm1' && !draw.chance(share)) return classic;
    const settings = {
      'group.protocol': 'consumer',
      'group.remote.assignor': assignor,
      ...(draw.chance(staticShare) && { 'group.instance.id': `static-${name}` }),
    };
    return { isCooperative: true, settings };
  };
}

function drawMember(
  draw: Draw,
  name: string,
  existing: readonly string[],
  settings: MemberPlan['settings'],
): Omit<MemberPlan, 'isCooperative' | 'expectsTimestamps'> {
  const favourite = draw.one(existing);
  const loop = draw.one(['for await', 'for await', 'batches', 'forEach', 'forEach', 'forEachBatch'] as const);
  const seed = draw.number(2 ** 31);
  return {
    name,
    seed,
    subscription: draw.one(['names', 'names', 'whitelist', 'blacklist']),
    topics: TOPICS.filter((topic) => topic === favourite || draw.chance(0.6)),
    threads: draw.between(1, 3),
    loop,
    concurrency: draw.between(2, 6),
    order: loop.startsWith('forEach') ? draw.one(['partition', 'key', 'none']) : 'partition',
    workMs: draw.one([0, 30, 400, 1000]),
    commits: draw.chance(0.3),
    latency: { frameMs: draw.one([0, 0, 0, 5, 50]), writeMs: draw.one([0, 0, 400]) },
    settings: {
      ...settings,
      'consumer.id': name,
      'client.id': name,
      ...(seed % 4 === 0 && { 'queued.max.bytes': 4000 }),
      'auto.commit.interval.ms': draw.one([500, 2000, 5000, 60_000]),
      'fetch.wait.max.ms': draw.one([500, 2000, 2000]),
      'fetch.message.max.bytes': draw.one([500, 1_048_576]),
    },
  };
}
