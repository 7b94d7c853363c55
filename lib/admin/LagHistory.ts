import { groupBy } from '../common/groupBy';
import { keyOf } from '../common/partitionNames';
import { worstFirst, type Reading, type Readings } from './describe';
import { judge, type Judgement, type Look } from './judge';
import type { GroupDescription, PartitionDescription } from './types';

/** Two automatic commits of a ZooKeeper group, between which its lag always grows. */
const WINDOW_MS = 120_000;
/** How long a group that is out of sight is remembered. */
const OUTAGE_MS = 3_600_000;

/** The lag within the window, oldest first. An object for each round would take much more memory. */
interface Samples {
  readonly times: readonly number[];
  readonly lags: readonly number[];
}

interface Past {
  readonly atMs: number;
  readonly judgement: Judgement | undefined;
  /** As of the last round in which the group was stable, unless it has been empty since. */
  readonly unsubscribed: readonly string[];
  readonly series: ReadonlyMap<string, Samples>;
}

/** Adds to each round of a watch what the earlier rounds show. */
export class LagHistory {
  readonly #groups = new Map<string, Past>();
  readonly #givenIntervalMs: number | undefined;

  constructor(commitIntervalMs?: number) {
    this.#givenIntervalMs = commitIntervalMs;
  }

  ofGroup(reading: Reading, atMs: number): GroupDescription {
    return this.#add(reading, atMs).description;
  }

  ofAll<All extends Readings>(all: All, atMs: number): All {
    const reports = all.reports.map((one) => this.#add(one, atMs));
    const keptMs = all.unlisted.length > 0 ? OUTAGE_MS : 0;
    for (const [group, past] of this.#groups) if (atMs - past.atMs > keptMs) this.#groups.delete(group);
    return { ...all, reports: reports.sort((a, b) => worstFirst(a.description, b.description)) };
  }

  #add(reading: Reading, atMs: number): Reading {
    const { description } = reading;
    const { group, state, members, lag, countedPartitions } = description;
    const past = this.#groups.get(group);
    const hasMembers = members > 0;
    const unsubscribed = reading.unsubscribed ?? (state === 'Empty' ? [] : (past?.unsubscribed ?? []));
    // Members do not commit to the store of a second row, nor to that of a stale offset.
    const inUse = groupBy(
      description.partitions.filter(({ marks }) => !marks.includes('stale-offset')),
      keyOf,
    );
    const looks = new Map<string, Look>();
    for (const [key, [row]] of inUse) {
      const isSubscribed = hasMembers && !unsubscribed.includes(row.topic);
      looks.set(key, { topic: row.topic, isSubscribed, position: positionOf(row, reading) });
    }
    const round = { atMs, hasMembers, looks, givenIntervalMs: this.#givenIntervalMs };
    const judgement = state === 'Unknown' ? undefined : judge(past?.judgement, round);

    const series = new Map<string, Samples>();
    const trendAt = (key: string, value: number | null): number | null => {
      if (value === null) return null;
      const samples = withSample(past?.series.get(key) ?? { times: [], lags: [] }, value, atMs);
      series.set(key, samples);
      return trendOf(samples);
    };
    const partitions = description.partitions.map((row): PartitionDescription => {
      const key = keyOf(row);
      const track = inUse.get(key)?.[0] === row ? judgement?.tracks.get(key) : undefined;
      return {
        ...row,
        trend: trendAt(`${key} ${row.store}`, row.lag),
        stillSeconds: track === undefined ? null : Math.round((atMs - (track.waitingSinceMs ?? atMs)) / 1000),
        marks: track?.verdict === 'stalled' ? [...row.marks, 'standing-still'] : row.marks,
      };
    });
    // A total of more or fewer partitions cannot be compared with the earlier ones, so it starts a new series.
    const trend = trendAt(`total of ${countedPartitions}`, lag);
    this.#groups.set(group, { atMs, judgement: judgement ?? past?.judgement, unsubscribed, series });
    const verdict = judgement?.verdict ?? 'unknown';
    return { ...reading, unsubscribed, description: { ...description, trend, verdict, partitions } };
  }
}

function positionOf(row: PartitionDescription, { isPartial }: Reading): Look['position'] {
  const { currentOffset: offset, logEndOffset: end, lag, lagSeconds, marks, error } = row;
  const isKnown = offset === null ? error === null && !isPartial : lag !== null;
  // Nothing waits either if the whole backlog was deleted, but the group has not read it.
  const isDone = lag === 0 || (lagSeconds === 0 && !marks.includes('out-of-range'));
  return end !== null && isKnown ? { offset, end, isDone } : null;
}

function withSample({ times, lags }: Samples, lag: number, atMs: number): Samples {
  let first = 0;
  while ((times[first + 1] ?? atMs) <= atMs - WINDOW_MS) first += 1;
  // After an outage, the figure from before it must not stand for the last two minutes.
  if (times.length > first + 1 && (times[first] ?? atMs) < atMs - 2 * WINDOW_MS) first += 1;
  return { times: times.slice(first).concat(atMs), lags: lags.slice(first).concat(lag) };
}

function trendOf({ times, lags }: Samples): number | null {
  const changeOf = (values: readonly number[]): number => (values.at(-1) ?? 0) - (values[0] ?? 0);
  return changeOf(times) === 0 ? null : Number(((changeOf(lags) * 1000) / changeOf(times)).toPrecision(3));
}
