import { MAX_INT } from '../../common/delay';
import { isoDurationMs } from '../isoDuration';
import { WITH_ZOOKEEPER } from '../memberKinds';
import type { Settings } from '../settingTypes';

/** The prefix of an `auto.offset.reset` value that gives a duration, as in `by_duration:PT1H`. */
export const BY_DURATION = 'by_duration:';

function durationProblem(text: string): string | undefined {
  const ms = isoDurationMs(text);
  if (ms === null) return 'a duration has only days, and after a T hours, minutes and seconds';
  return ms < 0 ? 'the duration is negative' : undefined;
}

/** The settings for where reading starts, and for when and where offsets are committed. */
export const OFFSET_SETTINGS = {
  'auto.commit.enable': {
    type: 'boolean',
    default: true,
    javaName: 'enable.auto.commit',
    doc: 'Whether to commit processed messages periodically, in each rebalance and at shutdown. Otherwise call `commitOffsets`. Without a `group.id` it is off, and cannot be turned on.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'auto.commit.interval.ms': {
    type: 'int',
    unit: 'ms',
    default: 60_000,
    min: 1,
    inCoordinatorGroups: { default: 5000, min: 0, raisedTo: 1 },
    doc: "The time between automatic commits: a shorter one repeats fewer messages after a crash. With manual commits, offsets in Kafka are renewed this often (at most once a second), so keep it well below the brokers' `offsets.retention.minutes`.",
    source: 'kafka.consumer.ConsumerConfig',
  },
  'auto.offset.reset': {
    type: 'choice',
    choices: ['smallest', 'largest', 'none'],
    default: 'largest',
    synonyms: { earliest: 'smallest', latest: 'largest' },
    prefixed: {
      prefix: BY_DURATION,
      expected: 'an ISO 8601 duration such as PT1H30M or P7D',
      problem: durationProblem,
    },
    hints: { by_duration: 'write it in lower case and with a duration, as in "by_duration:PT1H"' },
    doc: 'Where to start if the stored offset is missing or out of range. `none` stops the partition with an error until you seek. Otherwise new partitions start at their first message: see docs/reference/delivery.md.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'offsets.storage': {
    type: 'choice',
    choices: ['zookeeper', 'kafka'],
    default: 'zookeeper',
    ignoreCase: true,
    kinds: WITH_ZOOKEEPER,
    inCoordinatorGroups: { default: 'kafka' },
    doc: 'Where to commit offsets. All members must agree, and `kafka` needs Kafka 0.8.2. Coordinator groups always use Kafka.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'dual.commit.enabled': {
    type: 'boolean',
    default: { trueIf: 'offsets.storage', is: 'kafka' },
    kinds: WITH_ZOOKEEPER,
    inCoordinatorGroups: { default: false },
    doc: 'Whether `offsets.storage=kafka` also commits to ZooKeeper, for a move between the two. The larger offset counts.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'offsets.channel.backoff.ms': {
    type: 'int',
    unit: 'ms',
    default: 1000,
    // The minimum is 1, because 0 would cause a busy loop of retries while the coordinator responds with errors.
    min: 1,
    inCoordinatorGroups: { default: { from: 'retry.backoff.ms' } },
    doc: 'How long to wait before trying again to find the coordinator, or to commit or read offsets.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'offsets.channel.socket.timeout.ms': {
    type: 'int',
    unit: 'ms',
    default: 10_000,
    min: 1,
    javaName: 'default.api.timeout.ms',
    inCoordinatorGroups: { default: { from: 'session.timeout.ms' } },
    doc: 'How long committing or reading offsets in Kafka may take, including connecting and retries. A rebalance or shutdown then continues without the commit. In a coordinator group, waiting beyond the session timeout is useless, since the partitions are lost.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'offsets.commit.max.retries': {
    type: 'int',
    default: 5,
    min: 0,
    inCoordinatorGroups: { default: MAX_INT },
    doc: 'How often to retry committing or reading offsets in Kafka, within `offsets.channel.socket.timeout.ms`. Periodic commits wait for the next interval instead.',
    source: 'kafka.consumer.ConsumerConfig',
  },
} as const satisfies Settings;
