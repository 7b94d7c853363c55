import { count, table } from '../markdown';
import type { Report } from '../results';
import { figureOf, loadChecksOf, partitionCountsOf } from './checks';
import { KAFKA, LOAD, LOAD_TITLES, type LoadClient } from './plan';
import type { FetchRun, LoadResults, WindowFigures } from './results';

type Column = readonly [heading: string, figure: (run: FetchRun) => number];

export function loadReport(results: LoadResults & { readonly rounds: number }): Report {
  const { connections, rounds, windowMs } = results;
  const seconds = windowMs / 1_000;
  const details = [
    `- ZooKeeper and the brokers of Kafka ${KAFKA} run in one JVM, on the same cores as the clients. The Java client is of the same release. A proxy in front of each broker counts connections and bytes.`,
    `- Each client is the only member of a new coordinator group, with a fetch wait of ${LOAD.fetchWaitMs} ms.`,
    '',
    '### Connections',
    '',
    `Two brokers have one partition each, and \`metadata.max.age.ms\` is ${LOAD.metadataAgeMs}. Joining includes the ${(2 * LOAD.settleMs) / 1_000} s after the last client's first fetches. The last two columns count new connections in ${2 * seconds} s; for the last one, the second broker has stopped.`,
    '',
    ...table(
      ['client', 'to join, by broker: fetching + others', 'steady state', 'without a leader'],
      connections.map(({ client, toJoin, steady, withoutLeader }) => [
        LOAD_TITLES[client],
        toJoin.map(({ fetching, others }) => `${fetching} + ${others}`).join(', '),
        String(steady),
        String(withoutLeader),
      ]),
    ),
    '',
    '### Idle partitions',
    '',
    `One broker has all partitions, and the clients take turns without committing. Each figure is the median of ${rounds} windows of ${seconds} s. Bytes are those of a request and its response. Processor time leaves out the compiler threads of a JVM.`,
    '',
    ...fetchTable(results, columnsOf('idle')),
    '',
    `### ${LOAD.messagesPerSecond} messages per second`,
    '',
    `Each message has ${LOAD.messageBytes} bytes and goes to a random partition. The broker's time includes writing them. The delay is the median time from sending to delivery.`,
    '',
    ...fetchTable(results, [...columnsOf('busy'), ['delay in ms', ({ busy }) => busy.delayMs]]),
  ];
  const summary = partitionCountsOf(results).map((partitions) => costText(results, partitions));
  return { summary, details, checks: loadChecksOf(results) };
}

function costText(results: LoadResults, partitions: number): string {
  const ms = (client: LoadClient, state: 'idle' | 'busy', figure: keyof WindowFigures): string =>
    `${figureOf(results, client, partitions, (run) => run[state][figure]).toFixed(0)} ms`;
  const both = (state: 'idle' | 'busy', figure: keyof WindowFigures): string =>
    `${ms('connector', state, figure)} (Java client: ${ms('java', state, figure)})`;
  return [
    `With ${count(partitions)} idle partitions, the processor time per second is ${both('idle', 'clientMsPerSecond')} in the consumer and ${both('idle', 'brokerMsPerSecond')} in the broker.`,
    `At ${LOAD.messagesPerSecond} messages per second, it is ${both('busy', 'clientMsPerSecond')} in the consumer and ${both('busy', 'brokerMsPerSecond')} in the broker.`,
  ].join(' ');
}

function columnsOf(state: 'idle' | 'busy'): Column[] {
  const column = (heading: string, figure: keyof WindowFigures): Column => [
    heading,
    (run) => run[state][figure],
  ];
  return [
    column('bytes per fetch', 'bytesPerFetch'),
    column('fetches/s', 'fetchesPerSecond'),
    column('broker ms/s', 'brokerMsPerSecond'),
    column('client ms/s', 'clientMsPerSecond'),
  ];
}

function fetchTable(results: LoadResults, columns: readonly Column[]): string[] {
  const shown = (value: number): string =>
    value.toLocaleString('en-US', { maximumFractionDigits: value < 10 ? 1 : 0 });
  const rows = partitionCountsOf(results).flatMap((partitions) =>
    results.connections.map(({ client }) => [
      shown(partitions),
      LOAD_TITLES[client],
      ...columns.map(([, figure]) => shown(figureOf(results, client, partitions, figure))),
    ]),
  );
  return table(['partitions', 'client', ...columns.map(([heading]) => heading)], rows);
}
