/** Works out the course of each window of `forEachWindow` from the steps that the application has recorded. */
import type { Entry, EntryOf, History, Period } from './History';
import { isCommitEntry, type CommitEntry } from './LoopItem';
import { covers } from './timesWithoutDelivery';

/** A window and the call for it. If an event never happened, its time is Infinity. */
export interface Window {
  readonly opened: EntryOf<'window opened'>;
  readonly member: string;
  readonly deliveries: EntryOf<'delivered'>[];
  /** When the application called `end()` or aborted the loop's signal. */
  endingMs: number;
  /** When the reader saw the end. */
  readMs: number;
  /** When the call's `signal` was aborted. */
  interruptedMs: number;
  /** When the call resolved or rejected. */
  closedMs: number;
  /** Whether a second reader has begun. */
  isSpoiled: boolean;
  /** Whether the call has resolved after reading the window once to its end, without being interrupted. */
  isDone: boolean;
  /** The call of `stream.commitOffsets()` that has included the window, because it was read to its end. */
  declaredDone: CommitEntry | null;
  /** The calls of `commitOffsets` without a list that must leave the window out. */
  commitsDuring: CommitEntry[];
  /** The periods in which the reader waited for a batch or for the end. */
  readonly waits: { readonly fromMs: number; toMs: number }[];
  /** When the application started a new loop, because this window had made the last one reject. */
  restartedMs: number;
}

const cache = new WeakMap<History, readonly Window[]>();

export function windowsOf(history: History): readonly Window[] {
  const windows =
    cache.get(history) ??
    history
      .all('started')
      .flatMap(({ member, loop }) => (loop === 'forEachWindow' ? find(history, member) : []));
  cache.set(history, windows);
  return windows;
}

export function windowOf(history: History, { member, window }: EntryOf<'delivered'>): Window | undefined {
  if (window === undefined) return undefined;
  return windowsOf(history).find((one) => one.opened.window === window && one.member === member);
}

/** Whether the window's messages must come again, because its call has failed or was interrupted. */
export function isDiscarded({ isDone, declaredDone, closedMs, interruptedMs }: Window): boolean {
  return !isDone && declaredDone === null && Math.min(closedMs, interruptedMs) < Infinity;
}

export function partitionsOf({ deliveries }: Window): string[] {
  return [...new Set(deliveries.map(({ partition }) => partition))];
}

/** When the window got its first message of the partition. */
export function joinedMs({ deliveries }: Window, partition: string): number {
  return deliveries.find((one) => one.partition === partition)?.atMs ?? Infinity;
}

/**
 * The offsets of the partition that the window had by `byMs`. `from` is inclusive, and `to` exclusive. If the topic was
 * recreated during the window, only the messages of the new topic count.
 */
export function rangeOf(
  { deliveries }: Window,
  partition: string,
  byMs = Infinity,
): { readonly from: number; readonly to: number } | undefined {
  const offsets = deliveries.flatMap((one) =>
    one.partition === partition && one.atMs <= byMs ? one.offset : [],
  );
  const from = offsets.findLast((offset, index) => offset !== (offsets[index - 1] ?? NaN) + 1);
  return from === undefined ? undefined : { from, to: (offsets.at(-1) ?? from) + 1 };
}

/** Whether a seek or reset has moved the partition's position between the window's interruption and `byMs`. */
export function wasPassed(
  history: History,
  { member, interruptedMs }: Window,
  partition: string,
  byMs: number,
): boolean {
  const seeks = history
    .of(member, 'call')
    .flatMap(({ id, request }) => (request.kind === 'seek' && request.partition === partition ? id : []));
  return history
    .of(member, 'call ended', 'reset')
    .filter(({ atMs }) => atMs > interruptedMs && atMs <= byMs)
    .some((one) =>
      one.type === 'reset' ? one.partition === partition : one.error === null && seeks.includes(one.id),
    );
}

/** The periods in which the application kept the window's stream from delivering: by work, or by having no loop. */
export function busyPeriodsOf({ opened, waits, closedMs, restartedMs }: Window): Period[] {
  const starts = [opened.atMs, ...waits.map(({ toMs }) => toMs)];
  const endMs = restartedMs < Infinity ? restartedMs : closedMs;
  return starts
    .map((fromMs, index) => ({ fromMs, toMs: waits[index]?.fromMs ?? endMs }))
    .filter(({ fromMs }) => fromMs < Infinity);
}

function find(history: History, member: string): Window[] {
  const windows = new Map<number, Window>();
  const calls: CommitEntry[] = [];
  for (const entry of history.of(member, 'window opened', 'window', 'delivered', 'call')) {
    if (entry.type === 'window opened') windows.set(entry.window, newWindow(entry, calls));
    else if (entry.type !== 'call') {
      const window = windows.get(entry.window ?? NaN);
      if (window !== undefined) follow(window, entry);
    } else if (isCommitEntry(entry) && entry.request.form !== 'listed') {
      calls.push(entry);
      for (const window of windows.values()) followCommit(window, entry);
    }
  }
  return [...windows.values()];
}

function newWindow(opened: EntryOf<'window opened'>, calls: readonly CommitEntry[]): Window {
  return {
    opened,
    member: opened.member,
    deliveries: [],
    endingMs: Infinity,
    readMs: Infinity,
    interruptedMs: Infinity,
    closedMs: Infinity,
    isSpoiled: false,
    isDone: false,
    declaredDone: null,
    // The call starts a few microtasks after the connector has taken the first batch, and a commit may come in between.
    commitsDuring: calls.filter(({ atMs }) => atMs === opened.atMs),
    waits: [],
    restartedMs: Infinity,
  };
}

function follow(window: Window, entry: Extract<Entry, { type: 'delivered' | 'window' }>): void {
  const { atMs } = entry;
  const step = entry.type === 'window' ? entry.step : entry.type;
  const wait = window.waits.at(-1);
  if (entry.type === 'delivered' && window.deliveries.push(entry) === 1) {
    // Of the commits in the instant of the opening, only those that include the first batch came after it was taken.
    const { partition, offset } = entry;
    window.commitsDuring = window.commitsDuring.filter(
      ({ request }) => (request.positions[partition] ?? 0) > offset,
    );
  }
  if ((step === 'delivered' || step === 'read') && wait?.toMs === Infinity) wait.toMs = atMs;
  if (step === 'asked') window.waits.push({ fromMs: atMs, toMs: Infinity });
  if (step === 'ending') window.endingMs = Math.min(window.endingMs, atMs);
  if (step === 'read') window.readMs = atMs;
  if (step === 'read again') window.isSpoiled = true;
  if (step === 'interrupted') window.interruptedMs = atMs;
  if (step === 'done' || step === 'failed') window.closedMs = atMs;
  if (step === 'done') window.isDone = true;
  if (step === 'loop restarted') window.restartedMs = atMs;
}

function followCommit(window: Window, call: CommitEntry): void {
  const { request } = call;
  if (window.closedMs < Infinity || window.declaredDone !== null) return;
  const [first] = window.deliveries;
  const isOwn =
    request.form === 'stream' &&
    first !== undefined &&
    covers(request.stream, { partition: first.partition, thread: window.opened.thread });
  if (isOwn && window.readMs < Infinity && window.interruptedMs === Infinity && !window.isSpoiled)
    window.declaredDone = call;
  else window.commitsDuring.push(call);
}
