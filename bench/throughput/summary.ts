import { isNamed } from '../cells';
import type { ClientName } from '../clientTable';
import { listText, rangeText, rate } from '../markdown';
import type { CellResult } from '../results';
import { medianIn, processorTime, ratioIn, speed, type Figure } from './medians';

type Peers = Readonly<Partial<Record<ClientName, string>>>;

const MAIN_PEERS: Peers = { kafkajs: 'kafkajs', java: 'the Java client', 'franz-go': 'franz-go (Go)' };
const OTHER_PEERS: Peers = {
  platformatic: '@platformatic/kafka',
  confluent: "Confluent's client",
  'kafka-node': 'kafka-node',
};

/** The main results in a few paragraphs. A sentence is left out if the run lacks its cells or clients. */
export function throughputSummary(cells: readonly CellResult[]): string[] {
  const named = (start: string): CellResult[] => cells.filter((cell) => isNamed(cell, start));
  const paragraphs = [
    [
      ...named('backlog-100-none').flatMap((cell) => backlog('From a backlog', cell)),
      ...comparison('Depending on the message size and the codec, it', named('backlog'), MAIN_PEERS),
    ],
    [
      ...comparison('Among the other Node clients, `batches()`', named('backlog'), OTHER_PEERS),
      ...comparison('If the producer puts only two messages into each batch, it', named('tiny'), MAIN_PEERS),
      ...comparison('With values of 1 MB, it', named('large'), MAIN_PEERS),
    ],
    [...named('backlog-100-none').flatMap(singleMessages), ...named('live-12-2000').flatMap(latency)],
    [
      ...named('old-100-none').flatMap((cell) => backlog(`From a backlog on Kafka ${cell.kafka}`, cell)),
      ...comparison('Depending on the message size and the codec, it', named('old'), MAIN_PEERS),
    ],
    comparison('From one partition with a round trip of 20 ms, `batches()`', named('distant'), MAIN_PEERS),
  ];
  return paragraphs.map((sentences) => sentences.join(' ')).filter((text) => text !== '');
}

/** NaN if the client did not run, or failed. */
function median(cell: CellResult, client: ClientName, figure: Figure): number {
  return medianIn(cell, client, figure) ?? NaN;
}

function backlog(opening: string, cell: CellResult): string[] {
  const of = (figure: Figure): number => median(cell, 'connector-batches', figure);
  if (Number.isNaN(of(speed))) return [];
  const mib = of((run) => run.maxRssBytes) / 2 ** 20;
  return [
    `${opening}, \`batches()\` reads ${rate(of(speed))} messages per second (${cell.sizeBytes} bytes each, uncompressed).`,
    `It needs ${of(processorTime).toFixed(2)} µs of processor time per message, and the process peaks at ${mib.toFixed(0)} MiB.`,
  ];
}

function comparison(subject: string, cells: readonly CellResult[], peers: Peers): string[] {
  const phrases = (Object.entries(peers) as [ClientName, string][]).flatMap(([peer, title]) => {
    const all = cells.map((cell) => ratioIn(cell, 'connector-batches', peer, speed) ?? NaN);
    const ratios = all.filter(Number.isFinite);
    return ratios.length === 0 ? [] : [`${rangeText(ratios, 2)} times as fast as ${title}`];
  });
  return phrases.length === 0 ? [] : [`${subject} is ${listText(phrases)}.`];
}

function singleMessages(cell: CellResult): string[] {
  const [loop, forEach] = [median(cell, 'connector-await', speed), median(cell, 'connector-foreach', speed)];
  if (Number.isNaN(loop + forEach)) return [];
  return [
    `One message at a time, \`for await\` reads ${rate(loop)} uncompressed messages of ${cell.sizeBytes} bytes per second, and \`forEach\` reads ${rate(forEach)}.`,
  ];
}

function latency(cell: CellResult): string[] {
  const of = (client: ClientName, percentile: 'p50' | 'p99'): number =>
    median(cell, client, (run) => run.latencyMs?.[percentile] ?? NaN);
  if (Number.isNaN(of('connector-await', 'p50') + of('franz-go', 'p50'))) return [];
  const text = (client: ClientName): string =>
    `${of(client, 'p50').toFixed(1)} ms (p99: ${of(client, 'p99').toFixed(1)} ms)`;
  return [
    `With live traffic of 2,000 messages per second, the median time from sending to delivery is ${text('connector-await')} with \`for await\`, and ${text('franz-go')} with franz-go.`,
  ];
}
