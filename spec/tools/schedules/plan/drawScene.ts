import { isSince, type Generation } from '../../../../lib/testing/kafka/protocol/Generation';
import type { Draw } from '../../../support/Draw';
import {
  DEFAULT_COORDINATOR_GROUP,
  DEFAULT_GROUP,
  GROUP,
  REFRESH_MS,
  SCENE_TOPICS,
  type GroupPlan,
  type Habits,
  type MemberPlan,
  type Scene,
  type Settings,
} from './Schedule';

const GROUPS = {
  zookeeper: {},
  'offsets in Kafka': { store: 'kafka' },
  dual: { store: 'dual' },
  classic: DEFAULT_COORDINATOR_GROUP,
  consumer: { ...DEFAULT_COORDINATOR_GROUP, hasConsumerProtocol: true },
  alone: { membership: 'none', store: 'kafka' },
} satisfies Record<string, Partial<GroupPlan>>;

type GroupName = keyof typeof GROUPS;

const IN_KAFKA: readonly GroupName[] = ['offsets in Kafka', 'classic', 'consumer'];
const WITH_MEMBERS: readonly GroupName[] = ['zookeeper', 'zookeeper', 'dual', ...IN_KAFKA];
const SINCE_0_10: readonly Generation[] = ['0.10.2', '1.1', '3.9', '4'];
const SINCE_2_8: readonly Generation[] = ['3.9', '4'];

/**
 * Lists the kinds of group and the Kafka releases with which each scene (a short scripted scenario) can be played.
 * These are the combinations for which the docs promise an outcome. An entry that is listed twice is picked more often.
 */
const CASTS: Readonly<Record<Scene['kind'], readonly [readonly GroupName[], readonly Generation[]]>> = {
  'topic returns': [[...WITH_MEMBERS, 'alone'], SINCE_2_8],
  replay: [WITH_MEMBERS, ['1.1', ...SINCE_2_8]],
  'offsets deleted in a stop': [
    ['offsets in Kafka', 'offsets in Kafka', ...WITH_MEMBERS],
    [...SINCE_2_8, '4'],
  ],
  'offsets deleted in a run': [WITH_MEMBERS, SINCE_2_8],
  'offsets reset': [WITH_MEMBERS, SINCE_0_10],
  retention: [[...WITH_MEMBERS, 'alone'], SINCE_0_10],
  'other client': [IN_KAFKA, ['1.1', ...SINCE_2_8]],
  // Only KRaft brokers keep working when ZooKeeper loses its data.
  'empty ZooKeeper': [['zookeeper'], ['4']],
  'cluster replaced': [[...WITH_MEMBERS, 'alone'], SINCE_0_10],
  'job after a crash': [['zookeeper', 'zookeeper', 'consumer', 'classic'], SINCE_0_10],
  'long delay': [[...WITH_MEMBERS, 'alone'], SINCE_0_10],
  'loop rejects': [[...WITH_MEMBERS, 'alone'], SINCE_0_10],
};

/** The scenes that test the options of loops. Of every `LOOP_CYCLE` consecutive seeds, the last three get them. */
const LOOP_KINDS: readonly Scene['kind'][] = ['job after a crash', 'loop rejects', 'long delay'];
const LOOP_CYCLE = 13;

/**
 * The scenes that are not in `LOOP_KINDS`. All other seeds cycle through this list. A run may play only every nth seed
 * (see `Series` in scheduleOf.ts). Keep the length of this list coprime with every such n, so that the run still covers
 * every scene.
 */
const KINDS = (Object.keys(CASTS) as Scene['kind'][]).filter((kind) => !LOOP_KINDS.includes(kind));

/**
 * The scenes after which the brokers swap addresses. These scenes were chosen because they leave the group in a normal
 * state, and together cover every kind of group and every Kafka release that scenes use.
 */
const BEFORE_SWAP: readonly Scene['kind'][] = ['offsets reset', 'retention'];
const BEFORE_DEPOSAL: readonly Scene['kind'][] = [...BEFORE_SWAP, 'offsets deleted in a stop'];

const NO_HABITS: Habits = {
  calls: [],
  seeksByTime: false,
  listener: null,
  marks: false,
  fillMs: 0,
  decodeMs: 0,
  endsLoops: false,
};

const PULL_LOOPS = ['for await', 'batches'] as const;
const WORK_LOOPS = ['forEach', 'forEachBatch'] as const;
const SLOW_SESSION_MS = 60_000;

/**
 * Returns long intervals and timeouts for a scene with a long idle period. With the default settings, an idle hour
 * would take more CPU time than the rest of the seed.
 */
function slowTimings({ membership, hasConsumerProtocol = false }: GroupPlan): Settings {
  return {
    'fetch.wait.max.ms': 25_000,
    'metadata.max.age.ms': 60_000,
    'refresh.leader.backoff.ms': 30_000,
    ...(membership === 'zookeeper' && { 'zookeeper.session.timeout.ms': SLOW_SESSION_MS }),
    ...(membership === 'coordinator' &&
      !hasConsumerProtocol && { 'session.timeout.ms': SLOW_SESSION_MS, 'heartbeat.interval.ms': 15_000 }),
  };
}

