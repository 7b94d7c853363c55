/**
 * Cases in which the checker relaxes its rule "no call holds up a rebalance". Each allows a seek or commit to be still
 * pending at the drain timeout, when a rebalance stops waiting for the application's work.
 */
import { CALL_LIMIT_MS, type Call } from '../calls';
import { exception } from '../Exception';
import { TRANSIT_MS } from '../History';
import { realServerSlackMs } from './measurement';

/**
 * Allows a seek or commit to outlast the drain timeout if the call began less than 350 ms before that timeout.
 * Limit of the measurement: the call's requests alone may take that long, so there is no proof that the call was
 * waiting for the rebalance.
 */
export const callBeganJustBeforeTimeout = exception(
  (history, { atMs }: Call, timeoutMs: number) =>
    atMs > timeoutMs - CALL_LIMIT_MS - realServerSlackMs(history),
);

/**
 * Allows a seek or commit from a loop body to outlast the drain timeout, if the rebalance stopped waiting for that loop
 * body before the timeout. The call then waits for the rebalance to end, and holds nothing up. The drain must have ended
 * during the call, or the body's partition must have been released before the call.
 */
export const drainStopsWaitingForCaller = exception(
  (history, { member, origin, atMs }: Call, sinceMs: number) => {
    const drain = history.of(member, 'drained').find((one) => one.sinceMs === sinceMs);
    if (origin.place !== 'work' || drain === undefined) return false;
    const isReleased = history
      .of(member, 'released')
      .some((one) => one.atMs >= drain.atMs && one.atMs < atMs && one.partitions.includes(origin.partition));
    return (drain.atMs >= atMs || isReleased) && drain.atMs < sinceMs + history.rules.drainMs - TRANSIT_MS;
  },
);

/** The highest network delay per frame at which all requests of a call are sure to finish within `CALL_LIMIT_MS`. */
const FAST_FRAME_MS = 5;

/**
 * Allows a call to outlast the drain timeout if the schedule gives its member a slow network or slow writes.
 * Slow writes delay a commit, and also a seek whose read from ZooKeeper is queued behind a commit.
 * Limit of the measurement: the history does not show whether the call was waiting for a response or for the rebalance.
 */
export const callWaitsOnSlowNetwork = exception((history, { member, request, atMs }: Call) => {
  const { frameMs = 0, writeMs = 0 } = history.traitsOf(member)?.latency ?? {};
  const isBehindWrite = history
    .of(member, 'commit')
    .some((one) => one.store === 'zookeeper' && one.sentMs <= atMs && one.atMs > atMs);
  return frameMs > FAST_FRAME_MS || (writeMs > 0 && (request.kind === 'commit' || isBehindWrite));
});

/**
 * Allows a call to outlast the drain timeout if the member or a server had a fault that can make requests fail. A fault
 * counts from one session timeout before the call until the drain timeout.
 * Limit of the measurement: the history does not show whether the call was waiting for a response or for the rebalance.
 */
export const callWaitsDuringFault = exception((history, { member, atMs }: Call, timeoutMs: number) =>
  history.wasCutOff(member, { fromMs: atMs - history.rules.sessionMs, toMs: timeoutMs }, 'kafka'),
);
