import { codecsOf, versionsIn } from './releases';
import type { GroupCell, MatrixResults } from './results';
import { verdictsOf, type Verdict } from './verdict';

const HEAD = `# Compatibility

The package works with Kafka 0.8.1 to 4.4, including [KRaft clusters](#kraft-clusters), and reads all message formats and
codecs. Coordinator groups need Kafka 0.9 or later.

## ZooKeeper groups

Each row is tested with two real brokers, a chroot, and the JVM producer of that release, which writes with each of
its codecs. Members join and are killed, a
broker restarts, a session expires, and a Scala connector (0.8.2.2) comes and goes. ✅ means that exactly the produced
messages arrived, in order and without conversion by the brokers, that all were committed, and that every repeat had a
[documented cause](delivery.md). The last columns give the message format and the version of the fetch requests.
`;

const REPEAT = `\`npm run matrix\` repeats the tests of both tables and updates this page. Append \`-- 2.8.2\` for one release.
`;

const GREEN = '✅';
const RED = '❌';
/** Shown for what a release does not support, or what is not tested here. */
const NONE = '–';

const OTHER_TESTS = `## Other tests

- Coordinator groups run with hanging members and lost responses on Kafka 0.9.0.1, 0.10.2.2, 1.1.1, 3.9.1, 4.0.0 and 4.4.0,
  and with failing coordinators on [embedded brokers](testing.md).
- They are shared with Java consumers of 0.9.0.1 to 4.4.0, kcat and kafkajs, and each client leads in turn.
- \`group.protocol=consumer\` runs beside Java consumers on 4.0.0 and 4.4.0, through rolling protocol changes, coordinator
  moves and missing permissions.
- Members replace kafka-node's \`ConsumerGroup\` (5.0.0, on Kafka 0.10.2.2 and 3.9.1) and \`HighLevelConsumer\` (2.6.1, on
  0.8.2.2) one at a time.
- ZooKeeper groups and migrating groups keep reading while their brokers move to KRaft (3.9.1), and on to 4.4.0.

## Kafka 0.9.0.1

Avoid starting many members at once. Each sends ApiVersions, which makes this release log an error and lose other clients'
simultaneous requests. A member repeats a lost join after 35 s, or 5 s after \`session.timeout.ms\` if that is later.
`;

const GROUPS = `## Coordinator groups

Each row is tested with two real brokers under load, while members join, leave and are killed. ✅ means that every message
arrived, and only the killed member's uncommitted ones were repeated. With Kafka 4, ZooKeeper runs separately.
`;

const KIPS = `## Supported KIPs

The client uses each feature from the release shown, and works without it on older brokers.

- **0.9:** [cooperative rebalancing](groups.md#cooperative-rebalancing) (KIP-429)
- **0.10.0:** timestamps (KIP-32), version negotiation (KIP-35)
- **0.10.0 to 2.0:** [SASL](security.md) with PLAIN, SCRAM and OAUTHBEARER (KIP-43, KIP-84, KIP-152, KIP-255)
- **0.10.1:** rebalances that wait for \`max.poll.interval.ms\` (KIP-62), a size limit for whole fetches (KIP-74),
  [cluster ids](delivery.md#replaced-cluster) (KIP-78), offsets by time for \`seek\`, \`by_duration\` and zkconsumer (KIP-79)
- **0.11:** headers (KIP-82), \`read_committed\` (KIP-98), commits past transaction markers (KIP-1094)
- **1.1:** [fetch sessions](brokers.md#many-partitions) (KIP-227)
- **2.0:** pausing when throttled (KIP-219)
- **2.1:** zstd (KIP-110)
- **2.2:** renewed logins (KIP-368)
- **2.3:** [static members](groups.md#static-members) (KIP-345, and KIP-814 from 3.2)
- **2.4:** [leader epochs](delivery.md#truncated-log) (KIP-320), \`client.rack\` (KIP-392), flexible versions (KIP-482)
- **2.5:** waiting for offsets in open transactions (KIP-447)
- **2.8:** [topic ids](delivery.md#recreated-topic) (KIP-516), in fetches from 3.1 and in commits from OffsetCommit v10
- **3.6:** \`until: 'end'\` with tiered storage (KIP-405)
- **4.0:** [\`group.protocol=consumer\`](groups.md#kafka-4s-group-protocol) (KIP-848), removed request versions (KIP-896)
`;

const KRAFT = `## KRaft clusters

Coordinator groups need nothing special. A ZooKeeper group keeps its members and offsets where they were, so leave ZooKeeper
running until you have [migrated](migrating.md). KRaft brokers do not register there: add \`bootstrap.servers\`
[before they move](migrating.md#a-cluster-that-moves-to-kraft), or nothing can be fetched (\`fetch:failed\`). These addresses are
tried before any registered ones. JVM members cannot find KRaft brokers at all.

While \`/brokers/ids\` is empty, the connector asks the brokers for topics, because ZooKeeper's data is stale. It finds new
partitions within \`metadata.max.age.ms\`, and may pause their topic until all members have. If no broker can be used,
\`createMessageStreams\` rejects with \`BROKER_UNREACHABLE\` or \`BROKER_ERROR\`.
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
  parts.push(GROUPS, table([GROUP_COLUMNS, ...groupRows(groups)]), REPEAT, OTHER_TESTS, KRAFT, KIPS);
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
