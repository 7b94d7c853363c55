import { clientNamed } from '../clientTable';
import { cellFailuresOf } from '../failures';
import { medianOf } from '../figures';
import { failsRun } from '../limits';
import { listText, othersText, rate, roughRange, table } from '../markdown';
import type { Report } from '../results';
import { peakMib, processorTime, speed, type Figure } from '../throughput/medians';
import { isClear, JUDGED, pairedChecksOf } from './checks';
import { meanRatioOf, valuesOf, type Ratio } from './ratios';
import { byClient, byTraffic, redRunOf, SIDES, type Pair, type PairedResults, type Traffic } from './results';

const COLUMNS: readonly { heading: string; figure: Figure; text: (value: number) => string }[] = [
  { heading: 'msg/s', figure: speed, text: rate },
  { heading: 'CPU µs/msg', figure: processorTime, text: (micros) => micros.toFixed(2) },
  { heading: 'peak MiB', figure: peakMib, text: (mib) => mib.toFixed(0) },
];
const HEADINGS = ['cell', 'rounds', ...COLUMNS.flatMap(({ heading }) => [heading, 'ratio']), 'verdict'];

export function pairedReport({ against, pairs }: PairedResults): Report {
  const cells = pairs.map(({ cell, client, before, now }) => ({
    ...cell,
    clients: [{ client, messages: cell.messages, runs: [...before, ...now] }],
  }));
  const details = [
    'Figures are medians, before → now. A ratio is the geometric mean of now / before in each round, ± its standard error.',
    'By default, the cells are shortened and include more warm-up, so their figures are not comparable with those of other parts.',
    othersText(cells),
    '',
    ...byClient(pairs).flatMap(([client, own]) => [
      `### ${clientNamed(client).title}`,
      '',
      ...table(
        HEADINGS,
        byTraffic(own).flatMap(([traffic, judged]) => [...judged.map(cellRow), meanRow(traffic, judged)]),
      ),
      '',
    ]),
  ];
  const changes = byTraffic(pairs).map(
    ([traffic, judged]) => `With ${traffic}, they have ${changesText(judged)}.`,
  );
  return {
    summary: [[`The loops are compared with commit ${against}.`, ...changes].join(' ')],
    details,
    checks: pairedChecksOf(pairs),
    failures: cellFailuresOf(cells),
  };
}

function changesText(pairs: readonly Pair[]): string {
  const changes = JUDGED.flatMap(({ name, figure }) => {
    const means = byClient(pairs).flatMap(([, own]) => meanRatioOf(own, figure)?.value ?? []);
    return means.length === 0 ? [] : `${roughRange(means)} times the ${name}`;
  });
  return listText(changes);
}

function cellRow(pair: Pair): string[] {
  const red = redRunOf(pair);
  const figures = COLUMNS.flatMap(({ figure, text }) => {
    const ratio = meanRatioOf([pair], figure);
    if (ratio === null || Number.isNaN(ratio.value)) return ['', ''];
    return [SIDES.map((side) => text(medianOf(valuesOf(pair[side], figure)))).join(' → '), ratioText(ratio)];
  });
  return [pair.cell.name, String(pair.now.length), ...figures, red === undefined ? '' : `RED: ${red.red}`];
}

function meanRow(traffic: Traffic, pairs: readonly Pair[]): string[] {
  const ratios = COLUMNS.flatMap(({ figure }) => ['', ratioText(meanRatioOf(pairs, figure))]);
  const checks = pairedChecksOf(pairs);
  const verdict = checks.some(failsRun) ? 'FAILED' : 'passed';
  return [`${traffic}, geometric mean`, '', ...ratios, isClear(checks) ? verdict : `${verdict} (uncertain)`];
}

function ratioText(ratio: Ratio | null): string {
  if (ratio === null || Number.isNaN(ratio.value)) return '';
  const { value, error } = ratio;
  return `${value.toFixed(3)}${Number.isNaN(error) ? '' : ` ± ${(error * 100).toFixed(1)}%`}`;
}
