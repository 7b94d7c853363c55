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
    doc: 'After this many failed attempts of a rebalance, `createMessageStreams` stops waiting, and the connector keeps trying with a backoff that doubles up to 30 s. Coordinator groups need more, because their backoff is short and a new coordinator takes seconds to start.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'rebalance.backoff.ms': {
    type: 'int',
    unit: 'ms',
    // The backoff must be at least 1, because 0 would retry a failed rebalance in a busy loop.
    default: { from: 'zookeeper.sync.time.ms', atLeast: 1 },
    min: 1,
    inCoordinatorGroups: { default: { from: 'retry.backoff.ms' } },
    doc: 'How long to wait after a failed rebalance, unless the group changes or the missing partition is released first. While servers are unavailable, it is at most 500 ms.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'metadata.max.age.ms': {
    type: 'int',
    unit: 'ms',
    default: 30_000,
    min: 0,
    raisedTo: 1000,
    doc: "How often to look for new topics, partitions and leaders. Java's 5 minutes would keep messages in new partitions waiting.",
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
    doc: '`range` assigns consecutive partitions, topic by topic, and `roundrobin` those of all topics in turn. The sticky strategies move as few as possible. In a ZooKeeper group, all members must agree. A coordinator group takes names or Java classes in order of preference, skips unsupported ones, and uses one that all members list. With `group.protocol=consumer`, `group.remote.assignor` applies instead.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'rebalance.protocol': {
    type: 'choice',
    choices: ['eager', 'cooperative'],
    default: 'eager',
    kinds: IN_ANY_GROUP,
    ignoreCase: true,
    hints: { 'cooperative-sticky': 'that is a value of partition.assignment.strategy' },
    doc: 'Whether a member of a ZooKeeper group releases all partitions in a rebalance (`eager`) or only those that move. With `group.protocol=consumer`, `cooperative` confirms that your rebalance listener expects the latter. Other coordinator groups follow `partition.assignment.strategy`.',
    source: 'this package',
  },
  'roundrobin.text.order': {
    type: 'choice',
    choices: ['0.8', '1.0'],
    default: '0.8',
    kinds: IN_ZOOKEEPER_GROUP,
    inCoordinatorGroups: { default: '1.0' },
    doc: 'The order in which `roundrobin` assigns: `0.8` matches JVM members up to 0.11, and `1.0` later ones. All members must agree.',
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
    doc: "How long a rebalance or shutdown waits for running work, and for the rebalance listener. The next owner repeats unfinished messages. Beside JVM members of a ZooKeeper group, stay well below 8 s, when they give up. The default of coordinator groups fits into Kubernetes' grace period of 30 s, and leaves time for the listener and the commit.",
    source: 'this package',
  },
} as const satisfies Settings;
