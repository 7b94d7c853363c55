import { isListComplete } from '../../admin/describe';
import { VERDICTS } from '../../admin/judge';
import type { GroupReport, Survey } from '../../admin/survey';
import { groupBy } from '../../common/groupBy';
import { orNull } from '../../common/orError';
import { keyOf } from '../../common/partitionNames';

/**
 * The help text of each metric. All are gauges. The `kafka_*` metrics have the same names and labels as in
 * kafka_exporter.
 */
const HELP = {
  zkconsumer_up: 'Whether the last round has reached ZooKeeper or the brokers.',
  zkconsumer_errors: 'The number of reasons why figures of the last round are missing.',
  zkconsumer_list_complete: 'Whether the last round could list all groups.',
  zkconsumer_read_timestamp_seconds: 'When the figures were read.',
  zkconsumer_group_lag_seconds: 'The age of the oldest message that a group has not committed.',
  zkconsumer_group_lag_complete: 'Whether the lag of a group is known in all its partitions.',
  zkconsumer_group_age_complete: 'Whether the lag in seconds of a group is known in all its partitions.',
  zkconsumer_group_verdict: 'How a group is doing: 1 for its verdict, and 0 for the others.',
  zkconsumer_group_out_of_range_partitions:
    'The number of partitions whose log does not contain the offset of a group.',
  kafka_brokers: 'The number of live brokers.',
  kafka_topic_partitions: 'The number of partitions of a topic.',
  kafka_topic_partition_current_offset: 'The end of the log of a partition that a group reads.',
  kafka_consumergroup_members: 'The number of live members of a group.',
  kafka_consumergroup_current_offset: 'The offset that a group has committed in a partition.',
  kafka_consumergroup_current_offset_sum: 'The sum of the offsets that a group has committed in a topic.',
  kafka_consumergroup_lag: 'The number of messages in a partition that a group has not committed.',
  kafka_consumergroup_lag_sum: 'The sum of the known lags of a group in a topic.',
  kafka_consumergroupzookeeper_lag_zookeeper: 'The lag in a partition, by the offset in ZooKeeper.',
} as const;

type Name = keyof typeof HELP;

/** Adds a sample to the output. A null value is skipped. */
type Add = (name: Name, labels: string, value: number | null) => void;

/** The Content-Type of the Prometheus text format. */
export const METRICS_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

/**
 * Formats the monitor's latest data in the Prometheus text format.
 *
 * @param survey - null if the cluster could not be read. Older data is not served in that case, because it would hide a
 * growing lag from alerts. A poll that reaches only ZooKeeper still gives a survey, so `zkconsumer_up` stays 1.
 */
export function metricsOf(survey: Survey | null): string {
  const lines = new Map<string, string[]>(Object.keys(HELP).map((name) => [name, []]));
  const add: Add = (name, labels, value) => {
    if (value !== null) lines.get(name)?.push(`${name}${labels && `{${labels}}`} ${value}\n`);
  };
  add('zkconsumer_up', '', Number(survey !== null));
  if (survey !== null) {
    addCluster(add, survey);
    for (const report of survey.reports) addGroup(add, report);
  }
  return Object.entries(HELP)
    .map(([name, help]) => `# HELP ${name} ${help}\n# TYPE ${name} gauge\n${lines.get(name)?.join('') ?? ''}`)
    .join('');
}

function addCluster(add: Add, survey: Survey): void {
  const { atMs, errors, brokers, partitionCounts, reports } = survey;
  add('zkconsumer_errors', '', errors.length);
  add('zkconsumer_list_complete', '', Number(isListComplete(survey)));
  add('zkconsumer_read_timestamp_seconds', '', atMs / 1000);
  add('kafka_brokers', '', orNull(brokers));
  for (const [topic, count] of partitionCounts) add('kafka_topic_partitions', labelsOf({ topic }), count);
  const rows = reports.flatMap(({ description }) => description.partitions);
  for (const [{ topic, partition, logEndOffset }] of groupBy(rows, keyOf).values())
    add('kafka_topic_partition_current_offset', labelsOf({ partition, topic }), logEndOffset);
}

function addGroup(add: Add, { description, coverage }: GroupReport): void {
  const { group: consumergroup, members, lagSeconds, outOfRange, partitions } = description;
  const ofGroup = labelsOf({ consumergroup });
  add('kafka_consumergroup_members', ofGroup, members);
  add('zkconsumer_group_lag_seconds', ofGroup, lagSeconds);
  add('zkconsumer_group_lag_complete', ofGroup, Number(description.isLagComplete));
  add('zkconsumer_group_age_complete', ofGroup, Number(description.isLagSecondsComplete));
  add(
    'zkconsumer_group_out_of_range_partitions',
    ofGroup,
    outOfRange === 0 && coverage.gaps.length > 0 ? null : outOfRange,
  );
  for (const verdict of VERDICTS)
    add(
      'zkconsumer_group_verdict',
      labelsOf({ consumergroup, verdict }),
      Number(verdict === description.verdict),
    );
  const current = partitions.filter(({ marks }) => !marks.includes('stale-offset'));
  for (const [topic, ofTopic] of groupBy(current, (row) => row.topic)) {
    // If ZooKeeper and Kafka hold different offsets, a partition has two rows. The first has the offset that is in
    // effect. With the mark `recreated`, the committed offset is still that of the old topic.
    const counted = Array.from(groupBy(ofTopic, keyOf).values(), ([row, second]) => {
      const labels = labelsOf({ consumergroup, partition: row.partition, topic });
      add('kafka_consumergroup_current_offset', labels, row.currentOffset);
      add('kafka_consumergroup_lag', labels, row.lag);
      add(
        'kafka_consumergroupzookeeper_lag_zookeeper',
        labels,
        (row.store === 'kafka' ? second : row)?.lag ?? null,
      );
      return row;
    });
    const labels = labelsOf({ consumergroup, topic });
    add('kafka_consumergroup_current_offset_sum', labels, sumOf(counted.map((row) => row.currentOffset)));
    add('kafka_consumergroup_lag_sum', labels, sumOf(counted.map((row) => row.lag)));
  }
}

function sumOf(values: readonly (number | null)[]): number | null {
  return values.reduce((sum, value) => (value === null ? sum : (sum ?? 0) + value), null);
}

function labelsOf(labels: Readonly<Record<string, string | number>>): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}="${String(value).replace(/[\\"]/g, '\\$&').replaceAll('\n', '\\n')}"`)
    .join();
}
