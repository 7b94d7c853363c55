/**
 * Works out which message or batch each `for await` loop had not finished at the time of a commit. The connector does not
 * reveal that, so it is derived from the order in which the application has recorded its deliveries and calls.
 */
import { TRANSIT_MS, type EntryOf, type History, type Request } from './History';
import { covers } from './timesWithoutDelivery';

export type CommitEntry = EntryOf<'call'> & { readonly request: Extract<Request, { kind: 'commit' }> };

/** A message or batch that a `for await` loop has received. `from` is inclusive, and `to` exclusive. */
export interface LoopItem {
  readonly member: string;
  readonly partition: string;
  readonly thread: string;
  readonly from: number;
  to: number;
  readonly deliveredMs: number;
  /** The application has finished the item and asked for the next one, or has left its loop. */
  end: EntryOf<'processed' | 'left at'> | null;
  /** The seek or reset that moved the partition's position while the item was unfinished. */
  supersededBy: EntryOf<'call ended' | 'reset'> | null;
  /** Whether the member has released or lost the partition while the item was unfinished. It may have got it back. */
  isGivenUp: boolean;
  /** The calls of `commitOffsets` that applied to the item's stream or partition while it was in progress. */
  readonly commitsDuring: CommitEntry[];
  /** The same for the calls after the loop was left, up to the member's next delivery from the partition. */
  readonly commitsAfter: CommitEntry[];
  /** The member's next item from the partition, unless this one was processed or superseded before. */
  next: LoopItem | null;
}

const cache = new WeakMap<History, readonly LoopItem[]>();

/** Returns the items of all `for await` loops. Those of each member are in the order of their delivery. */
export function loopItemsOf(history: History): readonly LoopItem[] {
  const items =
    cache.get(history) ??
    history
      .all('started')
      .flatMap(({ member, loop }) => (loop.startsWith('forEach') ? [] : itemsOf(history, member)));
  cache.set(history, items);
  return items;
}

/** Finds the item that a message belongs to. */
export function itemOf(
  items: readonly LoopItem[],
  { member, partition, offset, deliveredMs }: EntryOf<'processed' | 'left at'>,
): LoopItem | undefined {
  return items.findLast(
    (one) =>
      one.deliveredMs === deliveredMs &&
      one.member === member &&
      one.partition === partition &&
      one.from <= offset,
  );
}

export function offsetsOf({ from, to }: LoopItem): number[] {
  return Array.from({ length: to - from }, (_, n) => from + n);
}

/** Whether `stream.commitOffsets()` has declared the item done while it was in progress. */
export function isDeclaredDone(commits: readonly CommitEntry[]): boolean {
  return commits.some(({ request }) => request.form === 'stream');
}

/** Returns the calls in which the application has asked to commit the item's message at `offset`, although unfinished. */
export function commitsCovering(
  { partition, commitsDuring, commitsAfter }: LoopItem,
  offset: number,
): CommitEntry[] {
  return [...commitsDuring, ...commitsAfter].filter(({ request }, index) =>
    request.form === 'listed'
      ? (request.positions[partition] ?? 0) > offset
      : request.form === 'stream' && index < commitsDuring.length,
  );
}

const STEPS = [
  'assigned',
  'delivered',
  'processed',
  'left at',
  'call',
  'call ended',
  'reset',
  'released',
  'lost',
] as const;

function itemsOf(history: History, member: string): LoopItem[] {
  const items: LoopItem[] = [];
  /** The unfinished item and the consumer thread of each partition. */
  const unfinished = new Map<string, LoopItem>();
  const threads = new Map<string, string>();
  const commits: CommitEntry[] = [];
  /** The partition of each seek, by the id of its call. */
  const seeks = new Map<number, string>();
  const supersede = (by: LoopItem['supersededBy'], partition = ''): void => {
    const item = unfinished.get(partition);
    if (item !== undefined) item.supersededBy = by;
    unfinished.delete(partition);
  };

  for (const entry of history.of(member, ...STEPS)) {
    switch (entry.type) {
      case 'assigned':
        for (const { partition, thread } of entry.partitions) threads.set(partition, thread);
        break;
      case 'delivered': {
        const last = unfinished.get(entry.partition);
        if (last?.end === null && last.deliveredMs === entry.atMs) last.to = entry.offset + 1;
        else {
          const item = newItem(entry, threads.get(entry.partition) ?? '');
          item.commitsDuring.push(...commits.filter((call) => isJustBeforeBody(call, item, last)));
          if (last !== undefined) last.next = item;
          items.push(item);
          unfinished.set(entry.partition, item);
        }
        break;
      }
      case 'processed':
      case 'left at': {
        const item = itemOf(items, entry);
        if (item !== undefined) item.end = entry;
        if (entry.type === 'processed' && unfinished.get(entry.partition) === item)
          unfinished.delete(entry.partition);
        break;
      }
      case 'call':
        if (entry.request.kind === 'seek') seeks.set(entry.id, entry.request.partition);
        if (!isCommitEntry(entry)) break;
        commits.push(entry);
        for (const item of unfinished.values())
          if (appliesTo(entry, item))
            (item.end === null ? item.commitsDuring : item.commitsAfter).push(entry);
        break;
      case 'call ended':
        if (entry.error === null) supersede(entry, seeks.get(entry.id));
        break;
      case 'reset':
        supersede(entry, entry.partition);
        break;
      case 'released':
      case 'lost':
        for (const item of unfinished.values()) item.isGivenUp ||= entry.partitions.includes(item.partition);
    }
  }
  return items;
}

function newItem({ member, partition, offset, atMs }: EntryOf<'delivered'>, thread: string): LoopItem {
  return {
    member,
    partition,
    thread,
    from: offset,
    to: offset + 1,
    deliveredMs: atMs,
    end: null,
    supersededBy: null,
    isGivenUp: false,
    commitsDuring: [],
    commitsAfter: [],
    next: null,
  };
}

function appliesTo({ request }: CommitEntry, item: LoopItem): boolean {
  if (request.form === 'stream') return covers(request.stream, item);
  return request.form === 'connector' || item.partition in request.positions;
}

/**
 * A loop's body starts a few microtasks after the connector has handed out the item. A call in between is recorded before
 * the delivery, but its position already includes the item.
 */
function isJustBeforeBody(call: CommitEntry, item: LoopItem, last: LoopItem | undefined): boolean {
  return (
    item.deliveredMs - call.atMs < TRANSIT_MS &&
    (call.request.positions[item.partition] ?? 0) > item.from &&
    last?.commitsAfter.includes(call) !== true
  );
}

export function isCommitEntry(call: EntryOf<'call'>): call is CommitEntry {
  return call.request.kind === 'commit';
}
