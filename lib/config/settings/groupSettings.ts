import { illegalPathCharacter } from '../../zookeeper/paths';
import { IN_COORDINATOR_GROUP, ONLY_COORDINATOR } from '../memberKinds';
import type { Settings } from '../settingTypes';

/** The group, and this member's names. */
export const GROUP_SETTINGS = {
  'group.id': {
    type: 'string',
    default: 'required',
    expected: 'one or more of the characters a-z A-Z 0-9 . _ -, but not "." or ".."',
    problem: (text) => nameProblem(text, { mayBeEmpty: false }),
    inCoordinatorGroups: {
      expected: 'any text that is not empty',
      problem: (text) => (text === '' ? 'it is empty' : textProblem(text)),
    },
    doc: 'The consumer group that this member joins. The members of a group share the partitions of their topics. With `group.membership=none` it is optional, and only says where offsets are stored.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'group.membership': {
    type: 'choice',
    choices: ['zookeeper', 'coordinator', 'migrating', 'none'],
    default: 'zookeeper',
    hints: { migrate: 'that value is called migrating', migration: 'that value is called migrating' },
    doc: 'Who manages the group: its members, in ZooKeeper, or one of the brokers, the group coordinator (Kafka 0.9 and later). All members of a group must use the same value: members in ZooKeeper and members at the coordinator do not see each other. The exception is `migrating`, which needs both `zookeeper.connect` and `bootstrap.servers`. Such a member works in ZooKeeper until `zkconsumer migrate switch` moves the running group to the coordinator: see docs/reference/migrating.md. With `none`, the connector joins no group, and reads all partitions of its topics or those that you select.',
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
    doc: 'How the member talks to its coordinator. With `consumer` (KIP-848, Kafka 4.0 and later), the coordinator assigns the partitions, members do not wait for each other, and only partitions that move are stopped. Members with both values can share a group. If the brokers do not offer `consumer`, the member uses `classic` and logs a warning. So does a member with a rebalance listener, unless it sets `rebalance.protocol=cooperative`. See docs/reference/groups.md.',
    source: 'org.apache.kafka.clients.consumer.ConsumerConfig',
  },
  'group.remote.assignor': {
    type: 'string',
    default: 'none',
    expected: "the name of one of the brokers' group.consumer.assignors, such as uniform or range",
    problem: textProblem,
    emptyIsUnset: true,
    kinds: ONLY_COORDINATOR,
    doc: 'With `group.protocol=consumer`, the assignor that this member asks the coordinator to use. The group gets the one that most members ask for. If none does, it gets the first of the brokers, usually `uniform`.',
    source: 'org.apache.kafka.clients.consumer.ConsumerConfig',
  },
  'group.instance.id': {
    type: 'string',
    default: 'none',
    expected: 'one or more of the characters a-z A-Z 0-9 . _ -, but not "." or ".."',
    problem: (text) => nameProblem(text, { mayBeEmpty: false }),
    kinds: ONLY_COORDINATOR,
    doc: 'Makes this a static member with this name, which must be unique in the group (Kafka 2.3 and later). If it restarts within `session.timeout.ms`, it gets the same partitions again without a rebalance.',
    source: 'org.apache.kafka.clients.consumer.ConsumerConfig',
  },
  'session.timeout.ms': {
    type: 'int',
    unit: 'ms',
    default: 10_000,
    // A third of it is the default interval of heartbeats.
    min: 3,
    kinds: IN_COORDINATOR_GROUP,
    doc: 'How long the coordinator waits for a heartbeat before it gives the partitions of this member to others. Brokers limit the value with `group.min.session.timeout.ms` (6 s) and `group.max.session.timeout.ms`. The default is less than that of the Java consumer (45 s), because brokers before 0.10.1 refuse more than 30 s. With `group.protocol=consumer`, the brokers decide instead. If you set a lower value than theirs, this member stops delivering after that time.',
    source: 'org.apache.kafka.clients.consumer.ConsumerConfig',
  },
  'heartbeat.interval.ms': {
    type: 'int',
    unit: 'ms',
    default: { from: 'session.timeout.ms', dividedBy: 3, atMost: 3000 },
    min: 1,
    below: 'session.timeout.ms',
    kinds: IN_COORDINATOR_GROUP,
    doc: 'How often to send heartbeats to the coordinator. Their responses announce rebalances. Use at most a third of `session.timeout.ms`, so that a lost heartbeat does not cost this member its partitions. With `group.protocol=consumer`, the brokers decide instead.',
    source: 'org.apache.kafka.clients.consumer.ConsumerConfig',
  },
  'max.poll.interval.ms': {
    type: 'int',
    unit: 'ms',
    default: 300_000,
    min: 1,
    kinds: IN_COORDINATOR_GROUP,
    doc: 'How long the application may take between two messages of a stream before the partitions of the stream go to others. It is also how long a rebalance waits for this member to finish its messages and join again.',
    source: 'org.apache.kafka.clients.consumer.ConsumerConfig',
  },
  'consumer.id': {
    type: 'string',
    default: 'generated',
    expected: 'text that is allowed in the name of a ZooKeeper node',
    problem: idProblem,
    doc: 'Name of this member, unique in its group. The default consists of the host name, the time and a random number. In a ZooKeeper group, a member with a fixed name that restarts after a crash has to wait until ZooKeeper has ended its old session.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'client.id': {
    type: 'string',
    default: { from: 'group.id' },
    expected: 'any of the characters a-z A-Z 0-9 . _ -',
    problem: (text) => nameProblem(text, { mayBeEmpty: true }),
    inCoordinatorGroups: { expected: 'any text', problem: textProblem },
    doc: 'Name that this client sends with its requests. Brokers show it in logs and metrics, and apply quotas to it. Without a `group.id`, the default is `zookeeper-consumer-connector`.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'exclude.internal.topics': {
    type: 'boolean',
    default: true,
    doc: "Whether topic filters ignore Kafka's internal topics: `__consumer_offsets`, `__transaction_state`, `__share_group_state`, and any other that the brokers mark as internal. All members of a group must use the same value.",
    source: 'kafka.consumer.ConsumerConfig',
  },
} as const satisfies Settings;

/** Requests store the length of a name in 16 bits. */
const MAX_NAME_LENGTH = 32_767;

/**
 * What is wrong with a name for requests and metrics: Kafka's brokers and JVM consumers allow only these characters. The
 * name of a group is also the name of a ZooKeeper node, so it must not be empty or a relative path.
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
 * What is wrong with the name of a member. The JVM allows any text. The name becomes the end of a ZooKeeper node's name,
 * so only what a node's name cannot contain is refused, and spaces at the ends, which make different names look the same.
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

/** What is wrong with a name that only brokers read: they accept any text, but a line break would break log messages. */
function textProblem(text: string): string | undefined {
  const [control] = /\p{Cc}/u.exec(text) ?? [];
  return control === undefined ? lengthProblem(text) : `it contains the character ${shown(control)}`;
}

function lengthProblem(text: string): string | undefined {
  const bytes = Buffer.byteLength(text);
  return bytes > MAX_NAME_LENGTH ? `it has ${bytes} bytes, the limit is ${MAX_NAME_LENGTH}` : undefined;
}

/** Spaces and invisible characters are shown as their number. */
function shown(char: string): string {
  if (/[^\s\p{C}]/u.test(char)) return `"${char}"`;
  return `U+${(char.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`;
}
