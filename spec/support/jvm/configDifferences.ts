import { javaTrim } from '../../../lib/common/javaString';
import { CONFIG_TABLE } from '../../../lib/config/configTable';
import type { SharedName } from './configGetters';
import { FOREIGN_DIGIT, SERVERS, type Properties } from './configInputs';

/** The Kafka releases whose Scala ConsumerConfig the specs compare with our connector's config parsing. */
export const CONFIG_RELEASES = ['0.8.2.2', '0.10.2.2', '1.1.1'] as const;
export type ConfigRelease = (typeof CONFIG_RELEASES)[number];

export type DifferenceKind = 'ours refuses' | 'the JVM refuses' | 'another value';

/**
 * An intended difference between how our connector and the Scala ConsumerConfig treat the same properties. `why` gives
 * the reason, and `where` returns true for the properties that trigger the difference.
 */
export interface KnownDifference {
  readonly kind: DifferenceKind;
  readonly why: string;
  readonly where: (given: Properties, release: ConfigRelease) => boolean;
}

const number = (given: Properties, name: SharedName, ifMissing: number): number =>
  Number(given[name] ?? ifMissing);

/** Whether any integer setting is below the minimum that our connector accepts. */
function hasTooSmallNumber(given: Properties): boolean {
  return Object.entries(CONFIG_TABLE).some(
    ([name, setting]) => setting.type === 'int' && Number(given[name] ?? setting.min) < setting.min,
  );
}

function hasBlanksAround(given: Properties): boolean {
  return Object.values(given).some((value) => value !== javaTrim(value));
}

/** Whether the value of any boolean setting contains a capital letter, as in "TRUE". */
function hasCapitalSwitch(given: Properties): boolean {
  return Object.entries(CONFIG_TABLE).some(
    ([name, { type }]) => type === 'boolean' && /[A-Z]/.test(given[name] ?? ''),
  );
}

export const KNOWN_DIFFERENCES: readonly KnownDifference[] = [
  {
    kind: 'ours refuses',
    why: 'The JVM accepts every int and fails later or loops forever: 0 fetchers cause a division by zero.',
    where: hasTooSmallNumber,
  },
  {
    kind: 'ours refuses',
    why: 'Java accepts the digits of other scripts.',
    where: (given) => Object.values(given).includes(FOREIGN_DIGIT),
  },
  {
    kind: 'the JVM refuses',
    why: '0.8.2 rejects blanks around a value; later releases accept them.',
    where: (given, release) => release === '0.8.2.2' && hasBlanksAround(given),
  },
  {
    kind: 'the JVM refuses',
    why: 'It accepts true and false only in lower case; the newer Java clients also accept TRUE.',
    where: hasCapitalSwitch,
  },
  {
    kind: 'the JVM refuses',
    why: "Ours also accepts the Java consumer's words for the places to start.",
    where: (given) => ['earliest', 'latest', 'none'].includes(given['auto.offset.reset'] ?? ''),
  },
  {
    kind: 'another value',
    why: '0.8.2 keeps the blanks around names and servers, and reads a strategy with blanks as range.',
    where: (given, release) => release === '0.8.2.2' && hasBlanksAround(given),
  },
  {
    kind: 'ours refuses',
    why: '0.8.2 checks its socket timeout before the field has a value, so the check always succeeds.',
    where: (given, release) =>
      release === '0.8.2.2' &&
      number(given, 'socket.timeout.ms', 30_000) < number(given, 'fetch.wait.max.ms', 100),
  },
  {
    kind: 'ours refuses',
    why: 'The JVM does not use fetch.max.bytes; ours does, and it must be large enough for one partition.',
    where: (given) =>
      number(given, 'fetch.max.bytes', Infinity) < number(given, 'fetch.message.max.bytes', 1_048_576),
  },
  {
    kind: 'ours refuses',
    why: '0.8.2 does not know fetch.max.bytes, so it accepts any text.',
    where: (given, release) => release === '0.8.2.2' && given['fetch.max.bytes'] !== undefined,
  },
  {
    kind: 'another value',
    why: 'The default of fetch.max.bytes grows with the limit for one partition.',
    where: (given) => number(given, 'fetch.message.max.bytes', 0) > 52_428_800,
  },
  {
    kind: 'another value',
    why: 'Failed rebalances that are retried without a pause would keep the processor busy, so the default is at least 1 ms.',
    where: (given) => number(given, 'zookeeper.sync.time.ms', 1) < 1,
  },
  {
    kind: 'ours refuses',
    why: '0.8.2 reads every unknown strategy as range.',
    where: (given, release) =>
      release === '0.8.2.2' &&
      !['range', 'roundrobin'].includes(given['partition.assignment.strategy'] ?? 'range'),
  },
  {
    kind: 'ours refuses',
    why: 'The group is the name of a ZooKeeper node, which must be neither empty nor a relative path.',
    where: (given) => ['', '.', '..'].includes(javaTrim(given['group.id'] ?? 'g')),
  },
  {
    kind: 'ours refuses',
    why: 'The name of a ZooKeeper node ends with the consumer id; if it is empty, all members have the same name.',
    where: (given) => /^\s*$|[/\0\n\ud800-\udfff]/.test(given['consumer.id'] ?? 'c'),
  },
  {
    kind: 'ours refuses',
    why: 'The JVM checks the address of ZooKeeper only when it connects.',
    where: (given) => SERVERS.slice(8).includes(given['zookeeper.connect'] ?? 'h'),
  },
];
