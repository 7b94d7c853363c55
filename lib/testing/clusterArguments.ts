import { shownValue } from '../common/shownValue';
import type { EmbeddedBrokerProperties } from './EmbeddedClusterOptions';
import { BrokerProperties } from './kafka/cluster/BrokerProperties';
import { type Generation, GENERATIONS } from './kafka/protocol/Generation';
import { checkTopicName, checkTopicOptions } from './topicArguments';
import { ArgumentProblems } from './util/ArgumentProblems';
import type { EmbeddedSession } from './zookeeper/ZookeeperEnsemble';

/** ZooKeeper's time settings after validation, in milliseconds. */
interface ZookeeperTimes {
  readonly tickTimeMs: number;
  readonly minSessionTimeoutMs: number;
  readonly maxSessionTimeoutMs: number;
}

const OPTIONS = [
  'kafka',
  'brokers',
  'zookeepers',
  'chroot',
  'topics',
  'brokerProperties',
  'zookeeperProperties',
  'seed',
] as const;
const EXPECTED = "an object such as { kafka: '3.9', brokers: 3, topics: { orders: 4 } }";
const TIMES = ['tickTime', 'minSessionTimeout', 'maxSessionTimeout'] as const;
const EXPECTED_PROPERTIES = "an object such as { 'num.partitions': '4' }";
const MAX_SERVERS = 100;
const MAX_SEED = 0xffff_ffff;
const MAX_MS = 0x7fff_ffff;

/**
 * Validates the options of `EmbeddedCluster.start`.
 * @throws TypeError that lists every invalid option
 */
export function validateOptions(given: unknown): void {
  const problems = new ArgumentProblems('EmbeddedCluster.start');
  const options = problems.fields('options', given, OPTIONS, EXPECTED);
  if (options !== null) {
    const { kafka = '3.9', brokers = 1, zookeepers = 1, chroot = '', seed = 1 } = options;
    const { topics = {}, brokerProperties = {}, zookeeperProperties = {} } = options;
    problems
      .oneOf('kafka', kafka, GENERATIONS)
      .wholeNumber('brokers', brokers, 0, MAX_SERVERS)
      .wholeNumber('zookeepers', zookeepers, 1, MAX_SERVERS)
      .check(isChroot(chroot), 'chroot', `'' or a path such as "/kafka"`, chroot)
      .wholeNumber('seed', seed, 0, MAX_SEED);
    // If the `kafka` option is invalid, fall back to its default so that the topics can still be validated.
    const generation = GENERATIONS.find((one) => one === kafka) ?? '3.9';
    checkTopics(problems, topics, generation, typeof brokers === 'number' ? brokers : MAX_SERVERS);
    if (typeof brokerProperties !== 'function') {
      checkBrokerProperties(problems, 'brokerProperties', brokerProperties, generation);
    }
    checkTimes(problems, zookeeperProperties);
  }
  problems.throwIfAny();
}

function checkTopics(problems: ArgumentProblems, given: unknown, kafka: Generation, brokers: number): void {
  const topics =
    problems.entries('topics', given, 'an object such as { orders: 4, payments: { partitions: 2 } }') ?? [];
  for (const [name, topic] of topics) {
    if (!checkTopicName(problems, name, kafka)) continue;
    const options = typeof topic === 'number' ? { partitions: topic } : topic;
    checkTopicOptions(problems, options, { kafka, brokers }, `topics.${name}.`);
  }
}

/** Validates broker properties as far as possible before the broker starts, and adds the errors to `problems`. */
function checkBrokerProperties(
  problems: ArgumentProblems,
  name: string,
  given: unknown,
  kafka: Generation,
): void {
  if (!areBrokerProperties(problems, name, given)) return;
  try {
    new BrokerProperties(kafka, given);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    problems.add(`${name}: ${error.message}`);
  }
}

/**
 * Returns true if `given` is an object whose values are all strings, and otherwise adds errors to `problems`. The
 * BrokerProperties class validates the property names and the contents of the values.
 */
export function areBrokerProperties(
  problems: ArgumentProblems,
  name: string,
  given: unknown,
): given is Readonly<Record<string, string>> {
  const entries = problems.entries(name, given, EXPECTED_PROPERTIES);
  for (const [property, value] of entries ?? []) problems.text(`${name}[${JSON.stringify(property)}]`, value);
  return entries?.every(([, value]) => typeof value === 'string') === true;
}

function isChroot(given: unknown): boolean {
  return typeof given === 'string' && /^(\/|(\/[^/\s,]+)*)$/.test(given);
}

