import { MAX_INT } from '../../common/delay';
import { isoDurationMs } from '../isoDuration';
import { WITH_ZOOKEEPER } from '../memberKinds';
import type { Settings } from '../settingTypes';

/** A value of `auto.offset.reset` that starts with this continues with a duration. */
export const BY_DURATION = 'by_duration:';

function durationProblem(text: string): string | undefined {
  const ms = isoDurationMs(text);
  if (ms === null) return 'a duration has only days, and after a T hours, minutes and seconds';
  return ms < 0 ? 'the duration is negative' : undefined;
}

/** Where reading starts, and when and where offsets are committed. */
export const OFFSET_SETTINGS = {
  'auto.commit.enable': {
    type: 'boolean',
    default: true,
    javaName: 'enable.auto.commit',
    doc: 'Whether to commit the offsets of processed messages automatically: every `auto.commit.interval.ms`, in each rebalance and at shutdown. If it is false, the application has to call `commitOffsets`, for example after it has stored its results.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'auto.commit.interval.ms': {
    type: 'int',
    unit: 'ms',
    default: 60_000,
    min: 1,
    inCoordinatorGroups: { default: 5000, min: 0, raisedTo: 1 },
    doc: 'Time between two automatic commits. Messages processed after the last commit are delivered again after a crash, so a shorter interval means fewer duplicates. A migrating member has the default of coordinator groups while it reads through the coordinator. With `auto.commit.enable=false`, it is the time between two renewals of the offsets in Kafka, and at least 1 s. Keep it well below `offsets.retention.minutes` of the brokers.',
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
    doc: 'Where to start in a partition that has no committed offset, or whose offset is out of range: at the first available message (`smallest` or `earliest`), at the end (`largest` or `latest`), or at the first message of the last hour (`by_duration:PT1H`, with any duration; brokers from 0.10.1 on). A partition that was created while the group was running, or after the group had committed offsets of the topic, starts at its first message. With `none`, the partition stops with an error in all these cases, until the application calls `seek`.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'offsets.storage': {
    type: 'choice',
    choices: ['zookeeper', 'kafka'],
    default: 'zookeeper',
    ignoreCase: true,
    kinds: WITH_ZOOKEEPER,
    inCoordinatorGroups: { default: 'kafka' },
    doc: 'Where to commit offsets: in ZooKeeper, or in Kafka with the group coordinator (brokers from 0.8.2 on). All members of a group must use the same value. Coordinator groups always commit to Kafka.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'dual.commit.enabled': {
    type: 'boolean',
    default: { trueIf: 'offsets.storage', is: 'kafka' },
    kinds: WITH_ZOOKEEPER,
    inCoordinatorGroups: { default: false },
    doc: 'Whether to commit offsets to ZooKeeper as well if `offsets.storage` is `kafka`. A partition then starts at the larger of the two offsets. This is for groups that are moving from one storage to the other. To set a group back to an earlier offset, change both.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'offsets.channel.backoff.ms': {
    type: 'int',
    unit: 'ms',
    default: 1000,
    // With 0, a coordinator that responds with errors would be retried without a backoff.
    min: 1,
    inCoordinatorGroups: { default: { from: 'retry.backoff.ms' } },
    doc: 'How long to wait before trying again to find the group coordinator, to commit offsets or to read them.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'offsets.channel.socket.timeout.ms': {
    type: 'int',
    unit: 'ms',
    default: 10_000,
    min: 1,
    javaName: 'default.api.timeout.ms',
    inCoordinatorGroups: { default: { from: 'session.timeout.ms' } },
    doc: 'How long a commit to the group coordinator, or reading offsets from it, may take in total, including finding the coordinator, connecting and retries. After this time, a rebalance or shutdown continues without the commit. In a coordinator group, a member that has not reached the coordinator for `session.timeout.ms` has lost its partitions, so waiting longer would not help.',
    source: 'kafka.consumer.ConsumerConfig',
  },
  'offsets.commit.max.retries': {
    type: 'int',
    default: 5,
    min: 0,
    inCoordinatorGroups: { default: MAX_INT },
    doc: 'How many times to retry a failed commit to Kafka in a rebalance, at shutdown and in `commitOffsets`, and how many times to retry reading offsets. Automatic commits are not retried: the next interval commits again. In a coordinator group, as in the Java consumer, only `offsets.channel.socket.timeout.ms` limits the retries by default.',
    source: 'kafka.consumer.ConsumerConfig',
  },
} as const satisfies Settings;
