import { IN_ANY_GROUP, IN_ZOOKEEPER_GROUP } from '../memberKinds';
import type { Settings } from '../settingTypes';

const COOPERATIVE =
  'that needs group.membership=coordinator; in a ZooKeeper group, set rebalance.protocol=cooperative instead';
const STICKY = 'that needs group.membership=coordinator';
const JAVA_CLASSES = {
  'org.apache.kafka.clients.consumer.RangeAssignor': 'range',
  'org.apache.kafka.clients.consumer.RoundRobinAssignor': 'roundrobin',
};

/** The settings for how the group distributes its partitions. */
export const REBALANCE_SETTINGS = {
  'rebalance.max.retries': {
    type: 'int',
    default: 4,
    min: 1,
    // Coordinator groups get more attempts, because their backoff is shorter, and a new coordinator takes seconds to
    // start.
    inCoordinatorGroups: { default: 50 },
    doc: 'After this many failed attempts at the first rebalance, `createMessageStreams` resolves anyway. The connector keeps retrying, with a backoff that doubles up to 30 s. Unless you set this, a ZooKeeper member without partitions also waits for an owner of version 2.0 or later that is finishing its messages.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'rebalance.backoff.ms': {
    type: 'int',
    unit: 'ms',
    // The backoff must be at least 1, because 0 would retry a failed rebalance in a busy loop.
    default: { from: 'zookeeper.sync.time.ms', atLeast: 1 },
    min: 1,
    inCoordinatorGroups: { default: { from: 'retry.backoff.ms' } },
    doc: 'How long to wait before retrying a failed rebalance. A change in the group can end the wait early. While servers are unavailable, the backoff is at most 500 ms.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'metadata.max.age.ms': {
    type: 'int',
    unit: 'ms',
    // The default is shorter than Java's 5 minutes, so that messages in new partitions are read sooner.
    default: 30_000,
    min: 0,
    raisedTo: 1000,
    doc: 'How often to check for new topics, partitions and leaders. Values below 1000 count as 1000.',
    source: 'org.apache.kafka.clients.CommonClientConfigs',
  },
  'partition.assignment.strategy': {
    type: 'list',
    choices: ['range', 'roundrobin'],
    default: 'range',
    isSingle: true,
    kinds: IN_ANY_GROUP,
    inCoordinatorGroups: {
      isSingle: false,
      choices: ['range', 'roundrobin', 'sticky', 'cooperative-sticky'],
      synonyms: {
        ...JAVA_CLASSES,
        'org.apache.kafka.clients.consumer.StickyAssignor': 'sticky',
        'org.apache.kafka.clients.consumer.CooperativeStickyAssignor': 'cooperative-sticky',
      },
      hints: { cooperative: 'that strategy is called cooperative-sticky' },
    },
    synonyms: JAVA_CLASSES,
    hints: {
      cooperative: 'set rebalance.protocol=cooperative instead',
      'cooperative-sticky': COOPERATIVE,
      'org.apache.kafka.clients.consumer.CooperativeStickyAssignor': COOPERATIVE,
      sticky: STICKY,
      'org.apache.kafka.clients.consumer.StickyAssignor': STICKY,
    },
    doc: [
      'How partitions are divided among the members:',
      '',
      '- `range` gives each member consecutive partitions of each topic.',
      '- `roundrobin` deals out the partitions of all topics one by one.',
      '- `sticky` and `cooperative-sticky` move as few partitions as possible.',
      '',
      'In a ZooKeeper group, all members must use the same strategy.',
      '',
      "In a coordinator group, you can list several strategies in order of preference, by name or by Java class. The connector skips any that it does not support. The group uses a strategy that is on every member's list.",
      '',
      'With `group.protocol=consumer`, the coordinator assigns the partitions. Choose its strategy with `group.remote.assignor` instead.',
    ].join('\n'),
    source: 'kafka.consumer.ConsumerConfig',
  },
  'rebalance.protocol': {
    type: 'choice',
    choices: ['eager', 'cooperative'],
    default: 'eager',
    kinds: IN_ANY_GROUP,
    ignoreCase: true,
    hints: { 'cooperative-sticky': 'that is a value of partition.assignment.strategy' },
    doc: [
      'Which partitions a member of a ZooKeeper group releases in a rebalance. With `eager`, it releases all its partitions. With `cooperative`, it releases only those that move to another member.',
      '',
      'For cooperative rebalancing in a coordinator group with `group.protocol=classic`, set `partition.assignment.strategy` to just `cooperative-sticky`. `rebalance.protocol` has no effect there.',
      '',
      'To use a rebalance listener with `group.protocol=consumer`, set `rebalance.protocol=cooperative`. Otherwise the member falls back to the classic protocol. With `cooperative`, your listener is told only about the partitions that move.',
    ].join('\n'),
    source: 'this package',
  },
  'roundrobin.text.order': {
    type: 'choice',
    choices: ['0.8', '1.0'],
    default: '0.8',
    kinds: IN_ZOOKEEPER_GROUP,
    inCoordinatorGroups: { default: '1.0' },
    doc: [
      'The order in which the `roundrobin` strategy assigns partitions in a ZooKeeper group. All members must use the same order. You need this setting only if some members run the old Scala consumer, which changed its order in Kafka 1.0:',
      '',
      '- Use the value `0.8` if the Scala consumers are from Kafka 0.8 to 0.11.',
      '- Use the value `1.0` if the Scala consumers are from Kafka 1.0 or later.',
    ].join('\n'),
    source: 'this package',
  },
  'rebalance.drain.timeout.ms': {
    type: 'int',
    unit: 'ms',
    // 25 s leave some of Kubernetes' grace period of 30 s for committing and leaving the group.
    default: 25_000,
    min: 0,
    inCoordinatorGroups: {
      default: { from: 'max.poll.interval.ms', dividedBy: 3, atMost: 25_000 },
      below: 'max.poll.interval.ms',
    },
    doc: [
      'How long a rebalance or shutdown waits for messages that are being processed, and for the rebalance listener. Set it above the time of your slowest call, as docs/guide/production.md explains.',
      '',
      'While a ZooKeeper group has Scala or 1.x members, the default is 2000, because Scala members give up after 6 s. A value that you set always applies, so read docs/reference/jvm-groups.md first.',
      '',
      'With `group.membership=migrating`, the default is otherwise that of a coordinator group.',
      '',
      "In Kubernetes, the pod's grace period (30 s by default) must cover the whole shutdown: this timeout, the final commit, the rebalance listener, and leaving the group.",
    ].join('\n'),
    source: 'this package',
  },
} as const satisfies Settings;