function checkTimes(problems: ArgumentProblems, given: unknown): void {
  const times = problems.fields('zookeeperProperties', given, TIMES, 'an object such as { tickTime: 100 }');
  if (times === null) return;
  const wrong = TIMES.filter((name) => times[name] !== undefined && !isTime(times[name]));
  for (const name of wrong) {
    const expected = `a whole number from 1 to ${MAX_MS} (milliseconds)`;
    problems.check(false, `zookeeperProperties.${name}`, expected, times[name]);
  }
  if (wrong.length > 0) return;
  const { minSessionTimeoutMs, maxSessionTimeoutMs } = zookeeperTimes(times);
  if (minSessionTimeoutMs <= maxSessionTimeoutMs) return;
  const expected = `minSessionTimeout (${minSessionTimeoutMs}) or more`;
  problems.add(
    `zookeeperProperties.maxSessionTimeout must be ${expected}, not ${shownValue(maxSessionTimeoutMs)}`,
  );
}

/** Returns true for a valid duration in milliseconds, given as a number or, as in zoo.cfg, as a string of digits. */
function isTime(given: unknown): given is number | string {
  const isText = typeof given === 'string' && /^\d+$/.test(given);
  const ms = isText || typeof given === 'number' ? Number(given) : NaN;
  return Number.isInteger(ms) && ms >= 1 && ms <= MAX_MS;
}

/**
 * Returns ZooKeeper's time settings with the defaults filled in. A tick defaults to 100 ms and the minimum session
 * timeout to two ticks. The maximum defaults to 40 s, or to the minimum if that is longer.
 */
export function zookeeperTimes(
  given: Readonly<Partial<Record<(typeof TIMES)[number], unknown>>> = {},
): ZookeeperTimes {
  const { tickTime = 100, minSessionTimeout, maxSessionTimeout } = given;
  const tickTimeMs = Number(tickTime);
  const minSessionTimeoutMs = Number(minSessionTimeout ?? 2 * tickTimeMs);
  return {
    tickTimeMs,
    minSessionTimeoutMs,
    maxSessionTimeoutMs: Number(maxSessionTimeout ?? Math.max(40_000, minSessionTimeoutMs)),
  };
}

/** Options of `startBroker`. */
export interface BrokerChanges {
  /** The port to listen on, from 1 to 65535. Default: the broker's previous port. */
  readonly port?: number;
  /**
   * New properties for the broker. They replace the cluster's `brokerProperties` entirely, without merging. As with
   * that option, most properties are read from broker 1 only, and apply to the whole cluster.
   */
  readonly properties?: EmbeddedBrokerProperties;
}

const MAX_PORT = 65_535;

/**
 * Validates the arguments of `startBroker`.
 * @throws TypeError that lists every invalid argument
 */
export function validateStart(id: unknown, changes: unknown, kafka: Generation): void {
  const problems = new ArgumentProblems('startBroker').wholeNumber('id', id, 1);
  const { port, properties } =
    problems.fields('changes', changes, ['port', 'properties'], 'an object such as { port: 9092 }') ?? {};
  if (port !== undefined) problems.wholeNumber('port', port, 1, MAX_PORT);
  if (properties !== undefined) checkBrokerProperties(problems, 'properties', properties, kafka);
  problems.throwIfAny();
}

/** Options of `clearMetadata`. */
export interface ClearMetadataOptions {
  /** If true, the broker forgets only the topics, and still knows which brokers exist. Default false. */
  readonly keepBrokers?: boolean;
}

/**
 * Validates the arguments of `clearMetadata`.
 * @throws TypeError that lists every invalid argument
 */
export function validateClearing(id: unknown, options: unknown): void {
  const problems = new ArgumentProblems('clearMetadata').wholeNumber('id', id, 1);
  const { keepBrokers = false } =
    problems.fields('options', options, ['keepBrokers'], 'an object such as { keepBrokers: true }') ?? {};
  problems.check(typeof keepBrokers === 'boolean', 'keepBrokers', 'true or false', keepBrokers).throwIfAny();
}

/**
 * Checks that `id` is the id of one of the sessions, and returns it.
 * @throws TypeError for an invalid id, RangeError for an unknown session
 */
export function sessionOf(call: string, id: string, sessions: readonly EmbeddedSession[]): string {
  const isId = typeof id === 'string' && /^0x[0-9a-f]{1,16}$/i.test(id);
  const expected = 'a session id as in sessions(), such as "0x15c0ffee"';
  new ArgumentProblems(call).check(isId, 'id', expected, id).throwIfAny();
  const known = sessions.map((session) => session.id);
  if (known.some((one) => BigInt(one) === BigInt(id))) return id;
  throw new RangeError(`Unknown session ${id}. Sessions: ${known.join(', ') || 'none'}`);
}

/**
 * Checks that `path` is an absolute znode path without a trailing slash.
 * @throws TypeError for an invalid path
 */
export function validatePath(call: string, path: unknown): void {
  const isPath = typeof path === 'string' && /^(\/|(\/[^/]+)+)$/.test(path);
  const expected = 'a full path without a slash at the end, such as "/consumers"';
  new ArgumentProblems(call).check(isPath, 'path', expected, path).throwIfAny();
}
