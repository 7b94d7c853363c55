import { clientNamed } from '../clientTable';
import { medianOf } from '../figures';
import { failsRun } from '../limits';
import { othersText, rate, table } from '../markdown';
import { processorTime, speed, type Figure } from '../throughput/medians';
import { CELL_TOLERANCE, isMuchWorse, pairedChecksOf } from './checks';
import { meanRatioOf, valuesOf, type Ratio } from './ratios';
import { byClient, redRunOf, SIDES, type Pair, type PairedResults } from './results';

const COLUMNS: readonly { heading: string; figure: Figure; text: (value: number) => string }[] = [
  { heading: 'msg/s', figure: speed, text: rate },
  { heading: 'CPU µs/msg', figure: processorTime, text: (micros) => micros.toFixed(2) },
  { heading: 'peak MiB', figure: (run) => run.maxRssBytes, text: (bytes) => (bytes / 2 ** 20).toFixed(0) },
];
const HEADINGS = ['cell', 'rounds', ...COLUMNS.flatMap(({ heading }) => [heading, 'ratio']), 'verdict'];

export function pairedText({ commits, pairs }: PairedResults): string {
  const cells = pairs.map(({ cell, client, before, now }) => ({
    ...cell,
    clients: [{ client, messages: cell.messages, runs: [...before, ...now] }],
  }));
  return [
    `## The working tree (${commits.now}) against ${commits.before}`,
    '',
    'Figures are medians, before → now. A ratio is the geometric mean of now / before in each round, ± its standard error.',
    othersText(cells),
    '',
    ...byClient(pairs).flatMap(([client, own]) => [
      `### ${clientNamed(client).title}`,
      '',
      ...table(HEADINGS, [...own.map(cellRow), meanRow(own)]),
      '',
    ]),
  ].join('\n');
}

function cellRow(pair: Pair): string[] {
  const red = redRunOf(pair);
  const figures = COLUMNS.flatMap(({ figure, text }) => {
    const ratio = meanRatioOf([pair], figure);
    if (ratio === null || red !== undefined) return ['', ''];
    return [SIDES.map((side) => text(medianOf(valuesOf(pair[side], figure)))).join(' → '), ratioText(ratio)];
  });
  const verdict = isMuchWorse(pair) ? `still over ${CELL_TOLERANCE * 100}% worse` : '';
  return [
    pair.cell.name,
    String(pair.now.length),
    ...figures,
    red === undefined ? verdict : `RED: ${red.red}`,
  ];
}

function meanRow(pairs: readonly Pair[]): string[] {
  const ratios = COLUMNS.flatMap(({ figure }) => ['', ratioText(meanRatioOf(pairs, figure))]);
  return ['geometric mean', '', ...ratios, pairedChecksOf(pairs).some(failsRun) ? 'FAILED' : 'passed'];
}

function ratioText(ratio: Ratio | null): string {
  if (ratio === null || Number.isNaN(ratio.value)) return '';
  const { value, error } = ratio;
  return `${value.toFixed(3)}${Number.isNaN(error) ? '' : ` ± ${(error * 100).toFixed(1)}%`}`;
}
