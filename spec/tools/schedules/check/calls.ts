import type { EntryOf, History, Period } from './History';
import { lateCommitsOf } from './lateCommits';
import { isDeclaredDone, loopItemsOf, type CommitEntry } from './LoopItem';
import { partitionsOf, rangeOf, wasPassed, windowsOf, type Window } from './Window';

/** A seek or commit that lasts longer than this counts as slow. On a fast network, its requests take far less time. */
export const CALL_LIMIT_MS = 350;

/**
 * One seek or `commitOffsets` call that a member's application has made, with its outcome. The positions of a commit
 * are those that the call must store, so they leave out the unfinished messages that it does not cover.
 */
export interface Call extends EntryOf<'call'> {
  /** The entry that records the call, for comparing its order with other entries of the same instant. */
  readonly entry: EntryOf<'call'>;
  /** When the call resolved or rejected; Infinity if it did neither. */
  readonly endMs: number;
  readonly hasResolved: boolean;
  /** The error's code and message if the call has rejected; otherwise null. */
  readonly error: string | null;
  /** The partition's position after the call, if the call named a single partition that the member still owns. */
  readonly position: number | undefined;
}

export type CommitCall = Call & { readonly request: { readonly kind: 'commit' } };

export function isCommit(call: Call): call is CommitCall {
  return call.request.kind === 'commit';
}

/**
 * The start and end time of each `commitOffsets` call or late commit in which the member had to store this offset for
 * the partition.
 */
export function callsFor(
  history: History,
  { member, partition, offset }: Pick<EntryOf<'commit'>, 'member' | 'partition' | 'offset'>,
): Period[] {
  const calls = callsOf(history)
    .filter(isCommit)
    .filter((one) => one.member === member && one.request.positions[partition] === offset);
  return [
    ...calls.map(({ atMs, endMs }) => ({ fromMs: atMs, toMs: endMs })),
    ...lateCommitsOf(history).filter(
      (one) => one.member === member && one.partition === partition && one.offset === offset,
    ),
  ];
}

const cache = new WeakMap<History, readonly Call[]>();

export function callsOf(history: History): readonly Call[] {
  const calls = cache.get(history) ?? findCalls(history);
  cache.set(history, calls);
  return calls;
}

function findCalls(history: History): Call[] {
  const ends = new Map(history.all('call ended').map((end) => [`${end.member} ${end.id}`, end]));
  const lowered = positionsBeforeUnfinished(history);
  return history.all('call').map((call) => {
    const end = ends.get(`${call.member} ${call.id}`);
    const { atMs: endMs = Infinity, error = null, position } = end ?? {};
    const request =
      call.request.kind === 'commit'
        ? { ...call.request, positions: { ...call.request.positions, ...lowered.get(call) } }
        : call.request;
    return { ...call, entry: call, request, endMs, hasResolved: end?.error === null, error, position };
  });
}

/**
 * For each commit without arguments, returns the partitions in which it must stop before an unfinished message, with
 * that message's offset. Only `stream.commitOffsets()` covers such a message, and only while it is in progress. It covers a
 * window once that has been read to its end.
 */
function positionsBeforeUnfinished(history: History): Map<EntryOf<'call'>, Record<string, number>> {
  const lowered = new Map<EntryOf<'call'>, Record<string, number>>();
  for (const { partition, from, to, commitsDuring, commitsAfter } of loopItemsOf(history)) {
    for (const [index, call] of [...commitsDuring, ...commitsAfter].entries()) {
      if (isDeclaredDone(commitsDuring.slice(0, index + 1))) break;
      if (call.request.form !== 'listed' && call.request.positions[partition] === to)
        lowered.set(call, { ...lowered.get(call), [partition]: from });
    }
  }
  for (const window of windowsOf(history)) {
    for (const call of window.commitsDuring) {
      for (const partition of partitionsOf(window)) {
        const from = startOfIncluded(history, window, call, partition);
        if (from !== undefined) lowered.set(call, { ...lowered.get(call), [partition]: from });
      }
    }
  }
  return lowered;
}

/**
 * Returns the window's first offset in the partition, if the call's position includes the window. After an interruption,
 * the partition may have come back at another position, or a seek or reset may have moved it.
 */
function startOfIncluded(
  history: History,
  window: Window,
  call: CommitEntry,
  partition: string,
): number | undefined {
  const range = rangeOf(window, partition, call.atMs);
  const position = call.request.positions[partition] ?? -1;
  if (range === undefined || position <= range.from || position > range.to) return undefined;
  if (call.atMs <= window.interruptedMs) return range.from;
  return position === range.to && !wasPassed(history, window, partition, call.atMs) ? range.from : undefined;
}
