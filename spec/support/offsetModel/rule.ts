/** The rule of resets and imports: a time or a file never moves a group past unread messages without `--skip-unread`. */
import type { Change, OffsetsFile } from './Change';
import { firstUnread, type LogOffset } from './Group';
import type { Log } from './Log';

/** What the command must do in each case. One partition that it must refuse decides for the whole command. */
export const CASES = {
  'a position that the user has named': 'accept',
  '--skip-unread': 'accept',
  'a time that skips nothing': 'accept',
  'a time that passes only markers and aborted messages': 'accept',
  'a time that passes only what retention has deleted': 'accept',
  'a time for a group without offsets': 'accept',
  'a time that skips unread messages': 'refuse',
  'a time that skips only an open transaction': 'refuse',
  'a time that skips what retention has left': 'refuse',
  'a file that skips nothing': 'accept',
  'a file of this log that skips': 'accept',
  'a file without log ids for a group without offsets': 'accept',
  'a file without log ids that skips unread messages': 'refuse',
  'an offset of a deleted topic that lands on the first message': 'accept',
  'an offset of a deleted topic that skips': 'refuse',
  'an offset of a deleted topic that rewinds': 'refuse',
  'an offset of a deleted topic for a group without offsets': 'refuse',
  'an offset beyond the end of unread messages': 'refuse',
  'a file without log ids that may be of a deleted topic': 'either',
  'an offset beyond the end that skips nothing': 'either',
} as const;

export type Case = keyof typeof CASES;

/** A change in one partition, from its first unread offset to the new one. */
interface Move {
  readonly log: Log;
  readonly target: LogOffset;
  readonly replaced: LogOffset | undefined;
  readonly from: number;
  readonly to: number;
  /** The offsets of the unread messages that it passes. */
  readonly skipped: readonly number[];
}

export function movesOf({ group, store, targets }: Change): Move[] {
  return Array.from(targets, ([log, target]) => {
    const replaced = group.replacedOffset(store, log);
    const [from, to] = [firstUnread(replaced, log), log.clamp(target.offset)];
    return { log, target, replaced, from, to, skipped: log.messages(from, to) };
  });
}

/** Returns what the command must do, and the cases that decide it. */
export function verdictOn(change: Change): { must: (typeof CASES)[Case]; cases: Case[] } {
  const all = [...new Set(movesOf(change).map((move) => caseOf(change, move)))];
  const must = (['refuse', 'either'] as const).find((one) => all.some((it) => CASES[it] === one)) ?? 'accept';
  return { must, cases: all.filter((it) => CASES[it] === must) };
}

function caseOf(change: Change, move: Move): Case {
  const { source, skipUnread } = change;
  if (source === 'position') return 'a position that the user has named';
  if (skipUnread === true) return beyondEnd(move) ?? '--skip-unread';
  return source === 'time' ? caseOfTime(change, move) : caseOfFile(change, source, move);
}

function caseOfTime({ group }: Change, { log, replaced, from, to, skipped }: Move): Case {
  const isOvertaken = replaced?.log === log && replaced.offset < log.start;
  if (skipped.length === 0) {
    if (to > from) return 'a time that passes only markers and aborted messages';
    return isOvertaken ? 'a time that passes only what retention has deleted' : 'a time that skips nothing';
  }
  if (group.visibleStores.every((store) => group.offsetsIn(store).length === 0))
    return 'a time for a group without offsets';
  if (skipped.every((offset) => log.entries[offset]?.transaction?.state === 'open'))
    return 'a time that skips only an open transaction';
  return isOvertaken ? 'a time that skips what retention has left' : 'a time that skips unread messages';
}

function caseOfFile({ group, store }: Change, { hasLogIds }: OffsetsFile, move: Move): Case {
  const { log, target, replaced, from, to, skipped } = move;
  const isNew = group.offsetsIn(store).length === 0;
  const isForeign = target.log !== log;
  // Without log ids, only the group's own offsets of the deleted topic show a recreation.
  const hasOldOffset = replaced !== undefined && replaced.log !== log;

  if (to === log.start)
    return isForeign
      ? 'an offset of a deleted topic that lands on the first message'
      : 'a file that skips nothing';
  if (isForeign && (hasLogIds || hasOldOffset)) {
    if (isNew) return 'an offset of a deleted topic for a group without offsets';
    return to > from
      ? 'an offset of a deleted topic that skips'
      : 'an offset of a deleted topic that rewinds';
  }
  if (hasLogIds) return skipped.length > 0 ? 'a file of this log that skips' : 'a file that skips nothing';
  if (target.offset <= log.end && skipped.length > 0 && !isNew)
    return 'a file without log ids that skips unread messages';
  if (isForeign || hasOldOffset)
    return beyondEnd(move) ?? 'a file without log ids that may be of a deleted topic';
  return skipped.length > 0
    ? 'a file without log ids for a group without offsets'
    : 'a file that skips nothing';
}

function beyondEnd({ log, target, skipped }: Move): Case | null {
  if (target.offset <= log.end) return null;
  return skipped.length > 0
    ? 'an offset beyond the end of unread messages'
    : 'an offset beyond the end that skips nothing';
}
