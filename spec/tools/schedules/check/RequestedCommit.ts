import type { CommitCall } from './calls';
import { realProxyDelayMs } from './exceptions';
import { TRANSIT_MS, type History } from './History';
import { lastOwnership, type Commit, type Ownership, type PartitionHistory } from './PartitionHistory';

/** One partition of a `commitOffsets` call that has resolved, and the commit requests that the proxies saw by then. */
export interface RequestedCommit {
  readonly partition: PartitionHistory;
  readonly call: CommitCall;
  readonly position: number;
  /** The caller's ownership when it made the call. */
  readonly owner: Ownership | undefined;
  /** When the proxies have recorded all requests of the call. */
  readonly recordedMs: number;
  /** The requests of all members that were not refused. */
  readonly sent: readonly Commit[];
  /** The requests that were stored for the caller, since its ownership began. */
  readonly storedByCaller: readonly Commit[];
  /** The offsets that were stored for the caller during the call. */
  readonly storedDuringCall: readonly number[];
  /** The offset that was stored last. */
  readonly current: number | undefined;
}

export function requestedCommit(
  history: History,
  partition: PartitionHistory,
  call: CommitCall,
  position: number,
): RequestedCommit {
  const { member, atMs, endMs } = call;
  const owner = lastOwnership(partition.ownerships, member, atMs);
  const recordedMs = endMs + realProxyDelayMs(history);
  const sent = partition.commits.filter((one) => one.outcome !== 'refused' && one.sentMs <= recordedMs);
  const storedByCaller = sent.filter(
    (one) =>
      one.member === member &&
      one.outcome === 'stored' &&
      one.sentMs >= (owner?.fromMs ?? 0) &&
      one.atMs <= recordedMs,
  );
  // A response that has passed the proxy just before the call reaches the member during it.
  const storedDuringCall = storedByCaller
    .filter((one) => one.atMs + TRANSIT_MS >= atMs)
    .map(({ offset }) => offset);
  const current = sent.findLast(({ outcome }) => outcome === 'stored')?.offset;
  return { partition, call, position, owner, recordedMs, sent, storedByCaller, storedDuringCall, current };
}
