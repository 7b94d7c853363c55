import { codecsOf, versionsIn } from './releases';
import type { GroupCell, MatrixResults } from './results';
import { verdictsOf, type Verdict } from './verdict';

const HEAD = `# Compatibility

The package works with Kafka 0.8.1 to 4.4, including [KRaft clusters](#kraft-clusters). It reads all message formats and
compression codecs. Coordinator groups, whose membership the brokers manage, need Kafka 0.9 or later.

## Versions of this package

- A program keeps working with later versions, unchanged or after the upgrade steps in the [changelog](../../CHANGELOG.md).
- Every version reads all data that earlier ones have stored in ZooKeeper, Kafka or offsets files, and shares a group with members of 1.0 and later.
- The public entry points are \`zookeeper-consumer-connector\`, its paths \`/admin\` and \`/testing\`, and the command \`zkconsumer\`.
- The texts of errors and log messages may change. Match error codes, events and fields instead.

## ZooKeeper groups

Each release below is tested on two real brokers with a ZooKeeper chroot, while members join and are killed, a broker restarts,
a session expires, and a Scala connector (0.8.2.2) joins and leaves.

✅ means that the group received and committed exactly the produced messages, in order, that every repeat had a
[documented cause](../guide/guarantees.md), and that the brokers converted no message to an older format.
`;

const REPEAT = `In a clone, \`npm run matrix\` repeats the tests behind both tables, and \`npm run matrix -- 2.8.2\` those of one release.
`;

const GREEN = '✅';
const RED = '❌';
/** The table entry for a feature that a release does not support, or that is not tested on that release. */
const NONE = '–';

const PLATFORMS = `## Hosted and compatible servers

No vendor's server, such as Confluent Cloud, Amazon MSK, Azure Event Hubs, Redpanda or WarpStream, has been run with this
package. What these pages say about them comes from their manuals and from public reports.

## Platforms

- **Tested on Linux (x64):** Node.js 20, 22 and 24. The installed package runs on 20.0, and the README's demo and \`npm test\` on 20.11.
- **Checked briefly, but not for each release:** groups, codecs, threads and \`zkconsumer\` on Node.js 26, Bun 1.5 and Deno 2.9, and
  with a read-only root file system. On Deno, [a thread's \`signal\`](threads.md#how-a-running-function-is-stopped) is limited.
- **Only emulated:** arm64 and Windows. On Windows, TCP keep-alive, Ctrl-C, \`npm ci\`, tsx and jest are untested.
- **Never run:** a real Mac, real Windows, Alpine (musl), and serverless hosts.
`;

const CLIENTS = `## Other clients

These clients are tested as members of the same group as this package:

- **Coordinator groups:** Java consumers from Kafka 0.9.0.1 to 4.4.0, kcat, kafkajs, and \`ConsumerGroup\` of kafka-node 5.0.0.
  [Share a group with other clients](groups.md#share-a-group-with-other-clients) has the settings, also for Sarama and franz-go.
- **With \`group.protocol=consumer\`:** Java consumers, on Kafka 4.0.0 and 4.4.0.
- **ZooKeeper groups:** [Scala connectors](jvm-groups.md), and \`HighLevelConsumer\` of kafka-node 2.6.1.
`;

const KAFKA_0_9 = `## Kafka 0.9.0.1

Avoid starting many members at the same time. Each start can make the broker log an error and drop requests from other
clients. If it drops a request to join the group, the member tries again after 35 s, or later with a
\`session.timeout.ms\` above 30 s.
`;

const GROUPS = `## Coordinator groups

Each release below is tested on two real brokers, while members join, leave and are killed. ✅ means that every message arrived,
and that only those were repeated that a killed member had not committed.

The column "ZooKeeper group" shows the same test for a ZooKeeper group on Kafka 4, with a separate ZooKeeper server.
`;

