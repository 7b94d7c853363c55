const NUMBER = '([+-]?\\d+)';
const TIME = `(?:T(?=.)(?:${NUMBER}H)?(?:${NUMBER}M)?(?:([+-]?\\d+(?:[.,]\\d{0,9})?)S)?)?`;
const DURATION = new RegExp(`^([+-]?)P(?=.)(?:${NUMBER}D)?${TIME}$`, 'i');
const UNITS_MS = [86_400_000, 3_600_000, 60_000, 1_000];

/**
 * Converts an ISO 8601 duration to milliseconds. Like Java's `Duration.parse`, it accepts days, hours, minutes and
 * seconds, each with an optional sign. Returns null for any other text.
 */
export function isoDurationMs(text: string): number | null {
  const [, sign, ...parts] = DURATION.exec(text) ?? [];
  if (sign === undefined) return null;
  const ms = UNITS_MS.reduce((sum, unitMs, n) => sum + unitMs * Number(parts[n]?.replace(',', '.') ?? 0), 0);
  if (!Number.isFinite(ms)) return null;
  return sign === '-' ? 0 - ms : ms;
}
