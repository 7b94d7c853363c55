import { fractionsOf, type Sparkline, type TimeAxis } from '../../views';
import { h, type Markup } from '../dom/markup';
import { duration, shortCount } from '../format';

const HEIGHT = 100;

/** Renders a small chart of the lag, scaled from 0 to its own maximum. */
export function sparkline(curve: Sparkline): Markup {
  const fractions = fractionsOf(curve);
  const [peak] = curve;
  const heights = fractions.map((fraction) =>
    fraction === null ? null : Math.round(HEIGHT * (1 - fraction)),
  );
  let line = '';
  let area = '';
  heights.forEach((y, x) => {
    if (y === null) return;
    const isFirst = (heights[x - 1] ?? null) === null;
    const isLast = (heights[x + 1] ?? null) === null;
    // The zero-length segment `h0` makes an isolated point visible as a dot.
    line += isFirst ? `M${x} ${y}h0` : `L${x} ${y}`;
    area += `${isFirst ? `M${x} ${HEIGHT}` : ''}L${x} ${y}${isLast ? `V${HEIGHT}Z` : ''}`;
  });
  const label = curveText(fractions.flatMap((fraction) => (fraction === null ? [] : [fraction * peak])));
  const viewBox = `0 0 ${Math.max(1, fractions.length - 1)} ${HEIGHT}`;
  return h(
    'span.sparkline',
    { role: 'img', 'aria-label': label, title: label },
    h(
      'svg',
      { viewBox, preserveAspectRatio: 'none', 'aria-hidden': 'true' },
      h('path.area', { d: area }),
      h('path.line', { d: line }),
    ),
  );
}

/** Describes a lag curve in words, for screen readers and tooltips. */
export function curveText(lags: readonly number[]): string {
  if (lags.length === 0) return 'No curve yet';
  const about = (lag = 0): string => shortCount(Math.round(lag));
  return `Lag from ${about(lags[0])} to ${about(lags.at(-1))}, at most ${about(Math.max(...lags))}`;
}

/** Describes the time range of a chart, such as `Last 12 min`. */
export function spanText({ stepMs }: TimeAxis, points: number): string {
  const seconds = (stepMs * Math.max(1, points - 1)) / 1000;
  return seconds >= 58 * 60 ? 'Last hour' : `Last ${duration(Math.max(1, seconds))}`;
}