const KIPS = `## Supported KIPs

Each item starts with the Kafka release that the brokers need for these Kafka Improvement Proposals. With older brokers, the
package works without that feature.

- **0.9:** [cooperative rebalancing](groups.md#cooperative-rebalancing) (KIP-429)
- **0.10.0:** timestamps (KIP-32), version negotiation (KIP-35)
- **0.10.0 to 2.0:** [SASL](security.md) with PLAIN, SCRAM and OAUTHBEARER (KIP-43, KIP-84, KIP-152, KIP-255)
- **0.10.1:**
  - rebalances that wait up to \`max.poll.interval.ms\` for a busy member (KIP-62)
  - a size limit for a whole fetch response (KIP-74)
  - [cluster ids](../guide/guarantees.md#a-replaced-cluster) (KIP-78)
  - looking up offsets by timestamp (KIP-79), for \`seek\`, \`auto.offset.reset=by_duration:…\` and \`zkconsumer\`
- **0.11:** message headers (KIP-82), \`isolation.level=read_committed\` (KIP-98), and zero lag on a transactional topic
  that has been fully read (KIP-1094)
- **1.1:** fetch sessions (KIP-227)
- **2.0:** waiting before the next request when a broker throttles the client (KIP-219)
- **2.1:** zstd compression (KIP-110)
- **2.2:** SASL re-authentication on an open connection (KIP-368)
- **2.3:** [static members](groups.md#static-members) (KIP-345)
- **2.4:** [detecting log truncation](../guide/guarantees.md#a-truncated-log) with leader epochs (KIP-320), fetching from a nearby replica
  with \`client.rack\` (KIP-392), and the flexible encoding of requests (KIP-482)
- **2.5:** offsets that are committed in a transaction (KIP-447)
- **2.8:** [topic ids](../guide/guarantees.md#a-recreated-topic) (KIP-516)
- **3.1:** topic ids in fetch requests (KIP-516)
- **3.2:** a static member stays the group leader after a restart (KIP-814)
- **3.6:** tiered storage (KIP-405). When you [read a topic to its end](../guide/committing.md#read-to-the-end-and-stop), the
  connector waits for messages that are slow to arrive from remote storage.
- **4.0:** [\`group.protocol=consumer\`](groups.md#kafka-4s-group-protocol) (KIP-848), and working without the old request
  versions that Kafka 4 has removed (KIP-896)
`;

const KRAFT = `## KRaft clusters

Coordinator groups work on a KRaft cluster without any special settings.

A ZooKeeper group also works with KRaft brokers, but it still needs ZooKeeper for its membership, and for any offsets that
it stores there. Keep ZooKeeper running until you have [migrated the group](migrating.md) to Kafka's group coordinator.

Such a group has these limits:

- Its members need \`bootstrap.servers\`, so add that setting
  [before the brokers move to KRaft](migrating.md#a-cluster-that-moves-to-kraft). Without it, they read nothing, and
  emit \`fetch:failed\`. If a starting member cannot connect to any of those addresses, \`createMessageStreams\` rejects
  with \`BROKER_UNREACHABLE\` or \`BROKER_ERROR\`.
- Kafka's old Scala connector finds brokers only through ZooKeeper, so it cannot read from KRaft brokers at all.
- If you add a partition, the group may stop reading that topic until all members have noticed the change. This can take
  up to \`metadata.max.age.ms\`.
`;

/**
 * Returns the text of docs/reference/compatibility.md. `releases` lists the Kafka releases that the specs can run with
 * ZooKeeper.
 */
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
  parts.push(
    GROUPS,
    table([GROUP_COLUMNS, ...groupRows(groups)]),
    REPEAT,
    KRAFT,
    CLIENTS,
    PLATFORMS,
    KAFKA_0_9,
    KIPS,
  );
  return parts.join('\n');
}

const COLUMNS = ['Passed', 'Kafka', 'ZooKeeper', 'Codecs', 'Message format', 'Fetch version'];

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

/** Formats `rows` as a Markdown table. Each column is padded to the width of its longest cell, as Prettier does. */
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

/** Returns the width of a text in columns. The marks ✅ and ❌ take two columns each. */
function widthOf(text: string): number {
  return text.length + (text.match(/[✅❌]/g)?.length ?? 0);
}
