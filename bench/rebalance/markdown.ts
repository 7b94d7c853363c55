import { TOPIC_KIND } from '../cells';
import { failuresOf } from '../failures';
import { isRed } from '../figures';
import { count, spreadText, table } from '../markdown';
import type { Report } from '../results';
import { moveMsOf, rebalanceChecksOf, stayMsOf } from './checks';
import {
  CHANGES,
  changesOf,
  CONSUMER_KAFKA,
  GROUP_NAMES,
  GROUP_TITLES,
  isInZookeeper,
  REBALANCE_TARGETS,
  TIMING,
  roundsOf,
  warmUpsOf,
  type Change,
  type GroupName,
} from './plan';
import type { GroupRun, RebalanceResults } from './results';
import { summaryOf } from './summary';

export function rebalanceReport(results: RebalanceResults): Report {
  const { members, topics, partitionsPerTopic, warmUps, rounds } = results.plan;
  const { loadIntervalMs, slices, heartbeatMs, consumerHeartbeatMs, fetchWaitMs, watchMs } = TIMING;
  const countOf = (name: GroupName): number => roundsOf(name, results.plan)['all topics'];
  const details = [
    `- ZooKeeper and one broker of Kafka ${TOPIC_KIND.kafka} run in one JVM, on the same cores as the clients. They have default settings, except for smaller internal topics, indexes and buffers, and no delay of a new group's first rebalance. For the groups with \`group.protocol=consumer\`, one broker of Kafka ${CONSUMER_KAFKA} takes their place, with the same smaller sizes and default settings for groups. The Java clients are of the broker's release.`,
    '- The brokers have a heap of 1 GiB and the collector ZGC. The serial collector would stop them every few seconds, for about 50 ms.',
    '',
    '### Method',
    '',
    `- ${members} members read ${topics} topics of ${partitionsPerTopic} partitions. In each round, one more member joins, and then leaves again. Classic coordinator groups run ${rounds} rounds, the cooperative ZooKeeper group ${countOf('zookeeper-cooperative')} and the eager one ${countOf('zookeeper-eager')}, each after ${warmUps} that do not count. Groups with the protocol \`consumer\` run ${countOf('consumer')} after ${warmUpsOf('consumer', results.plan)}, and only their joins are measured.`,
    "- The groups run one after the other. All members of a group are in one process, so the new member's code is already compiled. Each Java consumer has its own threads, and each connector a worker thread. Java calls `poll(Duration)`, which goes on delivering during a rebalance.",
    `- Every ${loadIntervalMs} ms, one in ${slices} partitions gets a message of ${TOPIC_KIND.sizeBytes} bytes, in turn. A silence is the time from sending a message to its first delivery. A round's figure is the longest silence of any partition. It can be up to ${loadIntervalMs * slices} ms too short if only one partition pauses, and about ${loadIntervalMs} ms if many do. A run that skips a message is marked RED.`,
    `- A change is watched until all partitions deliver again, and for at least ${watchMs} ms. "Calm" is the figure of the partitions that stay, for an equally long time after that. "Longer" is the difference between the two in each round; the limit applies to its median.`,
    `- All members have a fetch wait of ${fetchWaitMs} ms. In classic coordinator groups, they learn of a change from their next heartbeat, every ${heartbeatMs} ms. The rounds begin at evenly spread points of that interval, so the limit for partitions that move applies to the mean. Where the points fall can shift a mean by ${Math.round(heartbeatMs / rounds / 2)} ms.`,
    `- With the protocol \`consumer\`, the broker demands a heartbeat every ${consumerHeartbeatMs} ms, and the rounds are spread over that interval. A partition is silent from its release to the next heartbeat of the new member, which a connector sends early. The other partitions should not pause at all, but all members share the cores. Here Java runs first, on a broker whose code is not compiled yet, which adds to the silence of its partitions that stay.`,
    '- On two cores, the silences of two runs differ by tens of ms.',
    '- ZooKeeper groups use `range`, which moves far more partitions than a sticky assignor. That work, also of the server, competes for the cores with the partitions that stay. Their members learn of a change at once, so their moves are not compared with those of Java.',
    '',
    '### Silences',
    '',
    'Times are in ms. Figures are medians, with the lowest and the highest in parentheses.',
    '',
    ...silenceTable(results),
    '',
    '### Writes to ZooKeeper',
    '',
    "- Writes are counted by the server's transaction number, so they include sessions, and claims that fail because the partition still has an owner. Periodic commits are switched off.",
    `- In one more round, the new member reads only one topic, so fewer of the same partitions move. Each of them may then cost at most ${REBALANCE_TARGETS.writes.limit} times as many writes. If writes grew with all partitions, it would be ${topics} times as many.`,
    '',
    ...writesTable(results),
  ];
  const raw = [
    '### The sticky assignor',
    '',
    'One run for each shape of a group with 10,000 partitions and 1,000 members, before the cluster starts. A shape is the number of topics, how the subscriptions overlap, and what the members owned before. Heartbeats can be sent between two turns of the event loop.',
    '',
    ...table(
      ['shape', 'ms', 'longest turn of the event loop, ms'],
      results.assignor.map(({ shape, ms, longestBlockMs }) => [
        shape,
        ms.toFixed(0),
        longestBlockMs.toFixed(0),
      ]),
    ),
  ];
  const failures = GROUP_NAMES.flatMap((name) => failuresOf(GROUP_TITLES[name], [results.groups[name]]));
  return { summary: joinTexts(results), details, raw, checks: rebalanceChecksOf(results), failures };
}

