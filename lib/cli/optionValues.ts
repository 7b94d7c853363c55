import { isIP } from 'node:net';

import { MAX_INT } from '../common/delay';
import { excerpt } from '../common/excerpt';
import { hostProblem } from '../common/hosts';
import type { TopicPartition } from '../common/types';
import { isoDurationMs } from '../config/isoDuration';
import { usageError, type OptionName } from './options';

const DATE_TIME =
  /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(?:Z|UTC|([+-]\d\d)(?::?(\d\d))?)?)?$/i;
const SHORT_DURATION = /^(?=.)(?:(\d+)d ?)?(?:(\d+)h ?)?(?:(\d+)m(?:in)? ?)?(?:(\d+(?:\.\d+)?)s)?$/;
const UNITS_MS = [86_400_000, 3_600_000, 60_000, 1_000];

/** Where `consume` starts in each partition. */
export type Start =
  | 'smallest'
  | 'largest'
  | { readonly offset: number }
  | { readonly last: number }
  | { readonly timeMs: number };

function invalidValue(name: OptionName, text: string, expected: string): Error {
  return usageError(`--${name}: got ${excerpt(text)}; expected ${expected}`);
}

export function wholeNumber(name: OptionName, text: string, min?: number): number {
  const number = /^[+-]?\d+$/.test(text.trim()) ? Number(text) : Number.NaN;
  if (Number.isSafeInteger(number) && number >= (min ?? number)) return number;
  throw invalidValue(name, text, min === undefined ? 'a whole number' : `a whole number from ${min}`);
}

export function intervalMs(text: string, maxSeconds = 86_400): number {
  const seconds = Number(text.replace(/s$/, ''));
  if (seconds >= 0.1 && seconds <= maxSeconds) return seconds * 1000;
  throw invalidValue('interval', text, `seconds from 0.1 to ${maxSeconds}`);
}

export function portNumber(text: string): number {
  if (/^\d{1,5}$/.test(text.trim()) && Number(text) <= 65_535) return Number(text);
  throw invalidValue('port', text, 'a port from 1 to 65535, or 0 for a free one');
}

/** Validates a host name or IP address, and returns it in lower case and without the brackets of an IPv6 address. */
export function hostName(name: OptionName, text: string): string {
  const host = text
    .trim()
    .replace(/^\[(.*)]$/, '$1')
    .toLowerCase();
  if (isIP(host) !== 0 || hostProblem(host) === undefined) return host;
  throw invalidValue(name, text, 'one host name or IP address, without http:// and port');
}

export function dateTime(text: string): Date {
  const parsed = dateIn(text);
  if (parsed !== null) return parsed;
  throw invalidValue(
    'to-datetime',
    text,
    'a time such as 2026-03-01T08:00:00.000Z or 2026-03-01T09:00+01:00',
  );
}

export function durationMs(text: string): number {
  const ms = durationIn(text);
  if (ms === null) throw invalidValue('by-duration', text, 'a duration such as PT1H30M, P2D or 1h30m');
  return ms;
}

export function maxWaitMs(text: string): number {
  const ms = Math.ceil(durationIn(text) ?? 0);
  if (ms >= 1 && ms <= MAX_INT) return ms;
  throw invalidValue('max-wait', text, 'a duration such as 90s, 10m or PT1H, of at most 24 days');
}

/** Parses the values of `--commit-interval`, and returns the milliseconds by group. */
export function commitIntervals(texts: readonly string[]): ReadonlyMap<string, number> {
  const intervals = new Map<string, number>();
  for (const text of texts) {
    // A group's name may contain `=`, but a duration never does.
    const [, group, duration] = /^(.+?)\s*=([^=]*)$/s.exec(text) ?? [];
    if (group === undefined || duration === undefined)
      throw invalidValue('commit-interval', text, 'GROUP=DURATION, such as orders-export=1h');
    const ms = Math.ceil(durationIn(duration) ?? 0);
    if (ms === 0 || !Number.isSafeInteger(ms))
      throw invalidValue(
        'commit-interval',
        text,
        'a duration above 0 after the last "=", in whole numbers with lower-case units, such as 90s, 1h30m or PT1H',
      );
    if ((intervals.get(group) ?? ms) !== ms)
      throw usageError(`--commit-interval: group ${excerpt(group)} is given two different intervals`);
    intervals.set(group, ms);
  }
  return intervals;
}

/** Parses the value of `--offset`, which has the same syntax as kcat's `-o`. */
export function startPosition(text: string): Start {
  if (text === 'beginning') return 'smallest';
  if (text === 'end') return 'largest';
  const number = Math.abs(Number(text));
  if (/^-?\d+$/.test(text) && Number.isSafeInteger(number))
    return text.startsWith('-') ? { last: number } : { offset: number };
  // `s@` takes a Unix time in milliseconds. Reject a number that looks like seconds, because it would mean a time in
  // January 1970 and so select all messages.
  if (/^s@\d{9,10}$/.test(text)) throw invalidValue('offset', text, `milliseconds, not seconds: ${text}000`);
  const timeMs = text.startsWith('s@') ? timeIn(text.slice(2)) : Number.NaN;
  if (!Number.isNaN(timeMs)) return { timeMs: Math.max(0, timeMs) };
  throw invalidValue(
    'offset',
    text,
    'an offset, beginning, end, -N for the last N, or s@TIME, such as s@1772352000000, s@2026-03-01T08:00 or s@1h30m',
  );
}

/**
 * Parses a Unix time in milliseconds, a date, or a duration before now, and returns the time in milliseconds. Returns
 * NaN for other text.
 */
function timeIn(text: string): number {
  if (/^\d+$/.test(text)) return new Date(Number(text)).getTime();
  return (dateIn(text) ?? new Date(Date.now() - (durationIn(text) ?? Number.NaN))).getTime();
}

/**
 * Parses a date with an optional time, or returns null. The default time zone is UTC, as in kafka-consumer-groups.sh.
 */
function dateIn(text: string): Date | null {
  const [, day = '', time = '00:00', zoneHours = '+00', zoneMinutes = '00'] =
    DATE_TIME.exec(text.trim()) ?? [];
  const date = new Date(`${day}T${time}${zoneHours}:${zoneMinutes}`);
  // Check that the day exists, because `Date` would silently turn 30 February into 2 March.
  return day !== '' && !Number.isNaN(date.getTime()) && new Date(day).toISOString().startsWith(day)
    ? date
    : null;
}

function durationIn(text: string): number | null {
  const isoMs = isoDurationMs(text.trim());
  if (isoMs !== null) return isoMs < 0 ? null : isoMs;
  const match = SHORT_DURATION.exec(text.trim());
  return match && UNITS_MS.reduce((sum, unitMs, n) => sum + unitMs * Number(match[n + 1] ?? 0), 0);
}

/** Parses a `--topic` value: `orders`, `orders,payments`, or `orders:0,1` to select partitions. */
export function topicSelection(text: string): (string | TopicPartition)[] {
  if (!text.includes(':')) return topicNames(text);
  const [, topic, partitions] = /^([^:,]+):(\d{1,9}(?:, ?\d{1,9})*)$/.exec(text.trim()) ?? [];
  if (topic === undefined || partitions === undefined)
    throw invalidValue('topic', text, 'a topic, or one with partitions, such as orders:0,1');
  return partitions.split(',').map((partition) => ({ topic, partition: Number(partition) }));
}

export function topicNames(text: string): string[] {
  return text.split(',').map((name) => name.trim());
}
