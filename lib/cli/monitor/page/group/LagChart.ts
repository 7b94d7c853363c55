import uPlot from 'uplot';

import type { GroupView } from '../../views';
import { clock, count, shortCount } from '../format';
import { curveText } from '../parts/sparkline';

const FONT = '12px system-ui, sans-serif';
/** The allowed distances between ticks on the lag axis. None is below 1, because lags are whole numbers. */
const LAG_STEPS = Array.from({ length: 15 }, (_, power) =>
  [1, 2, 5].map((step) => step * 10 ** power),
).flat();
const TIME_STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600];

/** A chart of a group's total lag over time, with a vertical line wherever partition owners changed. */
export class LagChart {
  readonly element = document.createElement('div');
  /** The element that shows the lag and time under the mouse pointer. */
  readonly readout = document.createElement('span');
  #view: GroupView | null = null;
  #plot: uPlot | null = null;

  constructor() {
    this.element.className = 'chart';
    this.element.role = 'img';
    new ResizeObserver(() => this.#fit()).observe(this.element);
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.#plot?.redraw());
  }

  show(view: GroupView): void {
    if (view === this.#view) return;
    this.#view = view;
    this.element.ariaLabel = curveText(view.history.lags.filter((lag) => lag !== null));
    this.#plot?.setData(dataOf(view));
  }

  /** Removes the pointer's line and its readout. On a touch screen, no `mouseleave` event does that. */
  hidePointer(): void {
    this.#plot?.setCursor({ left: -1, top: -1 });
  }

  /**
   * Creates or resizes the plot. The constructor cannot create the plot, because the element has no size until it is in
   * the document.
   */
  #fit(): void {
    const size = { width: this.element.clientWidth, height: this.element.clientHeight };
    if (size.width === 0 || this.#view === null) return;
    if (this.#plot === null)
      this.#plot = new uPlot({ ...size, ...this.#options() }, dataOf(this.#view), this.element);
    else this.#plot.setSize(size);
  }

  #options(): Omit<uPlot.Options, 'width' | 'height'> {
    const axis = { stroke: color('--muted'), font: FONT, ticks: { show: false } };
    return {
      padding: [10, 28, 0, 0],
      pxAlign: false,
      legend: { show: false },
      cursor: { y: false, drag: { x: false, y: false } },
      scales: {
        x: { range: (_, min, max) => [Math.min(min, max - 1), max] },
        y: { range: (_plot, _min, max) => [0, Math.max(4, max * 1.08)] },
      },
      axes: [
        { ...axis, size: 30, space: 90, incrs: TIME_STEPS, grid: { show: false }, values: timeLabels },
        {
          ...axis,
          size: 52,
          space: 40,
          incrs: LAG_STEPS,
          grid: { stroke: color('--line'), width: 1 },
          values: (_, lags) => lags.map(shortCount),
        },
      ],
      series: [
        {},
        { stroke: color('--info'), fill: color('--area'), width: 2, points: { show: isSinglePoint } },
      ],
      hooks: { drawAxes: [(plot) => this.#drawChanges(plot)], setCursor: [(plot) => this.#readOut(plot)] },
    };
  }

  #drawChanges(plot: uPlot): void {
    const { ctx, bbox } = plot;
    ctx.save();
    ctx.strokeStyle = color('--muted')();
    ctx.lineWidth = devicePixelRatio;
    ctx.setLineDash([3 * devicePixelRatio, 3 * devicePixelRatio]);
    ctx.beginPath();
    for (const { atMs } of this.#view?.changes ?? []) {
      const x = Math.min(plot.valToPos(atMs / 1000, 'x', true), bbox.left + bbox.width);
      if (x < bbox.left) continue;
      ctx.moveTo(x, bbox.top);
      ctx.lineTo(x, bbox.top + bbox.height);
    }
    ctx.stroke();
    ctx.restore();
  }

  #readOut({ cursor, data: [times, lags] }: uPlot): void {
    const index = cursor.idx ?? -1;
    const seconds = times[index];
    this.readout.textContent =
      seconds === undefined ? '' : `${count(lags?.[index] ?? null)} at ${clock(seconds * 1000)}`;
  }
}

function dataOf({ history: { endMs, stepMs, lags } }: GroupView): uPlot.AlignedData {
  return [lags.map((_, index) => (endMs - (lags.length - 1 - index) * stepMs) / 1000), [...lags]];
}

/**
 * Returns a function that reads a CSS color variable. A canvas does not follow CSS, so every redraw must look up the
 * colors of the current light or dark scheme.
 */
function color(property: string): () => string {
  return () => getComputedStyle(document.body).getPropertyValue(property);
}

function timeLabels(_plot: uPlot, times: number[], _axis: number, _space: number, step: number): string[] {
  return times.map((seconds) => clock(seconds * 1000).slice(0, step < 60 ? undefined : -':00'.length));
}

function isSinglePoint({ data: [, lags = []] }: uPlot): boolean {
  return Array.from(lags).filter((lag) => lag !== null).length === 1;
}
