/**
 * `connector.commitOffsets()` leaves out a message that a `for await` loop is processing. The *late commit* stores that
 * message when its loop asks for the next one.
 *
 * A window is committed in the same way when its call resolves. With automatic commits, the application need not ask for that.
 */
import { commitLimitMs, type History, type Period } from './History';
import { loopItemsOf } from './LoopItem';
import { partitionsOf, rangeOf, windowsOf } from './Window';

/** A late commit that is due at `fromMs`, and whose requests may be sent until `toMs`. */
export interface LateCommit extends Period {
  readonly member: string;
  readonly partition: string;
  readonly offset: number;
  /** Whether the member has given up the partition during the work. It then commits only if it has got it back. */
  readonly isGivenUp: boolean;
  /** False for the automatic commit of a window. */
  readonly isAskedFor: boolean;
}

const cache = new WeakMap<History, readonly LateCommit[]>();

export function lateCommitsOf(history: History): readonly LateCommit[] {
  const found = cache.get(history) ?? [...commitsOfItems(history), ...commitsOfWindows(history)];
  cache.set(history, found);
  return found;
}

function commitsOfItems(history: History): LateCommit[] {
  return loopItemsOf(history).flatMap(
    ({ member, partition, to, end, supersededBy, isGivenUp, commitsDuring }) => {
      const isAskedFor = commitsDuring.some(({ request }) => request.form === 'connector');
      if (!isAskedFor || supersededBy !== null || end?.type !== 'processed') return [];
      const toMs = end.atMs + commitLimitMs(history.rules);
      return { member, partition, offset: to, isGivenUp, isAskedFor, fromMs: end.atMs, toMs };
    },
  );
}

function commitsOfWindows(history: History): LateCommit[] {
  return windowsOf(history).flatMap((window) => {
    const { member, isDone, closedMs, commitsDuring } = window;
    const isAskedFor = commitsDuring.some(({ request }) => request.form === 'connector');
    if (!isDone || (!isAskedFor && history.rules.commits !== 'automatic')) return [];
    const period = { fromMs: closedMs, toMs: closedMs + commitLimitMs(history.rules) };
    return partitionsOf(window).map((partition) => {
      const offset = rangeOf(window, partition)?.to ?? 0;
      return { member, partition, offset, isGivenUp: false, isAskedFor, ...period };
    });
  });
}
