/**
 * Cases in which the checker relaxes its rules because clocks and recorded times are inexact. Most apply to several
 * rules.
 */
import { exception, tolerance } from '../Exception';
import { TRANSIT_MS, type History, type Period, type Rules } from '../History';

/**
 * On real servers, adds 30 s to each time limit. Also allows 30 s of extra error when the checker compares times from
 * different processes.
 * Limit of the measurement: a busy machine can delay both a real process and the history entries that the process
 * sends.
 */
export const realServerSlackMs = tolerance(({ rules }) => rules.slackMs);

/**
 * Allows two events that are up to 1 ms apart to be recorded in the wrong order, such as a request and the release of a
 * partition just after it.
 * Limit of the measurement: a request is recorded only when it reaches the proxy, and an application sees a result a
 * moment late.
 */
export const transitMs = tolerance(() => TRANSIT_MS);

/**
 * Allows an error of 1 ms when a member looks up the offset for a timestamp, or the end offset of a log. The result may
 * include or omit the messages that were written within that millisecond.
 * Limit of the measurement: timestamps have whole milliseconds, while the history has fractions.
 */
export const timestampRoundingMs = tolerance(() => 1);

/**
 * On real servers, allows a lost partition, a failed commit or a rejected call if the member, its proxies or a server
 * stalled for a second or more. Such a stall has the same effects as an injected fault.
 * Limit of the measurement: a busy machine causes stalls that the schedule has not planned.
 */
export const realProcessHasStalled = exception(
  (history, member: string, { fromMs, toMs }: Period, store: Rules['store']) =>
    history.rules.slackMs > 0 &&
    history.all('stalled').some((stall) => {
      if (stall.sinceMs > toMs || stall.atMs < fromMs) return false;
      if (stall.of === 'member') return 'member' in stall && stall.member === member;
      // A server's stall excuses every member, even if only one member's request revealed the stall.
      return stall.of !== 'kafka' || store !== 'zookeeper';
    }),
);

/**
 * Whether an injected fault or an unplanned stall in `period` can explain why the member's requests to `store` failed.
 */
export function hadFaultOrStall(
  history: History,
  member: string,
  period: Period,
  store: Rules['store'],
): boolean {
  return history.wasCutOff(member, period, store) || realProcessHasStalled(history, member, period, store);
}
