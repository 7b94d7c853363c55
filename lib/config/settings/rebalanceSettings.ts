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
    inCoordinatorGroups: { default: 50 },
    doc: 'How many times the first rebalance may fail before `createMessageStreams` stops waiting for it. Reaching this limit is not an error: the call resolves with your streams. The connector keeps retrying in the background, with a backoff that doubles up to 30 s. Coordinator groups have a higher default, because their backoff is short and a new coordinator takes seconds to start.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'rebalance.backoff.ms': {
    type: 'int',
    unit: 'ms',
    // The backoff must be at least 1, because 0 would retry a failed rebalance in a busy loop.
    default: { from: 'zookeeper.sync.time.ms', atLeast: 1 },
    min: 1,
    inCoordinatorGroups: { default: { from: 'retry.backoff.ms' } },
    doc: 'How long to wait before retrying a failed rebalance. The retry comes sooner if the group changes, or if another member releases the partition that this member was waiting for. While servers are unavailable, the backoff is at most 500 ms.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'metadata.max.age.ms': {
    type: 'int',
    unit: 'ms',
    default: 30_000,
    min: 0,
    raisedTo: 1000,
    doc: "How often to check for new topics, partitions and leaders. The default is shorter than Java's 5 minutes, so that messages in new partitions are read sooner. Values below 1000 count as 1000.",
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
    doc: 'How partitions are divided among the members. `range` gives each member consecutive partitions of each topic. `roundrobin` deals out the partitions of all topics one by one. `sticky` and `cooperative-sticky` move as few partitions as possible. In a ZooKeeper group, all members must use the same strategy. In a coordinator group, you can list several strategies in order of preference, by name or by Java class. Strategies that this package does not support are skipped. The group uses a strategy that all members list. With `group.protocol=consumer`, `group.remote.assignor` applies instead.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'rebalance.protocol': {
    type: 'choice',
    choices: ['eager', 'cooperative'],
    default: 'eager',
    kinds: IN_ANY_GROUP,
    ignoreCase: true,
    hints: { 'cooperative-sticky': 'that is a value of partition.assignment.strategy' },
    doc: 'Whether a member of a ZooKeeper group releases all its partitions in a rebalance (`eager`), or only those that move (`cooperative`). In a coordinator group, you need this setting only if you combine `group.protocol=consumer` with a rebalance listener. Set it to `cooperative` there, to confirm that your listener expects only the partitions that move. Otherwise the member falls back to `group.protocol=classic`. With `classic`, choose cooperative rebalancing through `partition.assignment.strategy`.',
    source: 'this package',
  },
  'roundrobin.text.order': {
    type: 'choice',
    choices: ['0.8', '1.0'],
    default: '0.8',
    kinds: IN_ZOOKEEPER_GROUP,
    inCoordinatorGroups: { default: '1.0' },
    doc: 'The order in which `roundrobin` assigns partitions in a ZooKeeper group. It matters if the group also has members that run the old Scala consumer, whose order changed in Kafka 1.0. Use `0.8` if they run Kafka 0.11 or earlier, and `1.0` if they run a later version. All members must use the same value.',
    source: 'this package',
  },
  'rebalance.drain.timeout.ms': {
    type: 'int',
    unit: 'ms',
    default: 2000,
    min: 0,
    inCoordinatorGroups: {
      default: { from: 'max.poll.interval.ms', dividedBy: 3, atMost: 25_000 },
      below: 'max.poll.interval.ms',
    },
    doc: "How long a rebalance or shutdown waits for messages that are being processed, and for the rebalance listener. If a message is not finished in time, the partition's next owner receives it again. If a ZooKeeper group also has members that run the old Scala consumer, keep this timeout well below 8 s. Those members wait only that long for a partition to be released, and then their rebalance fails. In coordinator groups, the default is short enough for a shutdown to finish within Kubernetes' grace period of 30 s.",
    source: 'this package',
  },
} as const satisfies Settings;
