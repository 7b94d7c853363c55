import type { GroupDescription } from '../../admin/types';
import { groupBy } from '../../common/groupBy';
import { keyOf, without } from '../../common/partitionNames';
import { HISTORY_MS } from './LagSeries';
import type { Move, OwnerChange } from './views';

/**
 * The size limits for one entry of a group's `OwnerLog` and for the whole log, in characters of JSON. They bound the
 * memory that the monitor needs for a large group that keeps rebalancing.
 */
const CHANGE_CHARS = 4_000;
const LOG_CHARS = 20_000;

type Owners = Pick<GroupDescription, 'consumers' | 'partitions'>;

/**
 * A size-limited log of the changes to a group's members and partition owners in the last hour. It misses a member that
 * joins and leaves again between two polls.
 */
export class OwnerLog {
  /** The logged changes, newest first. */
  #entries: { readonly change: OwnerChange; readonly chars: number }[] = [];

  get changes(): OwnerChange[] {
    return this.#entries.map(({ change }) => change);
  }

  compare(before: Owners, now: Owners, atMs: number): void {
    const change = changeOf(before, now, atMs);
    if (change !== null) this.#entries.unshift({ change, chars: JSON.stringify(change).length });
    let used = 0;
    this.#entries = this.#entries.filter(
      (entry) => (used += entry.chars) <= LOG_CHARS && entry.change.atMs > atMs - HISTORY_MS,
    );
  }
}

function changeOf(before: Owners, now: Owners, atMs: number): OwnerChange | null {
  let room = CHANGE_CHARS;
  let omitted = 0;
  const fits = (item: string | Move): boolean => {
    const chars = JSON.stringify(item).length;
    if (chars > room) {
      omitted += 1;
      return false;
    }
    room -= chars;
    return true;
  };
  const joined = newMembers(before, now).filter(fits);
  const left = newMembers(now, before).filter(fits);
  const moves = movesOf(before, now).filter(fits);
  return joined.length + left.length + moves.length + omitted > 0
    ? { atMs, joined, left, moves, omitted }
    : null;
}

function newMembers(before: Owners, now: Owners): string[] {
  const known = new Set(before.consumers.map(({ consumerId }) => consumerId));
  return now.consumers.map(({ consumerId }) => consumerId).filter((id) => !known.has(id));
}

function movesOf(before: Owners, now: Owners): Move[] {
  const owners = new Map(before.partitions.map((row) => [keyOf(row), row.owner]));
  // A partition without a committed offset can disappear from the group's description when its owner leaves. Record
  // that as a change from its previous owner to no owner.
  const dropped = without(before.partitions, now.partitions).map((row) => ({ ...row, owner: null }));
  const moved = [...now.partitions, ...dropped].flatMap((row) => {
    const from = owners.get(keyOf(row)) ?? null;
    return from === row.owner ? [] : { from, to: row.owner, topic: row.topic, partition: row.partition };
  });
  const alike = groupBy(moved, ({ from, to, topic }) => JSON.stringify([from, to, topic]));
  return Array.from(alike.values(), (some) => {
    const [{ from, to, topic }] = some;
    return { from, to, topic, partitions: rangesOf(some.map(({ partition }) => partition)) };
  });
}

function rangesOf(partitions: readonly number[]): string {
  const ranges: [from: number, to: number][] = [];
  for (const partition of [...new Set(partitions)].sort((a, b) => a - b)) {
    const range = ranges.at(-1);
    if (range?.[1] === partition - 1) range[1] = partition;
    else ranges.push([partition, partition]);
  }
  return ranges.map(([from, to]) => (from === to ? from : `${from}-${to}`)).join(', ');
}
