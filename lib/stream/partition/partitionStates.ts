import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';

/**
 * The states of a partition.
 *
 * - `claimed`: this member owns the partition, so the application can seek and commit. Nothing is fetched yet.
 * - `awaitingListener`: a fetcher looks up the start position, but the rebalance listener is still running and may
 *   seek.
 * - `listenerFailed`: the rebalance listener has failed. The position may be wrong, so the partition waits for the next
 *   rebalance.
 * - `reading`: the only state in which messages are fetched and delivered.
 * - `draining`: a rebalance or shutdown waits for the application to finish its current messages.
 * - `stopped`: that wait is over. The last commit follows.
 * - `releasing`: the application can no longer seek or commit. Commits that were requested earlier are still sent.
 * - `lost`: another member may own the partition, so no commit can be requested. The next rebalance waits for the
 *   application to finish its current messages.
 * - `released`: the partition is given up. Its offsets are remembered in case this member gets it back.
 */
export type PartitionState = (typeof OWNED)[number] | 'releasing' | 'lost' | 'released';

export const RUNNING = ['awaitingListener', 'listenerFailed', 'reading'] as const;
export const OWNED = ['claimed', ...RUNNING, 'draining', 'stopped'] as const;

/** The legal state transitions: for each state, the states from which it can be entered. */
const ENTERED_FROM: Readonly<Record<PartitionState, readonly PartitionState[]>> = {
  claimed: ['released'],
  awaitingListener: ['claimed', 'stopped'],
  listenerFailed: ['awaitingListener'],
  reading: ['claimed', 'stopped', 'awaitingListener'],
  draining: ['claimed', ...RUNNING],
  stopped: ['draining'],
  releasing: OWNED,
  lost: OWNED,
  released: ['releasing', 'lost'],
};

/**
 * The illegal transitions that are expected and silently ignored: for each requested state, the current states in which
 * the request has no effect. Any other illegal transition is a bug.
 */
const IGNORED_IN: Readonly<Partial<Record<PartitionState, readonly PartitionState[]>>> = {
  // `claim` is also called for a newly created partition, whose initial state is already `claimed`.
  claimed: ['claimed'],
  // Ignore a request for `draining` if the partition is already in that state or a later one. Such requests are normal,
  // because a shutdown or rebalance may make this request for every partition that the member knows.
  draining: ['draining', 'stopped', 'releasing', 'lost', 'released'],
  // Ignore a transition to `stopped` if the partition is already in that state, or in `releasing` or `released`. This
  // is normal, because a rebalance or shutdown may stop a partition that has been stopped or given up before.
  stopped: ['stopped', 'releasing', 'released'],
};

export function isIn(states: readonly PartitionState[], state: PartitionState): boolean {
  return states.includes(state);
}

/**
 * Returns true if the partition may go to the state `next`. Illegal transitions that are not listed in `IGNORED_IN` are
 * bugs, and emit a process warning, which makes tests fail. Throwing an error would hide the bug, because a rebalance
 * would catch the error and retry.
 */
export function checkTransition(
  partition: TopicPartition & { readonly state: PartitionState },
  next: PartitionState,
): boolean {
  const { state } = partition;
  if (isIn(ENTERED_FROM[next], state)) return true;
  if (!isIn(IGNORED_IN[next] ?? [], state)) {
    const text = `${keyOf(partition)} cannot go from the state "${state}" to "${next}". This is a bug in the connector`;
    process.emitWarning(text, { code: 'ZKCONSUMER_ILLEGAL_TRANSITION' });
  }
  return false;
}
