import { illegalPathCharacter } from '../../zookeeper/paths';
import { IN_COORDINATOR_GROUP, ONLY_COORDINATOR } from '../memberKinds';
import type { Settings } from '../settingTypes';

/** The settings for the group, and for this member's identity and session. */
export const GROUP_SETTINGS = {
  'group.id': {
    type: 'string',
    default: 'required',
    expected: 'a name made of ASCII letters, digits, dots, underscores and hyphens, other than "." and ".."',
    problem: (text) => nameProblem(text, { mayBeEmpty: false }),
    inCoordinatorGroups: {
      expected: 'any text that is not empty',
      problem: (text) => (text === '' ? 'it is empty' : textProblem(text)),
    },
    doc: 'The consumer group to join. With `group.membership=none` it is optional, and only names the group under which offsets are stored.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'group.membership': {
    type: 'choice',
    choices: ['zookeeper', 'coordinator', 'migrating', 'none'],
    default: 'zookeeper',
    hints: { migrate: 'that value is called migrating', migration: 'that value is called migrating' },
    doc: [
      "What manages the group's membership. There are four values:",
      '',
      '- `zookeeper`: The members register in ZooKeeper. This is a ZooKeeper group.',
      '- `coordinator`: A broker, the group coordinator, manages the members. This is a coordinator group.',
      '- `migrating`: Use this value temporarily, to turn a running ZooKeeper group into a coordinator group.',
      '- `none`: The connector reads without joining a group.',
      '',
      'All members of a group must use the same value, except during a migration. See docs/reference/groups.md.',
    ].join('\n'),
    source: 'this package',
  },
  'group.protocol': {
    type: 'choice',
    choices: ['classic', 'consumer'],
    default: 'classic',
    ignoreCase: true,
    emptyIsUnset: true,
    hints: {
      eager: 'that is a value of rebalance.protocol',
      cooperative:
        'consumer is cooperative; with classic, set partition.assignment.strategy=cooperative-sticky',
    },
    kinds: ONLY_COORDINATOR,
    doc: 'The rebalance protocol of a coordinator group. With `consumer` (KIP-848, Kafka 4), the coordinator assigns the partitions, and a rebalance stops only the partitions that move. If a member cannot use `consumer`, it logs a warning and falls back to `classic`.',
    source: 'org.apache.kafka.clients.consumer.ConsumerConfig',
  },
  'group.remote.assignor': {
    type: 'string',
    default: 'none',
    expected: "the name of one of the brokers' group.consumer.assignors, such as uniform or range",
    problem: textProblem,
    emptyIsUnset: true,
    kinds: ONLY_COORDINATOR,
    doc: "The server-side assignor that this member requests with `group.protocol=consumer`. The coordinator uses the assignor that most members request. If no member requests one, it uses the first in the brokers' list, usually `uniform`.",
    source: 'org.apache.kafka.clients.consumer.ConsumerConfig',
  },
  'group.instance.id': {
    type: 'string',
    default: 'none',
    expected: 'a name made of ASCII letters, digits, dots, underscores and hyphens, other than "." and ".."',
    problem: (text) => nameProblem(text, { mayBeEmpty: false }),
    kinds: ONLY_COORDINATOR,
    doc: 'A name, unique in the group, that makes this member static (Kafka 2.3 and later). A static member can restart within its session timeout and keep its partitions, without a rebalance. It must subscribe to the same topics as before.',
    source: 'org.apache.kafka.clients.consumer.ConsumerConfig',
  },
  'session.timeout.ms': {
    type: 'int',
    unit: 'ms',
    default: 45_000,
    // The minimum is 3, because the default heartbeat interval is a third of this value and must be at least 1.
    min: 3,
    kinds: IN_COORDINATOR_GROUP,
    doc: [
      'How long the coordinator waits for a heartbeat before it removes this member. Brokers usually require at least 6 s. If you do not set it, the member requests 30 s from brokers before Kafka 0.10.1, because Kafka 0.9 allows no more by default, and 10 s from brokers that refuse its first request.',
      '',
      'With `group.protocol=consumer`, the brokers set the session timeout. If you set a lower value, this member only stops delivering sooner when its heartbeats fail.',
    ].join('\n'),
    source: 'org.apache.kafka.clients.consumer.ConsumerConfig',
  },
  'heartbeat.interval.ms': {
    type: 'int',
    unit: 'ms',
    default: { from: 'session.timeout.ms', dividedBy: 3, atMost: 3000 },
    min: 1,
    below: 'session.timeout.ms',
    kinds: IN_COORDINATOR_GROUP,
    doc: 'How often to send a heartbeat to the coordinator. Use at most a third of `session.timeout.ms`, so that the session survives a lost heartbeat. With `group.protocol=consumer`, the brokers set the interval.',
    source: 'org.apache.kafka.clients.consumer.ConsumerConfig',
  },
  'max.poll.interval.ms': {
    type: 'int',
    unit: 'ms',
    default: 300_000,
    min: 1,
    kinds: IN_COORDINATOR_GROUP,
    doc: 'The longest time that your code may take before it asks a stream for the next message. After that, the stream loses its partitions. A rebalance also waits this long for the member to rejoin, but at least 1 s, and with `group.protocol=classic` at least `session.timeout.ms` plus two heartbeat intervals.',
    source: 'org.apache.kafka.clients.consumer.ConsumerConfig',
  },
  'consumer.id': {
    type: 'string',
    default: 'generated',
    expected: 'text that is allowed in the name of a ZooKeeper node',
    problem: idProblem,
    doc: 'The unique name of this member. By default, it is generated from the host name, the time and a random number. In a ZooKeeper group, a fixed name slows down a restart after a crash: the member must wait for its old ZooKeeper session to expire.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'client.id': {
    type: 'string',
    default: { from: 'group.id' },
    expected: 'text made of ASCII letters, digits, dots, underscores and hyphens',
    problem: (text) => nameProblem(text, { mayBeEmpty: true }),
    inCoordinatorGroups: { expected: 'any text', problem: textProblem },
    doc: 'The name under which brokers record this client in their logs, metrics and quotas. If there is no `group.id`, the default is `zookeeper-consumer-connector`.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'exclude.internal.topics': {
    type: 'boolean',
    default: true,
    doc: 'Whether topic filters ignore `__consumer_offsets`, `__transaction_state`, `__share_group_state` and other topics marked as internal. All members must use the same value.',
    source: 'kafka.consumer.ConsumerConfig',
  },
} as const satisfies Settings;