export function drawScene(draw: Draw, seed: number): Scene {
  const kind = LOOP_KINDS.at((seed % LOOP_CYCLE) - LOOP_CYCLE) ?? KINDS[seed % KINDS.length] ?? 'replay';
  const [groups, releases] = CASTS[kind];
  // In odd seeds, the "replay" scene uses default settings and `forEachBatch`. This combination is aimed at bugs that
  // block the event loop by spinning.
  const isAimed = kind === 'replay' && seed % 2 === 1;
  const name = isAimed ? 'zookeeper' : draw.one(groups);
  const kafka = name === 'consumer' ? '4' : draw.one(releases);
  const isQuiet = kind === 'topic returns' || (kind === 'other client' && draw.chance(0.3));
  const isManual = kind === 'other client' || (kind !== 'replay' && draw.chance(0.25));
  const group: GroupPlan = {
    ...DEFAULT_GROUP,
    ...GROUPS[name],
    ...(isQuiet && { sessionMs: SLOW_SESSION_MS }),
    hasDefaults: false,
    reset: draw.chance(0.2) ? 'smallest' : 'largest',
    commits: isManual ? 'manual' : 'automatic',
  };
  const settings = {
    ...settingsOf(group),
    ...(isQuiet && slowTimings(group)),
    // `addMessageStreams` must find the start of its topic, without waiting for the other topic's long idle fetch.
    ...(kind === 'offsets deleted in a run' && { 'fetch.wait.max.ms': 20_000 }),
    ...(kind === 'other client' && { 'auto.commit.interval.ms': REFRESH_MS }),
    ...(!isAimed &&
      name !== 'consumer' &&
      name !== 'alone' &&
      draw.chance(0.3) &&
      cooperativeSettings(group)),
  };
  const member: MemberPlan = {
    name: '',
    seed: draw.number(2 ** 31),
    isCooperative: false,
    subscription: kind === 'topic returns' && draw.chance(0.8) ? 'whitelist' : 'names',
    topics: SCENE_TOPICS,
    threads: draw.between(1, 2),
    // The scene "topic returns" does not use `forEach` or `forEachBatch`. It is idle for hours of simulated time, which
    // would cost too much CPU time, because even an idle `forEach` checks for slow work four times a second.
    loop: draw.one(
      isAimed ? ['forEachBatch'] : [...PULL_LOOPS, ...(kind === 'topic returns' ? [] : WORK_LOOPS)],
    ),
    concurrency: draw.between(1, 3),
    order: 'partition',
    workMs: draw.one([0, 30]),
    commits: false,
    habits: NO_HABITS,
    rewrittenTopics: [],
    latency: { frameMs: draw.one([0, 5]), writeMs: draw.one([0, 100]) },
    expectsTimestamps: isSince(kafka, '0.10.2'),
    settings,
  };
  // Use only one member if a partition may have no committed offset. A second member that took over such a partition
  // would not know how far the first member had read.
  const mayBeTwo =
    !isManual && name !== 'alone' && kind !== 'empty ZooKeeper' && kind !== 'replay' && !isQuiet;
  const size = mayBeTwo ? draw.between(1, 2) : 1;
  const swapsAddresses = BEFORE_SWAP.includes(kind);
  const deposesCoordinator = BEFORE_DEPOSAL.includes(kind) && group.store !== 'zookeeper';
  const scene = {
    kind,
    seed: draw.number(2 ** 31),
    kafka,
    group,
    member,
    size,
    isQuiet,
    swapsAddresses,
    deposesCoordinator,
    opensTransaction: kind === 'job after a crash' && isSince(kafka, '1.1'),
  };
  if (kind === 'job after a crash') return asJob(scene);
  return LOOP_KINDS.includes(kind) ? withWorkLoop(draw, scene) : scene;
}

/** Gives the scene one member with a stream for each partition, so that a second member may be assigned nothing. */
function asJob(scene: Scene): Scene {
  return {
    ...scene,
    size: 1,
    member: { ...scene.member, threads: 2, habits: { ...NO_HABITS, startsAsJob: true } },
  };
}

/**
 * Gives the scene one member, with one `forEach` or `forEachBatch` loop for all partitions of a topic. Only the message
 * that the scene chooses is delayed or fails.
 */
function withWorkLoop(draw: Draw, scene: Scene): Scene {
  const loop = draw.one([...WORK_LOOPS, 'forEachBatch']);
  const habits: Habits = {
    ...NO_HABITS,
    fillMs: loop === 'forEachBatch' ? draw.one([0, 100, 600]) : 0,
    ...(scene.kind === 'long delay'
      ? { delayShare: 0 }
      : { failShare: 0, retries: draw.between(0, 2), ...(draw.chance(0.5) && { onFailure: 'throws' }) }),
  };
  return { ...scene, size: 1, member: { ...scene.member, loop, threads: 1, habits } };
}

/** Returns the connector settings for a scene's group. Most settings keep their defaults. */
function settingsOf({ membership, store, reset, commits, hasConsumerProtocol = false }: GroupPlan): Settings {
  return {
    'group.id': GROUP,
    ...(membership !== 'zookeeper' && { 'group.membership': membership }),
    ...(membership === 'zookeeper' &&
      store !== 'zookeeper' && { 'offsets.storage': 'kafka', 'dual.commit.enabled': store === 'dual' }),
    ...(hasConsumerProtocol && { 'group.protocol': 'consumer' }),
    ...(reset !== DEFAULT_GROUP.reset && { 'auto.offset.reset': reset }),
    ...(commits === 'manual' && { 'auto.commit.enable': false }),
  };
}

function cooperativeSettings({ membership }: GroupPlan): Settings {
  return membership === 'zookeeper'
    ? { 'rebalance.protocol': 'cooperative' }
    : { 'partition.assignment.strategy': 'cooperative-sticky' };
}
