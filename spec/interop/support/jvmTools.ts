import { runJavaMain } from '../../support/clients/javaMain';
import { rowsOf } from '../../support/zkconsumer';

/** A row of ConsumerOffsetChecker's table. */
export interface CheckedOffset {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly logSize: number;
  readonly lag: number;
  /** Thread id, or "none". */
  readonly owner: string;
}

/** The group's partitions as the tool of 0.8.2.2 shows them. */
export async function checkOffsets(zookeeperConnect: string, group: string): Promise<CheckedOffset[]> {
  const args = ['--zookeeper', zookeeperConnect, '--group', group];
  const { stdout, stderr } = await runJavaMain('0.8.2.2', 'kafka.tools.ConsumerOffsetChecker', args);
  const lines = stdout.split('\n').map((line) => line.trim().split(/\s+/));
  const header = lines.findIndex((fields) => fields.join(' ') === 'Group Topic Pid Offset logSize Lag Owner');
  if (header < 0) throw new Error(`No table in:\n${stdout}${stderr}`);
  return lines
    .slice(header + 1)
    .filter((fields) => fields[0] === group)
    .map(([, topic = '', partition, offset, logSize, lag, owner = '']) => ({
      topic,
      partition: Number(partition),
      offset: Number(offset),
      logSize: Number(logSize),
      lag: Number(lag),
      owner,
    }));
}

/** The table of `kafka-consumer-groups.sh --describe` of a release, by the titles of its columns. */
export async function describeWithJvm(
  release: string,
  args: readonly string[],
): Promise<Record<string, string>[]> {
  const tool =
    release < '3'
      ? 'kafka.admin.ConsumerGroupCommand'
      : 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand';
  const { stdout } = await runJavaMain(release, tool, [...args, '--describe', '--timeout', '60000']);
  return rowsOf(stdout.slice(stdout.search(/^(GROUP|TOPIC) /m)));
}

/** The verdict of the tool of 0.10.2.2. Earlier releases report a failure for every group. */
export async function verifyRebalance(
  zookeeperConnect: string,
  group: string,
): Promise<'successful' | 'failed'> {
  const args = ['--zookeeper.connect', zookeeperConnect, '--group', group];
  const { stdout, stderr } = await runJavaMain('0.10.2.2', 'kafka.tools.VerifyConsumerRebalance', args);
  const verdict = /^Rebalance operation (successful|failed) !$/m.exec(stdout)?.[1];
  if (verdict !== 'successful' && verdict !== 'failed') throw new Error(`No verdict in:\n${stdout}${stderr}`);
  return verdict;
}

/** Writes the group's offsets in ZooKeeper to a file with lines "path:offset". */
export async function exportOffsets(zookeeperConnect: string, group: string, file: string): Promise<void> {
  const args = ['--zkconnect', zookeeperConnect, '--group', group, '--output-file', file];
  await runJavaMain('0.8.2.2', 'kafka.tools.ExportZkOffsets', args);
}

/** Writes the offsets from such a file to ZooKeeper. */
export async function importOffsets(zookeeperConnect: string, file: string): Promise<void> {
  await runJavaMain('0.8.2.2', 'kafka.tools.ImportZkOffsets', [
    ...['--zkconnect', zookeeperConnect, '--input-file', file],
  ]);
}

/** Resets the offsets of a topic to the start of its logs, for the group in the properties file. */
export async function resetOffsets(propertiesFile: string, topic: string): Promise<string> {
  const args = ['earliest', propertiesFile, topic];
  const { stdout } = await runJavaMain('0.8.2.2', 'kafka.tools.UpdateOffsetsInZK', args);
  return stdout;
}