/** The longest name that a request can hold, because the Kafka protocol stores a string's length in 16 bits. */
const MAX_NAME_LENGTH = 32_767;

/**
 * Returns what is wrong with a name, or undefined if it is valid. The Scala consumer allows only certain characters in
 * a group id or client id, and the Java consumer allows the same ones in a `group.instance.id`. The id of a ZooKeeper
 * group is also the name of a znode, so it must not be empty, "." or "..".
 */
function nameProblem(text: string, options: { readonly mayBeEmpty: boolean }): string | undefined {
  const problem = lengthProblem(text);
  if (problem !== undefined) return problem;
  if (!options.mayBeEmpty) {
    if (text === '') return 'it is empty';
    if (text === '.' || text === '..') return 'it cannot be the name of a ZooKeeper node';
  }
  const [bad] = /[^a-zA-Z0-9._-]/u.exec(text) ?? [];
  return bad === undefined ? undefined : `it contains the character ${shown(bad)}`;
}

/**
 * Returns what is wrong with a `consumer.id`, or undefined if it is valid. JVM consumers allow any text, so this
 * function rejects as little as possible. It rejects characters that ZooKeeper forbids, because the id becomes part of
 * a znode's name. It also rejects surrounding spaces, because they make different ids look the same.
 */
function idProblem(text: string): string | undefined {
  if (text === '') return 'it is empty, which would give all members the same name';
  const problem = lengthProblem(text);
  if (problem !== undefined) return problem;
  if (text !== text.trim()) return 'it starts or ends with whitespace';
  const bad = text.includes('/') ? '/' : illegalPathCharacter(text);
  return bad === undefined
    ? undefined
    : `the name of a ZooKeeper node cannot contain the character ${shown(bad)}`;
}

/**
 * Returns what is wrong with a name that is only sent to brokers, or undefined if it is valid. Brokers accept any text,
 * but control characters such as line breaks would corrupt log messages.
 */
function textProblem(text: string): string | undefined {
  const [control] = /\p{Cc}/u.exec(text) ?? [];
  return control === undefined ? lengthProblem(text) : `it contains the character ${shown(control)}`;
}

function lengthProblem(text: string): string | undefined {
  const bytes = Buffer.byteLength(text);
  return bytes > MAX_NAME_LENGTH ? `it has ${bytes} bytes, the limit is ${MAX_NAME_LENGTH}` : undefined;
}

/** Formats a character for a message. Spaces and invisible characters are shown as their code point, such as U+0020. */
function shown(char: string): string {
  if (/[^\s\p{C}]/u.test(char)) return `"${char}"`;
  return `U+${(char.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`;
}
