import { PARTITIONS } from '../cells';
import { clientNamed, WORK_CLIENT_NAMES } from '../clientTable';
import { cellFailuresOf } from '../failures';
import { cellSections, othersText, table } from '../markdown';
import type { Report } from '../results';
import { MIN_ROUNDS } from '../throughput/checks';
import { speedText } from '../throughput/markdown';
import { threadChecksOf, type ThreadResults } from './checks';
import { CLUSTER_KIND, COMPUTING_STEPS, SCALA_KAFKA } from './plan';

export function threadsReport(results: ThreadResults): Report {
  const { cells, rounds } = results;
  const rows = WORK_CLIENT_NAMES.map((client) => [
    clientNamed(client).title,
    ...cells.map((cell) => speedText(cell, client)),
  ]);
  const details = [
    `Messages per second and peak memory for each kind of work, as medians of ${rounds} rounds.`,
    '',
    ...table(['client', ...cells.map(({ name }) => name)], rows),
    '',
    '### Method',
    '',
    `- Each client is a new process and the only member of a new ZooKeeper group, with default settings. It reads a backlog of uncompressed JSON values of 100 bytes from ${PARTITIONS} partitions. This package has two streams in both of its rows, and calls the same function in both. The Scala connector has one stream for each thread.`,
    `- ZooKeeper and a broker of Kafka ${CLUSTER_KIND.kafka} share the cores with the client. A newer broker would have to convert the messages for the Scala connector, which is that of Kafka ${SCALA_KAFKA}, its last release.`,
    `- Computing is ${COMPUTING_STEPS.toLocaleString('en-US')} steps of a 32-bit xorshift generator for each message, with the same operations in JavaScript and Java.`,
    "- For `JSON.parse`, the work turns the value into a string, parses it and reads one field. Java builds a tree of the whole value with Jackson's `readTree`, so these rows also compare two parsers.",
    '- The clock runs from the first finished message to the last, which the main thread checks for every 5 ms. It leaves out starting and joining, but includes the time in which V8 and the JVM compile the code. A run counts only if the number and the checksum of its finished messages match those of the producer.',
    `- The clients take turns, and each round starts with another one. [Limits](gate.md#threads) apply to the ratio of two medians of messages per second, and need at least ${MIN_ROUNDS} rounds at full size. ${othersText(cells)}`,
  ];
  return {
    summary: [],
    details,
    raw: cellSections(cells),
    checks: threadChecksOf(results),
    failures: cellFailuresOf(cells),
  };
}
