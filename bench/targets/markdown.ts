import { TOPIC_KIND } from '../cells';
import { cellFailuresOf, failuresOf } from '../failures';
import { isRed } from '../figures';
import { cellSections, othersText, table } from '../markdown';
import type { Report } from '../results';
import { silenceOf, targetChecksOf } from './checks';
import { JOIN, MEMBER_TITLES, MEMBERS, SPEED } from './plan';
import type { JoinResult, JoinRun, TargetResults } from './results';

export function targetsReport(results: TargetResults & { readonly rounds: number }): Report {
  const { joins, backlog, rounds } = results;
  const details = [
    `- ZooKeeper and one broker of Kafka ${TOPIC_KIND.kafka} run in one JVM, on the same cores as the clients. They have default settings, except for smaller internal topics, indexes and buffers, and no delay of a new group's first rebalance. The Java clients are of the same release.`,
    `- Messages have ${TOPIC_KIND.sizeBytes} bytes and are not compressed. The clients run in separate processes and take turns for ${rounds} rounds. Limits apply to the medians.`,
    '',
    '### Silence when a second member joins',
    '',
    `- Each partition gets a message every ${JOIN.loadIntervalMs} ms, so no silence can be shorter. One member of a new coordinator group reads all partitions. Then a second member of the same client starts, and takes over half of them.`,
    `- A run's figure is the longest time between two new messages of any one partition, from the start of the second process until ${JOIN.watchMs} ms after it has read from its half. "Alone" is the same figure for the ${JOIN.watchMs} ms before that start. A run that skips a message is marked RED.`,
    `- All clients have a heartbeat interval of ${JOIN.heartbeatMs} ms and a session timeout of ${JOIN.sessionMs} ms, and otherwise their default settings. With these, all give up every partition in a rebalance, and kafkajs commits after each batch.`,
    '- Both processes are new, so the figures include loading and compiling code that runs for the first time.',
    '',
    ...joinTable(joins),
  ];
  const raw = [
    `### ${SPEED.title}`,
    '',
    `- Both clients read the same topic of ${TOPIC_KIND.partitions} partitions with their default settings. The connector is in a ZooKeeper group unless the table says otherwise.`,
    '- The only work for each message is to count it and add it to a checksum. A run with a wrong count or checksum is marked RED.',
    '- Messages per second are measured from the arrival of the first fetch response to the last message. A ratio is the median of the ratios in each round. "As fast as" leaves a margin for the noise between runs.',
    `- ${othersText([backlog])}`,
    '',
    ...cellSections([backlog]),
  ];
  const summary = ['By default, all partitions pause when a second member joins a group.'];
  const failures = [...joins.flatMap(joinFailuresOf), ...cellFailuresOf([backlog])];
  return { summary, details, raw, checks: targetChecksOf(results, rounds), failures };
}

function joinFailuresOf({ partitions, runs }: JoinResult): string[] {
  return MEMBERS.flatMap((name) =>
    failuresOf(`a join with ${partitions} partitions, ${MEMBER_TITLES[name]}`, runs[name]),
  );
}

function joinTable(joins: readonly JoinResult[]): string[] {
  const rows = joins.flatMap(({ partitions, runs }) =>
    MEMBERS.map((name) => [String(partitions), MEMBER_TITLES[name], ...silenceColumns(runs[name])]),
  );
  return table(['partitions', 'client', 'longest silence in ms, median', 'min to max', 'alone'], rows);
}

function silenceColumns(runs: readonly JoinRun[]): string[] {
  const [join, alone] = [silenceOf(runs, 'joinMs'), silenceOf(runs, 'aloneMs')];
  // Show only the first line of the error. The rest is the members' logs.
  if (join === null || alone === null) return [`**RED: ${runs.find(isRed)?.red.split('\n')[0] ?? ''}**`];
  return [String(join.median), `${join.min} to ${join.max}`, String(alone.median)];
}
