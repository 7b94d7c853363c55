/** Exceptions for the limits of clocks and recordings. Most of them apply to several rules. */
import { exception, tolerance } from '../Exception';
import { TRANSIT_MS, type History, type Period, type Rules } from '../History';

/**
 * On real servers, adds 30 s to time limits, and to the margin with which times from different processes are compared.
 * Limit of the measurement: a busy machine can hold up a real process, and the records that it sends.
 */
export const realServerSlackMs = tolerance(({ rules }) => rules.slackMs);

/**
 * Allows two events to be recorded up to 1 ms apart in the wrong order, such as a request and the release that followed
 * it.
 * Limit of the measurement: a proxy records a request when it arrives there, and an application sees a result a moment
 * late.
 */
export const transitMs = tolerance(() => TRANSIT_MS);

/**
 * Allows a search by time, or for the end of a log, to be off by the messages that were written within 1 ms.
 * Limit of the measurement: timestamps have whole milliseconds, while the history has fractions.
 */
export const timestampRoundingMs = tolerance(() => 1);

/**
 * Treats a stall of a second or more in a real member, its proxies or a server like a fault: it excuses a lost
 * partition, a failed commit or a rejected call.
 * Limit of the measurement: a busy machine causes stalls that the schedule has not planned.
 */
export const realProcessHasStalled = exception(
  (history, member: string, { fromMs, toMs }: Period, store: Rules['store']) =>
    history.rules.slackMs > 0 &&
    history.all('stalled').some((stall) => {
      if (stall.sinceMs > toMs || stall.atMs < fromMs) return false;
      if (stall.of === 'member') return 'member' in stall && stall.member === member;
      // A server stalls for all members, even if only one of them had a request there.
      return stall.of !== 'kafka' || store !== 'zookeeper';
    }),
);

/** Whether a fault or stall can explain that the member's requests to that store have failed in the period. */
export function hadFaultOrStall(
  history: History,
  member: string,
  period: Period,
  store: Rules['store'],
): boolean {
  return history.wasCutOff(member, period, store) || realProcessHasStalled(history, member, period, store);
}
