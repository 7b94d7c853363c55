import { type Generation, GENERATIONS } from './kafka/protocol/Generation';
import type { ArgumentProblems } from './util/ArgumentProblems';

/** Describes the valid values of a topic property, as a pattern and as text for error messages. */
interface Kind {
  readonly pattern: RegExp;
  readonly expected: string;
}

const NUMBER: Kind = { pattern: /^\d+$/, expected: 'a whole number as a string, such as "1000"' };
const LIMIT: Kind = {
  pattern: /^(\d+|-1)$/,
  expected: 'a whole number as a string, such as "1000", or "-1" for no limit',
};
const SIGNED: Kind = { pattern: /^-?\d+$/, expected: 'a whole number as a string, such as "1"' };
const REPLICAS: Kind = {
  pattern: /^[1-9]\d*$/,
  expected: 'a whole number of at least 1 as a string, such as "2"',
};
const RATIO: Kind = {
  pattern: /^(0(\.\d+)?|1(\.0+)?)$/,
  expected: 'a number from 0 to 1 as a string, such as "0.5"',
};
const BOOLEAN: Kind = { pattern: /^(true|false)$/, expected: '"true" or "false"' };
const TEXT: Kind = { pattern: /^/, expected: 'a string' };
const CLEANUP: Kind = {
  pattern: /^(compact|delete)(,(compact|delete))?$/,
  expected: '"delete", "compact" or "compact,delete"',
};
const TIMESTAMPS: Kind = {
  pattern: /^(CreateTime|LogAppendTime)$/,
  expected: '"CreateTime" or "LogAppendTime"',
};
const VERSION: Kind = { pattern: /^\d+(\.\d+)+(-IV\d+)?$/, expected: 'a Kafka version, such as "0.10.2"' };

/**
 * The topic properties, grouped by the first imitated release that has them. Only six have an effect on embedded
 * brokers: max.message.bytes, message.format.version, message.timestamp.after.max.ms, message.timestamp.type,
 * min.insync.replicas and unclean.leader.election.enable. The others are only stored, because embedded brokers never
 * flush, compact or expire messages.
 */
const ADDED_IN: Partial<Record<Generation, Readonly<Record<string, Kind>>>> = {
  '0.8': {
    'cleanup.policy': CLEANUP,
    'delete.retention.ms': NUMBER,
    'file.delete.delay.ms': NUMBER,
    'flush.messages': NUMBER,
    'flush.ms': NUMBER,
    'index.interval.bytes': NUMBER,
    'max.message.bytes': NUMBER,
    'min.cleanable.dirty.ratio': RATIO,
    'min.insync.replicas': REPLICAS,
    'retention.bytes': LIMIT,
    'retention.ms': LIMIT,
    'segment.bytes': NUMBER,
    'segment.index.bytes': NUMBER,
    'segment.jitter.ms': NUMBER,
    'segment.ms': NUMBER,
    'unclean.leader.election.enable': BOOLEAN,
  },
  '0.9': { 'compression.type': TEXT, preallocate: BOOLEAN },
  '0.10.2': {
    'follower.replication.throttled.replicas': TEXT,
    'leader.replication.throttled.replicas': TEXT,
    'message.format.version': VERSION,
    'message.timestamp.difference.max.ms': NUMBER,
    'message.timestamp.type': TIMESTAMPS,
    'min.compaction.lag.ms': NUMBER,
  },
  '3.9': {
    'compression.gzip.level': SIGNED,
    'compression.lz4.level': SIGNED,
    'compression.zstd.level': SIGNED,
    'local.retention.bytes': SIGNED,
    'local.retention.ms': SIGNED,
    'max.compaction.lag.ms': NUMBER,
    'message.downconversion.enable': BOOLEAN,
    'message.timestamp.after.max.ms': NUMBER,
    'message.timestamp.before.max.ms': NUMBER,
    'remote.log.copy.disable': BOOLEAN,
    'remote.log.delete.on.disable': BOOLEAN,
    'remote.storage.enable': BOOLEAN,
  },
};

const REMOVED_IN_4: readonly string[] = [
  'message.downconversion.enable',
  'message.format.version',
  'message.timestamp.difference.max.ms',
];

/** Validates the configuration of a topic, and adds the errors to `problems`. */
export function checkTopicConfig(
  problems: ArgumentProblems,
  name: string,
  config: unknown,
  generation: Generation,
): void {
  const kinds = kindsOf(generation);
  const given = problems.fields(
    name,
    config,
    Object.keys(kinds),
    "an object such as { 'max.message.bytes': '2000' }",
  );
  for (const [property, value] of Object.entries(given ?? {})) {
    const kind = Object.hasOwn(kinds, property) ? kinds[property] : undefined;
    if (kind === undefined) continue;
    const isValid = typeof value === 'string' && kind.pattern.test(value);
    problems.check(isValid, `${name}[${JSON.stringify(property)}]`, kind.expected, value);
  }
}

function kindsOf(generation: Generation): Readonly<Record<string, Kind>> {
  const upTo = GENERATIONS.slice(0, GENERATIONS.indexOf(generation) + 1);
  const brought = upTo.flatMap((one) => Object.entries(ADDED_IN[one] ?? {}));
  return Object.fromEntries(brought.filter(([name]) => generation !== '4' || !REMOVED_IN_4.includes(name)));
}
