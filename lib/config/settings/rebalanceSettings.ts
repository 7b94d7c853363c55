import { IN_ANY_GROUP, IN_ZOOKEEPER_GROUP } from '../memberKinds';
import type { Settings } from '../settingTypes';

const COOPERATIVE =
  'that needs group.membership=coordinator; in a ZooKeeper group, set rebalance.protocol=cooperative instead';
const STICKY = 'that needs group.membership=coordinator';
const JAVA_CLASSES = {
  'org.apache.kafka.clients.consumer.RangeAssignor': 'range',
  'org.apache.kafka.clients.consumer.RoundRobinAssignor': 'roundrobin',
};

/** How the group distributes its partitions. */
export const REBALANCE_SETTINGS = {
  'rebalance.max.retries': {
    type: 'int',
    default: 4,
    min: 1,
    inCoordinatorGroups: { default: 50 },
    doc: 'How many times to attempt a rebalance at intervals of `rebalance.backoff.ms`. If all attempts fail, the connector keeps trying, but doubles the backoff each time, up to 30 seconds. `createMessageStreams` resolves after the first successful rebalance, or after this many attempts. In a coordinator group, the default is higher because the backoff is shorter, and because the coordinator of a new cluster takes a few seconds to become available.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'rebalance.backoff.ms': {
    type: 'int',
    unit: 'ms',
    // With 0, a failed rebalance would be retried without a backoff.
    default: { from: 'zookeeper.sync.time.ms', atLeast: 1 },
    min: 1,
    inCoordinatorGroups: { default: { from: 'retry.backoff.ms' } },
    doc: 'How long to wait before trying a failed rebalance again. The next attempt starts earlier if the group changes, or if another member releases the partition that was missing. While servers are unavailable, the backoff is at most 500 ms.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'metadata.max.age.ms': {
    type: 'int',
    unit: 'ms',
    default: 30_000,
    min: 0,
    raisedTo: 1000,
    doc: 'How often to look for new topics, partitions and leaders. The default is less than that of the Java consumer (5 minutes), so that messages in new partitions do not wait for long. ZooKeeper groups are notified of new partitions at once, unless their brokers run without ZooKeeper (KRaft).',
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
    doc: 'How to assign partitions. `range` assigns consecutive partitions, topic by topic; `roundrobin` assigns the partitions of all topics in turn. In a ZooKeeper group, they are assigned to consumer threads, and all members must use the same value. In a coordinator group, they are assigned to members, and each member divides its partitions among its streams. There `sticky` also moves as few partitions as it can, and with `cooperative-sticky` alone, a member goes on reading those that stay while the group rebalances. The value can be a list there, in order of preference, with names or Java classes (`org.apache.kafka.clients.consumer.RangeAssignor`). The group uses a strategy that all members have in their lists. Strategies that this client does not support are left out if others remain. With `group.protocol=consumer`, `group.remote.assignor` applies instead.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'rebalance.protocol': {
    type: 'choice',
    choices: ['eager', 'cooperative'],
    default: 'eager',
    kinds: IN_ANY_GROUP,
    ignoreCase: true,
    hints: { 'cooperative-sticky': 'that is a value of partition.assignment.strategy' },
    doc: 'What a member of a ZooKeeper group does in a rebalance. `eager` stops and releases all its partitions, as the Scala connector does. `cooperative` releases only those that move, and goes on reading the others. Members of both kinds can share a group. The rebalance listener of a cooperative member gets only the partitions that go or come. In a coordinator group, `partition.assignment.strategy` decides instead. With `group.protocol=consumer`, `cooperative` says that the listener expects this.',
    source: 'this package',
  },
  'roundrobin.text.order': {
    type: 'choice',
    choices: ['0.8', '1.0'],
    default: '0.8',
    kinds: IN_ZOOKEEPER_GROUP,
    inCoordinatorGroups: { default: '1.0' },
    doc: 'The order in which `roundrobin` assigns partitions, which changed in Kafka 1.0: `0.8` is the order of JVM members from 0.8.2 to 0.11, `1.0` that of later ones. All members of a group must use the same order, so JVM members from before and after the change cannot share a group that uses `roundrobin`.',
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
    doc: 'How long a rebalance or shutdown waits for the application to finish the messages that it is processing. After this time their partitions are released, and the next owner processes these messages again. The same limit applies to the rebalance listener of the application. Increase it if a message takes longer to process. In a ZooKeeper group with JVM members, keep it well below 8 seconds: by default they give up a rebalance after that time. In a coordinator group, the other members wait for up to `max.poll.interval.ms`, so the default is longer there: nearly all messages are finished in 25 seconds, and the usual grace period of a process is 30, as in Kubernetes. A third of `max.poll.interval.ms` leaves time for the listener and the commit.',
    source: 'this package',
  },
} as const satisfies Settings;
