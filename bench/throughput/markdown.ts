import { PARTITIONS } from '../cells';
import { clientNamed, type ClientName } from '../clientTable';
import { cellFailuresOf } from '../failures';
import { medianOf } from '../figures';
import { WARM_UP } from '../liveTraffic';
import { cellSections, othersText, rough, roughRange, roughRate, table } from '../markdown';
import { partOf } from '../options';
import type { BenchResults, CellResult, Report } from '../results';
import { MIN_ROUNDS, peerRatiosOf, throughputChecksOf } from './checks';
import { latenciesIn, medianIn, peakMib, processorTime, ratioIn, speed } from './medians';
import { PEER_SETTINGS } from './peerSettings';
import { throughputSummary } from './summary';

type ThroughputFigures = Pick<BenchResults, 'peers' | 'cells'> & { readonly rounds: number };
type Column = readonly [heading: string, client: ClientName];

const PEERS: readonly Column[] = [
  ['franz-go', 'franz-go'],
  ['Java', 'java'],
  ['Confluent (Node)', 'confluent'],
  ['@platformatic/kafka', 'platformatic'],
  ['kafkajs', 'kafkajs'],
  ['kafka-node', 'kafka-node'],
];

const CELL_TEXTS = {
  'live-PARTITIONS-RATE': 'Waits for single messages, which go to random partitions at this rate per second',
  'backlog-BYTES-CODEC': 'Values of this size, with this codec',
  'old-BYTES-CODEC': 'The same from Kafka 0.10.2.2',
  distant: 'Values of 1 KiB in one partition, with a round trip of 20 ms',
  'tiny-CODEC': 'The producer puts only two messages into each batch',
  headers: 'Values of 300 bytes, with a key and four headers that nobody reads',
  large: 'Values of 1 MB',
  keys: "One partition, and `forEach` with `order: 'key'` and a concurrency of 100",
  seeks: 'Seeks 10,000 partitions back at once, and reads the only message of each again',
};

export function throughputReport(results: ThroughputFigures): Report {
  const { cells } = results;
  // The benchmarks "throughput", "workloads" and "brokers" share one Markdown report, so only "throughput" writes the
  // sections that describe the workloads and the method.
  const isFirstPart = cells.some((cell) => partOf(cell) === 'throughput');
  const backlogs = cells.filter(({ kind }) => kind !== 'live');
  const ratios = peerRatiosOf(cells).map(({ title, value }) => [
    title,
    Number.isNaN(value) ? '**RED**' : value.toFixed(2),
  ]);
  const details = [
    ...(isFirstPart ? cellLines() : []),
    ...section(
      '### Speed and memory',
      'Messages per second, and the peak resident size of the process.' +
        (isFirstPart ? ' For uncompressed backlogs, see [peers](#peers).' : ''),
      speedTable(backlogs),
    ),
    ...section(
      '### Live latency',
      'Milliseconds from sending to delivery: the median of the rounds, with the best and the worst in parentheses.',
      latencyTable(cells),
    ),
    ...section(
      '### Compared with other clients',
      'How many times as many messages per second `batches()` reads. In parentheses: the same for each second of processor time. Higher is better for us.',
      columnTable(backlogs, PEERS, ratioText),
    ),
    ...section(
      '### More ratios',
      'Our median divided by theirs. For times, lower is better for us.',
      ratios.length === 0 ? [] : table(['figure', 'ratio'], ratios),
    ),
    '',
    ...(isFirstPart
      ? methodLines(results)
      : [`The [method](#method) is that of \`throughput\`. ${othersText(cells)}`]),
  ];
  const checks = throughputChecksOf(cells);
  return {
    summary: throughputSummary(cells),
    details,
    raw: cellSections(cells),
    checks,
    failures: cellFailuresOf(cells),
  };
}

/** Returns the Markdown lines of a section with a table, or no lines if the table is empty, as in a partial run. */
function section(heading: string, text: string, tableLines: readonly string[]): string[] {
  return tableLines.length === 0 ? [] : ['', heading, '', text, '', ...tableLines];
}

function cellLines(): string[] {
  return section(
    '### Cells',
    `A cell is one workload. Unless this table says otherwise, a client reads a backlog from ${PARTITIONS} partitions of Kafka 3.9.1: null keys and JSON values of 100 bytes, in plain batches of 16 KiB from the Java producer.`,
    table(['cells', 'work'], Object.entries(CELL_TEXTS)),
  );
}

