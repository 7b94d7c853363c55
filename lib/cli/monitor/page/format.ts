/** Stands for a figure that is unknown. */
export const UNKNOWN = '–';

const WHOLE = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 });
const SHORT = new Intl.NumberFormat('en-US', { notation: 'compact', maximumSignificantDigits: 3 });
const CLOCK = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });

export function count(value: number | null): string {
  return value === null ? UNKNOWN : WHOLE.format(value);
}

/** Such as `12.3K`. */
export function shortCount(value: number): string {
  return SHORT.format(value);
}

/** In full as long as that fits into a column. */
export function lagCount(lag: number | null): string {
  return lag !== null && lag >= 1e8 ? shortCount(lag) : count(lag);
}

/** Such as `1 member` and `2 members`. */
export function counted(value: number, noun: string): string {
  return `${count(value)} ${noun}${value === 1 ? '' : 's'}`;
}

/** Such as `45 s`, `12 min` and `3 h 5 min`. */
export function duration(seconds: number | null): string {
  if (seconds === null) return UNKNOWN;
  const whole = Math.max(0, Math.round(seconds));
  if (whole < 120) return `${whole} s`;
  const minutes = Math.round(whole / 60);
  if (minutes < 60) return `${minutes} min`;
  if (minutes < 48 * 60) return `${Math.floor(minutes / 60)} h${minutes % 60 ? ` ${minutes % 60} min` : ''}`;
  return `${count(minutes / (24 * 60))} days`;
}

/** Messages per second, with their sign. */
export function rate(perSecond: number): string {
  const size = Math.abs(perSecond);
  return `${perSecond < 0 ? '−' : '+'}${size < 10 ? String(Number(size.toPrecision(2))) : shortCount(Math.round(size))}/s`;
}

/** Such as `14:05:09`, in the browser's time zone. */
export function clock(ms: number): string {
  return CLOCK.format(ms);
}
