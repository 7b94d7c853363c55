import { codecsOf, versionsIn } from './releases';
import type { GroupCell, MatrixResults } from './results';
import { verdictsOf, type Verdict } from './verdict';

const HEAD = `# Compatibility

The package works with Kafka 0.8.1 to 4.4, with all message formats and codecs, also with
[KRaft clusters](#kraft-clusters). [Coordinator groups](#coordinator-groups) need Kafka 0.9 or later.

The [rolling replacement of kafka-node](moving-from-kafka-node.md#replace-members-one-at-a-time) is tested with its
\`ConsumerGroup\` (5.0.0, on Kafka 0.10.2.2 and 3.9.1) and its \`HighLevelConsumer\` (2.6.1, on Kafka 0.8.2.2).

## ZooKeeper groups

Each row is tested with real servers: two brokers, a ZooKeeper server with a chroot, and the JVM producer of the same
release, which writes with every codec that it supports. Meanwhile a second member joins, a broker restarts, a session
expires, the original Scala connector (0.8.2.2) joins and leaves, and a member is killed. ✅ means that

- every message was delivered with the right value and in the order of its partition, and nothing else was delivered,
- each message that was delivered twice has a cause that [delivery.md](delivery.md) describes,
- the brokers did not have to convert any messages,
- the stored offsets were at the end of the logs when the run finished.

"Format" is the message format that the brokers send, and "Fetch" the version of the fetch requests. A release appears
twice if it is also tested with a ZooKeeper version other than the one that it ships with.
`;

const REPEAT = `In the repository, \`npm run matrix\` repeats the tests of both tables, and \`npm run matrix -- 2.8.2\` those of one
release. Both update this page.
`;

const GREEN = '✅';
const RED = '❌';
/** Shown for what a release does not support, or what is not tested here. */
const NONE = '–';

const COORDINATOR = `## Coordinator groups

[Coordinator groups](coordinator-groups.md) were tested with

- real brokers of Kafka 0.9.0.1, 0.10.2.2, 1.1.1, 3.9.1, 4.0.0 and 4.4.0, while members join, leave, stand still and are
  killed, and while responses are lost,
- Java consumers of 0.9.0.1 to 4.4.0, kcat and kafkajs in the same group. Each client leads the group in turn.
- [\`group.protocol=consumer\`](consumer-protocol.md) on Kafka 4.0.0 and 4.4.0, beside Java consumers with both protocols: a
  rolling change from \`classic\` and back, a coordinator that restarts or moves, and missing permissions.
- faults on [embedded brokers](testing.md): members hang, and the coordinator moves, stops and returns errors.

Kafka 0.9.0.1 does not know the request ApiVersions, which a connector of either kind sends to each broker when it
starts. The broker logs an error, and loses the requests of other clients that it has read at the same moment. These
clients wait until their request times out. A member repeats a lost join after 35 s, or 5 s after \`session.timeout.ms\`
if that is later. On these brokers, avoid starting many members at once.
`;

const GROUPS = `Each row below is tested with two real brokers and a steady load. A second member joins, the first one leaves, and a
third one joins and is killed. ✅ means that every message was delivered, and that only messages which the killed member
had not committed were repeated. Kafka 4 runs without ZooKeeper, so its ZooKeeper groups use a separate one.
`;

const KIPS = `## Supported KIPs

The client uses each of these if the brokers have it, in both kinds of groups unless it concerns the coordinator's
rebalances. Older brokers work without it.

${table([
  ['KIP', 'From Kafka', 'What it gives'],
  ['KIP-32', '0.10.0', 'timestamps of messages'],
  ['KIP-35', '0.10.0', 'the version of each request is negotiated'],
  [
    'KIP-43, KIP-84, KIP-152, KIP-255',
    '0.10.0 to 2.0',
    '[SASL](security.md) with PLAIN, SCRAM and OAUTHBEARER',
  ],
  [
    'KIP-62',
    '0.10.1',
    'a rebalance waits for slow members for `max.poll.interval.ms`, not `session.timeout.ms`',
  ],
  ['KIP-74', '0.10.1', 'one size limit for a whole fetch'],
  ['KIP-78', '0.10.1', '[cluster ids](delivery.md#replaced-cluster)'],
  ['KIP-79', '0.10.1', 'offsets by time, in [zkconsumer](zkconsumer.md)'],
  ['KIP-82, KIP-98', '0.11', 'headers, and `isolation.level=read_committed`'],
  ['KIP-227', '1.1', '[fetch sessions](brokers.md#many-partitions)'],
  ['KIP-219', '2.0', 'the client pauses when a broker throttles it'],
  ['KIP-110', '2.1', 'zstd'],
  ['KIP-368', '2.2', 'a login is renewed before it expires'],
  ['KIP-345, KIP-814', '2.3, 3.2', '[static members](coordinator-groups.md#static-members)'],
  ['KIP-320', '2.4', '[leader epochs](delivery.md#truncated-log)'],
  ['KIP-392', '2.4', 'reading from the nearest replica (`client.rack`)'],
  ['KIP-482', '2.4', 'flexible versions and tagged fields'],
  ['KIP-447', '2.5', 'stable offsets: a partition waits for an offset in an open transaction'],
  [
    'KIP-516',
    '2.8',
    '[topic ids](delivery.md#recreated-topic), in fetches from 3.1, and in commits where the broker has OffsetCommit v10',
  ],
  ['KIP-405', '3.6', "`until: 'end'` waits for messages in tiered storage"],
  ['KIP-1094', '0.11', '[commits](commits.md#commit-offsets-manually) move past transaction markers'],
  ['KIP-896', '4.0', 'works without the old request versions'],
  [
    'KIP-848',
    '4.0',
    '[`group.protocol=consumer`](consumer-protocol.md): the coordinator assigns the partitions',
  ],
])}
[Cooperative rebalancing](cooperative-rebalancing.md) (KIP-429) needs nothing new from the brokers.
`;

