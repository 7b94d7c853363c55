import { keyOf } from '../common/partitionNames';
import type { Survey } from './survey';
import type { GroupDescription, GroupList, GroupSummary, PartitionDescription } from './types';

/** Two automatic commits of a ZooKeeper group, between which its lag always grows. */
const WINDOW_MS = 120_000;
/** The longest of the usual defaults: of ZooKeeper groups and Kafka Connect. ZooKeeper and brokers do not know it. */
const DEFAULT_COMMIT_INTERVAL_MS = 60_000;
/** A rebalance or a large batch delays a commit, however short the interval is. */
const MIN_STILL_MS = 30_000;

interface Series {
  /** The lag within the window, oldest first. */
  readonly samples: { readonly atMs: number; readonly lag: number }[];
  /** The offset at which messages were first seen waiting. */
  waiting: { readonly sinceMs: number; readonly offset: number | null } | null;
  /** How long they had waited for the last commit. */
  lastWaitMs: number;
}

/** Adds to each round of a watch what the earlier rounds show. */
export class LagHistory {
  /** Those of the last round and of this one. What a round does not have is forgotten. */
  #before = new Map<string, Series>();
  #series = new Map<string, Series>();
  readonly #commitIntervalMs: number;

  constructor(commitIntervalMs = DEFAULT_COMMIT_INTERVAL_MS) {
    this.#commitIntervalMs = commitIntervalMs;
  }

  ofList(list: GroupList, nowMs: number): GroupList {
    this.#nextRound();
    return { ...list, groups: list.groups.map((group) => this.#ofSummary(group, nowMs)) };
  }

  ofGroup(group: GroupDescription, nowMs: number): GroupDescription {
    this.#nextRound();
    return this.#ofDescription(group, nowMs);
  }

  ofSurvey(survey: Survey, nowMs: number): Survey {
    this.#nextRound();
    return {
      ...survey,
      reports: survey.reports.map((one) => ({
        ...one,
        description: this.#ofDescription(one.description, nowMs),
      })),
    };
  }

  #ofDescription(group: GroupDescription, nowMs: number): GroupDescription {
    return {
      ...this.#ofSummary(group, nowMs),
      partitions: group.partitions.map((row, n, rows) => {
        // Members do not commit to the store of a second row, nor to that of a stale offset.
        const before = rows[n - 1];
        const isSecond = before !== undefined && keyOf(before) === keyOf(row);
        return this.#ofPartition(row, !isSecond && !row.marks.includes('stale-offset'), nowMs);
      }),
    };
  }

  #nextRound(): void {
    this.#before = this.#series;
    this.#series = new Map();
  }

  /** A total of more or fewer partitions cannot be compared with the earlier ones, so it starts a new series. */
  #ofSummary<G extends GroupSummary>(group: G, nowMs: number): G {
    if (group.lag === null) return group;
    return {
      ...group,
      trend: trendOf(this.#add(`group ${group.countedPartitions} ${group.group}`, group.lag, nowMs)),
    };
  }

  #ofPartition(row: PartitionDescription, isInUse: boolean, nowMs: number): PartitionDescription {
    const { lag, currentOffset: offset, store, marks } = row;
    if (lag === null) return row;
    const series = this.#add(`partition ${keyOf(row)} ${store} ${row.group}`, lag, nowMs);
    const { waiting } = series;
    if (waiting !== null && waiting.offset !== offset) series.lastWaitMs = nowMs - waiting.sinceMs;
    // The markers at the ends of transactions count as lag, but are not messages, and have no age.
    if (lag === 0 || row.lagSeconds === 0) series.waiting = null;
    else if (waiting?.offset !== offset) series.waiting = { sinceMs: nowMs, offset };
    const stillMs = nowMs - (series.waiting?.sinceMs ?? nowMs);
    const thresholdMs = Math.max(MIN_STILL_MS, 2 * this.#commitIntervalMs, 2 * series.lastWaitMs);
    return {
      ...row,
      trend: trendOf(series),
      stillSeconds: Math.round(stillMs / 1000),
      marks: isInUse && stillMs > thresholdMs ? [...marks, 'standing-still'] : marks,
    };
  }

  #add(key: string, lag: number, atMs: number): Series {
    const series = this.#before.get(key) ?? { samples: [], waiting: null, lastWaitMs: 0 };
    this.#series.set(key, series);
    const { samples } = series;
    samples.push({ atMs, lag });
    while ((samples[1]?.atMs ?? atMs) <= atMs - WINDOW_MS) samples.shift();
    // After an outage, the figure from before it must not stand for the last two minutes.
    if (samples.length > 2 && (samples[0]?.atMs ?? atMs) < atMs - 2 * WINDOW_MS) samples.shift();
    return series;
  }
}

function trendOf({ samples }: Series): number | null {
  const [first, last] = [samples[0], samples.at(-1)];
  if (first === undefined || last === undefined || first.atMs === last.atMs) return null;
  return Number((((last.lag - first.lag) * 1000) / (last.atMs - first.atMs)).toPrecision(3));
}