function methodLines(results: ThroughputFigures): string[] {
  const { cells, rounds, peers } = results;
  return [
    '### Method',
    '',
    `- Installed for the benchmark: ${peers.join(', ')}. The Java clients are those of the broker's release.`,
    '- ZooKeeper and one broker run in one JVM, on the same cores as the clients.',
    '- In the cell distant, the broker advertises a proxy that delays each direction by half the round trip. It does not imitate TCP windows, and does not delay ZooKeeper.',
    '- Each client runs in a separate process. The connector has its default settings, and is in a ZooKeeper group in the cells backlog, old and distant. All other groups are coordinator groups. Every client must read its whole topic, which is checked by count and checksum. Otherwise it is marked RED.',
    `- The clients of a cell read the same topic, and take turns for ${rounds} ${rounds === 1 ? 'round' : 'rounds'}. By default, clients other than this package and franz-go stop after ${MIN_ROUNDS}. The figures are medians.`,
    "- The clock runs from the arrival of the first fetch response to the last message. franz-go and the other Node clients decode a whole response before they deliver from it, so their sockets tell when it arrives. The connector and Java decode as they deliver, so they are timed from their first message. Confluent's client is timed from its first message too, because Node cannot see its sockets. That favours it. Processor time is the user and system time of all of a client's threads.",
    `- With live traffic, a client first gets ${WARM_UP.messages} messages at ${WARM_UP.perSecond} per second, which do not count. Latency is the time from sending to delivery. The broker's processor time includes writing the messages, and leaves out its compiler threads.`,
    '- Java, @confluentinc/kafka-javascript, @platformatic/kafka, kafkajs and kafka-node verify no checksums here, which favours them. The last two run only with the codecs that need no native package.',
    '- Except with live traffic, every Node client also runs a timer of 1 ms that watches its event loop.',
    `- A [limit](gate.md) applies to the ratio of two medians. A verdict needs the cell at full size, and ${MIN_ROUNDS} rounds of both clients.`,
    `- ${othersText(cells)}`,
    ...section(
      '### Settings of the other clients',
      'Each has what its own documentation suggests for throughput, and otherwise its defaults.',
      table(['client', 'settings', 'source'], PEER_SETTINGS),
    ),
  ];
}

function speedTable(cells: readonly CellResult[]): string[] {
  const ours: Column = ['`batches()`', 'connector-batches'];
  return columnTable(cells, [ours, ...PEERS], speedText);
}

/** Formats the client's speed and peak memory. Returns an empty string if the client did not run. */
export function speedText(cell: CellResult, client: ClientName): string {
  const [perSecond, mib] = [medianIn(cell, client, speed), medianIn(cell, client, peakMib)];
  if (perSecond === null || mib === null) return '';
  return Number.isNaN(perSecond) ? '**RED**' : `${roughRate(perSecond)}, ${rough(mib)} MiB`;
}

function latencyTable(cells: readonly CellResult[]): string[] {
  const rows = cells
    .filter(({ kind }) => kind === 'live')
    .flatMap((cell) =>
      cell.clients.map(({ client }) => [
        cell.name,
        clientNamed(client).title,
        ...(['p50', 'p99'] as const).map((name) => latencyText(latenciesIn(cell, client, name))),
      ]),
    );
  return rows.length === 0 ? [] : table(['cell', 'client', 'p50', 'p99'], rows);
}

function latencyText(rounds: readonly number[]): string {
  const hasFailed = rounds.length === 0 || rounds.some(Number.isNaN);
  return hasFailed ? '**RED**' : `${rough(medianOf(rounds))} (${roughRange(rounds)})`;
}

/** Returns a Markdown table with a row per workload and a column per client, without empty rows or columns. */
function columnTable(
  cells: readonly CellResult[],
  all: readonly Column[],
  text: (cell: CellResult, client: ClientName) => string,
): string[] {
  const columns = all.filter(([, client]) => cells.some((cell) => text(cell, client) !== ''));
  const rows = cells
    .filter((cell) => columns.some(([, client]) => text(cell, client) !== ''))
    .map((cell) => [cell.name, ...columns.map(([, client]) => text(cell, client))]);
  return rows.length === 0 ? [] : table(['', ...columns.map(([heading]) => heading)], rows);
}

export function ratioText(cell: CellResult, theirs: ClientName): string {
  const ours = 'connector-batches';
  const [faster, cheaper] = [ratioIn(cell, ours, theirs, speed), ratioIn(cell, theirs, ours, processorTime)];
  if (faster === null || cheaper === null) return '';
  return Number.isNaN(faster) ? '**RED**' : `${rough(faster)} (${rough(cheaper)})`;
}