const KRAFT = `## KRaft clusters

Coordinator groups need neither ZooKeeper nor other settings than \`bootstrap.servers\`.

For ZooKeeper groups, keep ZooKeeper running until you have [migrated them](migrating.md). KRaft brokers do not register in it, so tell the connector where they are:

\`\`\`ts
new ZookeeperConsumerConnector({
  'zookeeper.connect': 'zk1:2181,zk2:2181/kafka',
  'bootstrap.servers': 'kafka1:9092,kafka2:9092',
  'group.id': 'billing',
});
\`\`\`

While \`/brokers/ids\` is empty, the connector

- asks the brokers in \`bootstrap.servers\` for the topics and their partitions, because their data in ZooKeeper is out
  of date,
- finds new partitions within \`metadata.max.age.ms\` (30 s), and may pause their topic until all members have,
- keeps registrations, owner nodes and offsets in ZooKeeper. With \`offsets.storage=kafka\`, offsets are in Kafka as
  usual.

If none of these servers can be used, \`createMessageStreams\` rejects with \`BROKER_UNREACHABLE\` or \`BROKER_ERROR\`, and
the message gives the reason for each server. Without \`bootstrap.servers\`, nothing can be fetched, and the event
\`fetch:failed\` reports it. JVM members cannot take part in such a group, because they cannot find the brokers.

Set \`bootstrap.servers\` [before the brokers move](migrating.md#a-cluster-that-moves-to-kraft). As long as brokers are registered in ZooKeeper, the connector uses
them too, but asks those in \`bootstrap.servers\` first.

ZooKeeper groups were tested with KRaft clusters of Kafka 3.9.1, 4.0.0 and 4.4.0. ZooKeeper groups and migrating groups were also
tested under load while their brokers moved from ZooKeeper to KRaft (3.9.1), and on to 4.4.0.
`;

/** The text of docs/reference/compatibility.md; `releases` are those with available jars. */
export function compatibilityMarkdown(results: MatrixResults, releases: readonly string[]): string {
  const { rows, lacks } = verdictsOf(results, releases);
  const { groups = [] } = results;
  const parts = [HEAD, table([COLUMNS, ...rows.map(releaseRow)])];
  const wrong = [
    ...rows.flatMap(({ release, reasons }) => reasons.map((reason) => `${release}: ${reason}`)),
    ...groups.flatMap(({ kafka, membership, errors }) =>
      errors.map((error) => `${kafka} with group.membership=${membership}: ${error}`),
    ),
    ...lacks.map((lack) => `${lack}: no run covers it`),
  ];
  if (wrong.length > 0) parts.push('## Failures\n', wrong.map((text) => `- ${RED} ${text}\n`).join(''));
  parts.push(COORDINATOR, GROUPS, table([GROUP_COLUMNS, ...groupRows(groups)]), REPEAT, KIPS, KRAFT);
  return parts.join('\n');
}

const COLUMNS = ['', 'Kafka', 'ZooKeeper', 'Codecs', 'Format', 'Fetch'];

function releaseRow({ release, cell, reasons }: Verdict): string[] {
  const named = versionsIn(release);
  const { kafka, zookeeper } = cell ?? named;
  const results = Object.values(cell?.codecs ?? {});
  const all = (texts: readonly string[]): string => [...new Set(texts)].join(', ');
  return [
    ...[reasons.length === 0 ? GREEN : RED, kafka || named.kafka, zookeeper ?? NONE],
    all(codecsOf(named.kafka).filter((codec) => codec !== 'none')),
    ...[all(results.map(({ format }) => format)), all(results.map(({ fetch }) => fetch))],
  ];
}

const GROUP_COLUMNS = ['Kafka', 'Coordinator group', 'ZooKeeper group'];

function groupRows(groups: readonly GroupCell[]): string[][] {
  return [...new Set(groups.map(({ kafka }) => kafka))].map((kafka) => {
    const markOf = (membership: GroupCell['membership']): string => {
      const found = groups.find((one) => one.kafka === kafka && one.membership === membership);
      if (found === undefined) return membership === 'zookeeper' ? 'see above' : NONE;
      return found.errors.length === 0 ? GREEN : RED;
    };
    return [kafka, markOf('coordinator'), markOf('zookeeper')];
  });
}

/** Pads columns to their longest text, as Prettier does. */
function table(rows: readonly (readonly string[])[]): string {
  const columns = rows[0]?.length ?? 0;
  const widths = Array.from({ length: columns }, (_, column) =>
    Math.max(3, ...rows.map((row) => widthOf(row[column] ?? ''))),
  );
  const line = (cells: readonly string[], fill: string): string =>
    `| ${cells.map((cell, at) => cell + fill.repeat((widths[at] ?? 0) - widthOf(cell))).join(' | ')} |\n`;
  const [head = [], ...body] = rows;
  return [
    line(head, ' '),
    line(
      Array.from({ length: columns }, () => ''),
      '-',
    ),
    ...body.map((row) => line(row, ' ')),
  ].join('');
}

/** The two marks are as wide as two letters. */
function widthOf(text: string): number {
  return text.length + (text.match(/[✅❌]/g)?.length ?? 0);
}
