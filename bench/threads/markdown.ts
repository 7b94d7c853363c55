import { PARTITIONS } from '../cells';
import { cellTable, othersText } from '../markdown';
import { verdictTable } from '../targets/markdown';
import { MIN_ROUNDS } from '../throughput/verdicts';
import { CLUSTER_KIND, COMPUTING_STEPS, SCALA_KAFKA } from './plan';
import { threadVerdictsOf, type ThreadResults } from './verdicts';

export function threadsMarkdown(results: ThreadResults): string {
  const { cells } = results;
  return [
    ...verdictTable(threadVerdictsOf(results)),
    ...cells.flatMap((cell) => ['', `### Work: ${cell.name}`, '', ...cellTable(cell)]),
    '',
    '### Method',
    '',
    `- Each client is a new process and the only member of a new ZooKeeper group, with default settings. It reads a backlog of uncompressed JSON values of 100 bytes from ${PARTITIONS} partitions. This package has two streams in both of its rows, and calls the same function in both. The Scala connector has one stream for each thread.`,
    `- ZooKeeper and a broker of Kafka ${CLUSTER_KIND.kafka} share the cores with the client. A newer broker would have to convert the messages for the Scala connector, which is that of Kafka ${SCALA_KAFKA}, its last release.`,
    `- Computing is ${COMPUTING_STEPS.toLocaleString('en-US')} steps of a 32-bit xorshift generator for each message, with the same operations in JavaScript and Java. The amount is fixed, and was chosen to take about 100 µs. The column "CPU µs/msg, steady" shows what it took here, including the client.`,
    "- For `JSON.parse`, the work turns the value into a string, parses it and reads one field. Java builds a tree of the whole value with Jackson's `readTree`, so these rows also compare two parsers.",
    '- The clock runs from the first finished message to the last, which the main thread checks for every 5 ms. It leaves out starting and joining, but includes the time in which V8 and the JVM compile the code. A run counts only if the number and the checksum of its finished messages match those of the producer.',
    `- The clients take turns, and each round starts with another one. A target limits the ratio of two medians of messages per second, and needs at least ${MIN_ROUNDS} rounds at full size. ${othersText(cells)}`,
  ].join('\n');
}
