import { keyOf } from '../common/partitionNames';
import type { GroupDescription, GroupList, GroupSummary, PartitionDescription } from './types';

/** Two automatic commits of a ZooKeeper group, between which its lag always grows. */
const WINDOW_MS = 120_000;

interface Series {
  /** The lag within the window, oldest first. */
  readonly samples: { readonly atMs: number; readonly lag: number }[];
  /** The offset at which messages were first seen waiting. */
  waiting: { readonly sinceMs: number; readonly offset: number | null } | null;
}

/** Adds to each round of a watch what the earlier rounds show. */
export class LagHistory {
  /** Those of the last round and of this one. What a round does not have is forgotten. */
  #before = new Map<string, Series>();
  #series = new Map<string, Series>();

  ofList(list: GroupList, nowMs: number): GroupList {
    this.#nextRound();
    return { ...list, groups: list.groups.map((group) => this.#ofSummary(group, nowMs)) };
  }

  ofGroup(group: GroupDescription, nowMs: number): GroupDescription {
    this.#nextRound();
    return {
      ...this.#ofSummary(group, nowMs),
      partitions: group.partitions.map((row) => this.#ofPartition(row, nowMs)),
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

  #ofPartition(row: PartitionDescription, nowMs: number): PartitionDescription {
    const { lag, currentOffset: offset, store, marks } = row;
    if (lag === null) return row;
    const series = this.#add(`partition ${keyOf(row)} ${store}`, lag, nowMs);
    // The marker at the end of a transaction counts as lag, but is not a message.
    if (lag === 0 || (lag === 1 && row.lagSeconds === 0)) series.waiting = null;
    else if (series.waiting?.offset !== offset) series.waiting = { sinceMs: nowMs, offset };
    const stillMs = nowMs - (series.waiting?.sinceMs ?? nowMs);
    return {
      ...row,
      trend: trendOf(series),
      stillSeconds: Math.round(stillMs / 1000),
      marks: stillMs > 0 ? [...marks, 'standing-still'] : marks,
    };
  }

  #add(key: string, lag: number, atMs: number): Series {
    const series = this.#before.get(key) ?? { samples: [], waiting: null };
    this.#series.set(key, series);
    const { samples } = series;
    samples.push({ atMs, lag });
    while ((samples[1]?.atMs ?? atMs) <= atMs - WINDOW_MS) samples.shift();
    return series;
  }
}

function trendOf({ samples }: Series): number | null {
  const [first, last] = [samples[0], samples.at(-1)];
  if (first === undefined || last === undefined || first.atMs === last.atMs) return null;
  return Number((((last.lag - first.lag) * 1000) / (last.atMs - first.atMs)).toPrecision(3));
}
