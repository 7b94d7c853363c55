import { isNamed } from '../cells';
import type { ClientName } from '../clientTable';
import { medianOf } from '../figures';
import { count, listText, rough, roughRange, roughRate } from '../markdown';
import type { CellResult } from '../results';
import { latenciesIn, medianIn, peakMib, processorTime, ratioIn, speed, type Figure } from './medians';

const PEERS = [
  ['java', 'the Java client'],
  ['franz-go', 'franz-go (Go)'],
] as const;

/** The main results in a few paragraphs. A sentence is left out if the run lacks its cells or clients. */
export function throughputSummary(cells: readonly CellResult[]): string[] {
  const named = (start: string): CellResult[] => cells.filter((cell) => isNamed(cell, start));
  const compressed = named('backlog').filter(({ codec }) => codec !== 'none');
  const paragraphs = [
    comparison('From a compressed backlog, `batches()`', compressed),
    [
      ...comparison('If the producer puts only two messages into each batch, `batches()`', named('tiny')),
      ...comparison('With values of 1 MB, it', named('large')),
    ],
    [...named('backlog-100-none').flatMap(singleMessages), ...named('live').flatMap(latency)],
    [
      ...named('old-100-none').flatMap(backlog),
      ...comparison('Depending on the message size and the codec, it', named('old')),
    ],
    comparison('From one partition with a round trip of 20 ms, `batches()`', named('distant')),
  ];
  return paragraphs.map((sentences) => sentences.join(' ')).filter((text) => text !== '');
}

/** NaN if the client did not run, or failed. */
function median(cell: CellResult, client: ClientName, figure: Figure): number {
  return medianIn(cell, client, figure) ?? NaN;
}

function backlog(cell: CellResult): string[] {
  const of = (figure: Figure): number => median(cell, 'connector-batches', figure);
  if (Number.isNaN(of(speed))) return [];
  return [
    `From a backlog on Kafka ${cell.kafka}, \`batches()\` reads ${roughRate(of(speed))} messages per second (${cell.sizeBytes} bytes each, uncompressed).`,
    `It needs ${rough(of(processorTime))} µs of processor time per message, and the process peaks at ${rough(of(peakMib))} MiB.`,
  ];
}

function comparison(subject: string, cells: readonly CellResult[]): string[] {
  const phrases = PEERS.flatMap(([peer, title]) => {
    const all = cells.map((cell) => ratioIn(cell, 'connector-batches', peer, speed) ?? NaN);
    const ratios = all.filter(Number.isFinite);
    return ratios.length === 0 ? [] : [`${roughRange(ratios)} times as fast as ${title}`];
  });
  return phrases.length === 0 ? [] : [`${subject} is ${listText(phrases)}.`];
}

function singleMessages(cell: CellResult): string[] {
  const [loop, forEach] = [median(cell, 'connector-await', speed), median(cell, 'connector-foreach', speed)];
  if (Number.isNaN(loop + forEach)) return [];
  return [
    `One message at a time, \`for await\` reads ${roughRate(loop)} uncompressed messages of ${cell.sizeBytes} bytes per second, and \`forEach\` reads ${roughRate(forEach)}.`,
  ];
}

function latency(cell: CellResult): string[] {
  const p50 = (client: ClientName): number => medianOf(latenciesIn(cell, client, 'p50'));
  if (Number.isNaN(p50('connector-await') + p50('franz-go'))) return [];
  const text = (client: ClientName): string =>
    `${rough(p50(client))} ms (p99 of the rounds: ${roughRange(latenciesIn(cell, client, 'p99'))} ms)`;
  return [
    `With ${count(cell.perSecond ?? 0)} live messages per second in ${cell.partitions} partitions, the median time from sending to delivery is ${text('connector-await')} with \`for await\`, and ${text('franz-go')} with franz-go.`,
  ];
}
