/** The text shown for an unknown value. */
export const UNKNOWN = '–';

const WHOLE = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 });
const SHORT = new Intl.NumberFormat('en-US', { notation: 'compact', maximumSignificantDigits: 3 });
const CLOCK = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });

export function count(value: number | null): string {
  return value === null ? UNKNOWN : WHOLE.format(value);
}

/** Formats a number compactly, such as `12.3K`. */
export function shortCount(value: number): string {
  return SHORT.format(value);
}

/** Formats a lag with all its digits, or compactly if it is too large for a table column. */
export function lagCount(lag: number | null): string {
  return lag !== null && lag >= 1e8 ? shortCount(lag) : count(lag);
}

/** Formats a count with its noun, such as `1 member` or `2 members`. */
export function counted(value: number, noun: string): string {
  return `${count(value)} ${noun}${value === 1 ? '' : 's'}`;
}

/** Formats a duration, such as `45 s`, `12 min` or `3 h 5 min`. */
export function duration(seconds: number | null): string {
  if (seconds === null) return UNKNOWN;
  const whole = Math.max(0, Math.round(seconds));
  if (whole < 120) return `${whole} s`;
  const minutes = Math.round(whole / 60);
  if (minutes < 60) return `${minutes} min`;
  if (minutes < 48 * 60) return `${Math.floor(minutes / 60)} h${minutes % 60 ? ` ${minutes % 60} min` : ''}`;
  return `${count(minutes / (24 * 60))} days`;
}

/** Formats whole seconds without rounding them, such as `90 s` or `2 min 30 s`. */
export function exactDuration(seconds: number): string {
  const rest = seconds % (seconds < 48 * 3600 ? 60 : 24 * 3600);
  return seconds < 120 || rest === 0
    ? duration(seconds)
    : `${duration(seconds - rest)} ${exactDuration(rest)}`;
}

/** Formats a rate in messages per second with its sign, such as `+12/s`. */
export function rate(perSecond: number): string {
  const size = Math.abs(perSecond);
  return `${perSecond < 0 ? '−' : '+'}${size < 10 ? String(Number(size.toPrecision(2))) : shortCount(Math.round(size))}/s`;
}

/** Formats a time of day in the browser's time zone, such as `14:05:09`. */
export function clock(ms: number): string {
  return CLOCK.format(ms);
}
