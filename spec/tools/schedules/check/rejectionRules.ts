/** When a seek or commit may reject. See docs/reference/offsets.md and errors.md. */
import type { Fault } from '../plan/Schedule';
import { callsOf, type Call } from './calls';
import { wasBlockedByStray, wasEvicted, wasHindered, wasTooSlow } from './exceptions';
import type { History, Period, Rules } from './History';
import { COMMIT_LIMIT_MS } from './memberRules';
import type { PartitionHistory, Tenure } from './partitionHistories';
import type { Violation } from './Violation';

/** After these, a partition has no known leader for a while. */
const LEADER_CHANGES: readonly Fault['kind'][] = ['move leaders', 'add partitions', 'add topic'];

export function* callsSucceed(
  history: History,
  partitions: readonly PartitionHistory[],
): Iterable<Violation> {
  const tenures = partitions.flatMap((partition) => partition.tenures);
  for (const call of callsOf(history)) {
    const { member, origin, request, error, atMs, endMs } = call;
    if (error === null) continue;
    const own = tenures.filter((one) => one.member === member);
    if (hasReason(history, own, call, error)) continue;
    const text = `a ${request.kind} from the ${origin.place} of ${member} at ${Math.floor(atMs)} ms was rejected without a reason: ${error}`;
    yield { rule: 'calls succeed', atMs: endMs, text };
  }
}

/** @param tenures - those of the caller */
function hasReason(history: History, tenures: readonly Tenure[], call: Call, error: string): boolean {
  const { member, request, position, atMs, endMs } = call;
  if (history.all('leaving').some((one) => one.member === member && one.atMs <= endMs)) return true;
  const [code] = error.split(':');
  const named = request.kind === 'seek' ? [request.partition] : Object.keys(request.positions);
  const namesOne = request.kind === 'seek' || request.isExact;
  // A commit that has waited for a rebalance covers the new partitions.
  const covered = tenures.filter(
    (one) => one.fromMs <= endMs && one.toMs >= atMs && (named.length === 0 || named.includes(one.partition)),
  );
  const hasLostOne = covered.some((one) => Math.min(one.stopMs, one.toMs) <= endMs && isGone(one, call));

  if (code === 'NOT_OWNED') {
    const isOwned = position !== undefined || covered.some((one) => Math.min(one.stopMs, one.toMs) > endMs);
    return namesOne && !isOwned && !hadToWait(history, tenures, call);
  }
  if (request.kind === 'commit') {
    if (code !== 'COMMIT_FAILED') return false;
    if (covered.length === 0) return !hadToWait(history, tenures, call);
    const store = history.rules.membership === 'migrating' ? 'kafka' : history.rules.store;
    return hasLostOne || mayBeRefused(history, covered, call) || mayLackServers(history, call, store);
  }
  // A number needs no server. Offset 0 may stand for `earliest`.
  const isLookedUp = request.goal === 'latest' || 'agoMs' in request.goal || request.goal.offset === 0;
  if (!isLookedUp || code === 'CONNECTOR_CLOSED') return false;
  const faults = history.faultsOf(member, aftermathOf(history, call));
  return mayLackServers(history, call, 'kafka') || faults.some(({ kind }) => LEADER_CHANGES.includes(kind));
}

/** A release is reported only when the commits that came before it have ended. */
function isGone({ toMs }: Tenure, { endMs }: Call): boolean {
  return toMs <= endMs + 1;
}

/**
 * "If the member has released all its partitions, these calls wait for the new ones." They wait until a rebalance has
 * assigned partitions or has ended, the servers fail or refuse the member, or their time is over. The rebalance waits for its listener, which therefore cannot wait.
 */
function hadToWait(history: History, tenures: readonly Tenure[], call: Call): boolean {
  const { member, origin, endMs } = call;
  if (origin.place === 'listener') return false;
  const earlier = tenures.filter(({ fromMs }) => fromMs <= endMs);
  if (earlier.some(({ toMs }) => toMs > endMs) || earlier.some((one) => wasTooSlow(history, one)))
    return false;
  const startedMs = history.all('started').find((one) => one.member === member)?.atMs ?? 0;
  const sinceMs = Math.max(startedMs, ...earlier.map(({ toMs }) => toMs));
  const hasEnded = history
    .all('assigned', 'rebalanced')
    .some((one) => one.member === member && one.atMs >= sinceMs && one.atMs <= endMs + 1);
  if (hasEnded || endMs - sinceMs >= history.rules.drainMs + COMMIT_LIMIT_MS) return false;
  const isRefused = history
    .all('join request')
    .findLast((one) => one.member === member && one.atMs <= endMs)?.isRefused;
  return isRefused !== true && !mayLackServers(history, { ...call, atMs: sinceMs }, 'kafka');
}

/** A coordinator refuses commits while its group is rebalancing, and those of a member that it has removed. */
function mayBeRefused(history: History, covered: readonly Tenure[], call: Call): boolean {
  if (covered.some((one) => wasEvicted(history, one, call.endMs))) return true;
  if (covered.some((one) => wasBlockedByStray(history, one, call.atMs))) return true;
  const { fromMs, toMs } = aftermathOf(history, call);
  return history.all('join request').some(({ sentMs, atMs }) => sentMs <= toMs && atMs >= fromMs);
}

function mayLackServers(history: History, call: Call, store: Rules['store']): boolean {
  return wasHindered(history, call.member, aftermathOf(history, call), store);
}

/** A request can still fail for a fault that is over. */
function aftermathOf(history: History, { atMs, endMs }: Call): Period {
  return { fromMs: atMs - history.rules.sessionMs, toMs: endMs };
}