function joinTexts({ groups, plan }: RebalanceResults): string[] {
  const stay = (name: GroupName): string => `${stayMsOf(groups[name], 'join').toFixed(0)} ms`;
  const move = (name: GroupName): string => `${moveMsOf(groups[name], 'join').toFixed(0)} ms`;
  const beside = (ours: GroupName, java: GroupName): string =>
    `the partitions that move pause for ${move(ours)} (Java client: ${move(java)}), and the others are delayed by an extra ${stay(ours)} (Java client: ${stay(java)})`;
  return [
    `When a member joins a cooperative coordinator group of ${plan.members} members and ${count(plan.topics * plan.partitionsPerTopic)} partitions, ${beside('coordinator', 'java')}.`,
    `With Kafka 4's group protocol, ${beside('consumer', 'java-consumer')}. In a cooperative ZooKeeper group, the two figures are ${move('zookeeper-cooperative')} and ${stay('zookeeper-cooperative')}.`,
  ];
}

function silenceTable({ groups }: RebalanceResults): string[] {
  const rows = CHANGES.flatMap((change) =>
    GROUP_NAMES.filter((name) => changesOf(name).includes(change)).map((name) => [
      change,
      GROUP_TITLES[name],
      ...silenceColumns(groups[name], change),
    ]),
  );
  const headings = [
    'stay: silence',
    'calm',
    'longer',
    'moved partitions',
    'move: silence',
    'mean',
    'repeated messages',
    'busy cores',
  ];
  return table(['change', 'group', ...headings], rows);
}

function silenceColumns(run: GroupRun, change: Change): string[] {
  // Show only the first line of the error. The rest is the members' log.
  if (isRed(run)) return [`**RED: ${run.red.split('\n')[0] ?? ''}**`];
  const { stayMs, calmMs, longerMs, moved, moveMs, meanMoveMs, repeated } = summaryOf(run, change);
  return [
    ...[stayMs, calmMs, longerMs, moved, moveMs].map(spreadText),
    meanMoveMs.toFixed(0),
    spreadText(repeated),
    run.busyCores.toFixed(1),
  ];
}

function writesTable({ groups }: RebalanceResults): string[] {
  const rows = CHANGES.flatMap((change) =>
    GROUP_NAMES.filter(isInZookeeper).flatMap((name) =>
      (['all topics', 'one topic'] as const).map((subscription) => {
        const [run, start] = [groups[name], [change, GROUP_TITLES[name], subscription]];
        if (isRed(run)) return [...start, '**RED**'];
        const { moved, writes, writesPerMove } = summaryOf(run, change, subscription);
        return [...start, spreadText(moved), spreadText(writes), writesPerMove.toFixed(1)];
      }),
    ),
  );
  return table(
    ['change', 'group', 'the member reads', 'moved partitions', 'writes', 'per moved partition'],
    rows,
  );
}
