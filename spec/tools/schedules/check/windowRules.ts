/**
 * The rules that only windows have. The other rules apply to windows too, because their messages count as processed
 * only when their call resolves.
 */
import {
  drainIsNotRecorded,
  earlyTimerMs,
  realServerSlackMs,
  stalledProcessEndsWindowLate,
  windowEndsBeforeResetOrError,
  windowTimerMs,
} from './exceptions';
import { TRANSIT_MS, type History } from './History';
import { lastOwnership, stoppedMs, type Ownership, type PartitionHistory } from './PartitionHistory';
import type { Rule, Violation } from './Violation';
import { joinedMs, partitionsOf, windowsOf, type Window } from './Window';

function violation(rule: Rule, { member, opened }: Window, atMs: number, what: string): Violation {
  return { rule, atMs, text: `window ${opened.window} of ${member} ${what}` };
}

/** Checks that a window ends when its period is over, when it is told to, or when a partition goes, and not before. */
export function* windowsEndInTime(
  history: History,
  partitions: readonly PartitionHistory[],
): Iterable<Violation> {
  const rule = 'windows end in time';
  const marginMs = windowTimerMs(history) + realServerSlackMs(history);
  const ownerships = partitions.flatMap((partition) => partition.ownerships);
  for (const window of windowsOf(history)) {
    const { opened, readMs, endingMs } = window;
    const owners = ownersOf(window, partitions);
    const toldMs = Math.min(opened.dueMs ?? Infinity, endingMs);
    const dueMs = Math.min(toldMs, ...owners.map((owner) => surelyStoppedMs(history, owner)));
    const lateMs = firstLateEventMs(history, window, dueMs, marginMs);
    if (lateMs !== undefined && !stalledProcessEndsWindowLate(history, window, dueMs, lateMs))
      yield violation(rule, window, dueMs, 'was still open after its end');
    const isEarly = !opened.hasUntil && readMs < Math.min(toldMs, ...owners.map(stoppedMs)) - marginMs;
    if (
      isEarly &&
      !windowEndsBeforeResetOrError(history, window, ownerships) &&
      !drainIsNotRecorded(history, window)
    )
      yield violation(rule, window, readMs, 'ended without a reason');
  }
}

/** By when the owner has stopped the partition. Its `stopMs` may be earlier, if a drain was meant for other partitions. */
function surelyStoppedMs(history: History, { member, end, toMs }: Ownership): number {
  if (end !== 'released') return toMs;
  const starts = history
    .of(member, 'drained', 'leaving')
    .flatMap((one) => (one.atMs > toMs ? [] : one.type === 'drained' ? one.sinceMs : one.atMs));
  return starts.length === 0 ? toMs : Math.max(...starts);
}

/** When the window got a batch after `dueMs`, or until when its reader had to wait for the end, if either has happened. */
function firstLateEventMs(
  history: History,
  window: Window,
  dueMs: number,
  marginMs: number,
): number | undefined {
  const { member, opened, deliveries, waits } = window;
  const killedMs = history.of(member, 'killed')[0]?.atMs ?? Infinity;
  // The first batch opens the window, even if its period is over a moment later.
  const batch = deliveries.find(({ atMs }) => atMs > Math.max(dueMs, opened.atMs) + marginMs);
  const wait = waits.find(
    ({ fromMs, toMs }) => Math.min(toMs, killedMs) > Math.max(fromMs, dueMs) + marginMs,
  );
  return batch?.atMs ?? (wait && Math.min(wait.toMs, killedMs));
}

/** Checks that nothing takes a partition or its position away from a window, unless it interrupts the call in time. */
export function* windowsAreAllOrNothing(
  history: History,
  partitions: readonly PartitionHistory[],
): Iterable<Violation> {
  const rule = 'windows are all or nothing';
  for (const { member, window, text, atMs } of history.all('window flaw'))
    yield { rule, atMs, text: `window ${window} of ${member} ${text}` };
  for (const window of windowsOf(history)) {
    const { member, interruptedMs, closedMs } = window;
    const owners = ownersOf(window, partitions);
    const untilMs = Math.min(interruptedMs, closedMs);
    for (const { partition, end, toMs } of owners)
      if (end !== 'killed' && toMs < untilMs - realServerSlackMs(history))
        yield violation(rule, window, toMs, `was not interrupted, although ${partition} was ${end}`);
    if (interruptedMs < Infinity && !owners.some((owner) => mayInterrupt(history, owner, interruptedMs)))
      yield violation(
        rule,
        window,
        interruptedMs,
        'was interrupted without a loss, and before the drain timeout',
      );
    for (const { name, seeks } of partitions) {
      const seek = seeks.find(
        (one) => one.member === member && one.atMs > joinedMs(window, name) && one.atMs < untilMs,
      );
      if (seek !== undefined) yield violation(rule, window, seek.atMs, `did not refuse a seek in ${name}`);
    }
  }
}

function mayInterrupt(history: History, { end, stopMs, toMs }: Ownership, atMs: number): boolean {
  const marginMs = TRANSIT_MS + earlyTimerMs(history);
  return (end === 'lost' && toMs <= atMs + marginMs) || stopMs + history.rules.drainMs <= atMs + marginMs;
}

/** The ownerships in which the window got its messages. */
function ownersOf(window: Window, partitions: readonly PartitionHistory[]): Ownership[] {
  return partitionsOf(window).flatMap((name) => {
    const { ownerships = [] } = partitions.find((one) => one.name === name) ?? {};
    return lastOwnership(ownerships, window.member, joinedMs(window, name)) ?? [];
  });
}
