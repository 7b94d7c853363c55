import type { ClientName } from '../clientTable';
import { rough, roughRate } from '../markdown';
import type { BenchResults, CellResult } from '../results';
import { medianIn, peakMib, speed } from '../throughput/medians';
import { LABELS, OURS } from './plan';

export const CHART_FILE = 'latest.svg';

/**
 * The chart's layout, in pixels. `line` is the height of one client's row. `label`, `bar` and `figure` are the widths
 * of the row's three parts.
 */
const SIZE = { margin: 20, top: 62, line: 17, label: 175, bar: 170, figure: 115 } as const;
const COLUMN = SIZE.label + SIZE.bar + SIZE.figure;

/**
 * The text color follows the browser's light or dark theme, but the page that embeds the chart may not. So the chart
 * draws its own background, which keeps the text readable.
 */
const STYLE = `
text { font: 12px system-ui, sans-serif; fill: #1f2328 }
.title { font-size: 16px }
.title, .strong { font-weight: bold }
.card { fill: #ffffff; stroke: #d0d7de }
.ours { fill: #0969da }
.theirs { fill: #9aa4af }
@media (prefers-color-scheme: dark) {
  text { fill: #e6edf3 }
  .card { fill: #0d1117; stroke: #3d444d }
  .ours { fill: #4493f8 }
  .theirs { fill: #656c76 }
}
`;

interface Bar {
  readonly client: ClientName;
  readonly label: string;
  /** NaN if one of the client's runs failed. */
  readonly perSecond: number;
  readonly mib: number;
}

/** Returns an SVG with one bar chart of the clients' throughput for each workload (cell), side by side. */
export function chartSvg({ cells, machine }: BenchResults): string {
  const shapes = cells.flatMap((cell, at) => panel(cell, SIZE.margin + at * COLUMN));
  const lines = Math.max(...cells.map((cell) => barsOf(cell).length + 1));
  const [width, height] = [
    2 * SIZE.margin + cells.length * COLUMN,
    SIZE.top + lines * SIZE.line + SIZE.margin,
  ];
  const title = 'Messages per second that one consumer reads, and its peak memory';
  return `${[
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img">`,
    `<title>${title}</title>`,
    `<style>${STYLE}</style>`,
    `<rect class="card" x="0.5" y="0.5" width="${width - 1}" height="${height - 1}" rx="6"/>`,
    `<text class="title" x="${SIZE.margin}" y="30">${title}</text>`,
    `<text x="${SIZE.margin}" y="48">Kafka 3.9.1, ${machine.cores} cores shared with the broker. Each column has its own scale.</text>`,
    ...shapes,
    '</svg>',
  ].join('\n')}\n`;
}

function panel(cell: CellResult, left: number): string[] {
  const fastest = Math.max(
    ...barsOf(cell)
      .map(({ perSecond }) => perSecond)
      .filter(Number.isFinite),
  );
  const size = cell.sizeBytes < 1024 ? `${cell.sizeBytes} B` : `${cell.sizeBytes / 1024} KiB`;
  const start = left + SIZE.label;
  const baselineOf = (line: number): number => SIZE.top + (line + 1) * SIZE.line - 4;
  return [
    `<text class="strong" x="${start}" y="${baselineOf(0)}">Values of ${size}</text>`,
    ...barsOf(cell).flatMap(({ client, label, perSecond, mib }, at) => {
      const y = baselineOf(at + 1);
      const hasFailed = Number.isNaN(perSecond);
      const length = hasFailed ? 0 : Math.max(1, Math.round((perSecond / fastest) * SIZE.bar));
      const figures = hasFailed ? 'FAILED' : `${roughRate(perSecond)}, ${rough(mib)} MiB`;
      const [bar, text] = client === OURS ? ['ours', ' class="strong"'] : ['theirs', ''];
      return [
        `<text${text} x="${start - 6}" y="${y}" text-anchor="end">${label}</text>`,
        `<rect class="${bar}" x="${start}" y="${y - 10}" width="${length}" height="12"/>`,
        `<text${text} x="${start + length + 5}" y="${y}">${figures}</text>`,
      ];
    }),
  ];
}

function barsOf(cell: CellResult): Bar[] {
  return LABELS.flatMap(([client, label]) => {
    const perSecond = medianIn(cell, client, speed);
    return perSecond === null
      ? []
      : [{ client, label, perSecond, mib: medianIn(cell, client, peakMib) ?? NaN }];
  });
}
