import { isNamed } from '../cells';
import type { ClientName } from '../clientTable';
import { listText, roughRange, roughRate } from '../markdown';
import type { CellResult } from '../results';
import { medianIn, ratioIn, speed } from './medians';

const PEERS = [
  ['java', 'the Java client'],
  ['franz-go', 'franz-go (Go)'],
] as const;

/**
 * Summarizes the main results in a few paragraphs. A sentence is left out if its workloads or clients were not
 * measured.
 */
export function throughputSummary(cells: readonly CellResult[]): string[] {
  const named = (start: string): CellResult[] => cells.filter((cell) => isNamed(cell, start));
  const compressed = named('backlog').filter(({ codec }) => codec !== 'none');
  const paragraphs = [
    comparison('From a compressed backlog, `batches()`', compressed),
    [
      ...comparison('If the producer puts only two messages into each batch, `batches()`', named('tiny')),
      ...comparison('With values of 1 MB, it', named('large')),
    ],
    named('backlog-100-none').flatMap(singleMessages),
    comparison('From a backlog on Kafka 0.10.2.2, `batches()`', named('old')),
    comparison('From one partition with a round trip of 20 ms, `batches()`', named('distant')),
  ];
  return paragraphs.map((sentences) => sentences.join(' ')).filter((text) => text !== '');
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
  const speedOf = (client: ClientName): number => medianIn(cell, client, speed) ?? NaN;
  const [loop, forEach] = [speedOf('connector-await'), speedOf('connector-foreach')];
  if (Number.isNaN(loop + forEach)) return [];
  return [
    `One message at a time, \`for await\` reads ${roughRate(loop)} uncompressed messages of ${cell.sizeBytes} bytes per second, and \`forEach\` reads ${roughRate(forEach)}.`,
  ];
}
