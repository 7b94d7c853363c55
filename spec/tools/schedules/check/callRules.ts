/** The rules for the commits and pauses of an application, and for the time that its calls take. */
import { groupBy } from '../../../../lib/common/groupBy';
import { callsOf, type Call } from './calls';
import { TRANSIT_MS, type History } from './History';
import { reachOf, seekOf, type PartitionHistory, type Seek, type Tenure } from './partitionHistories';
import { restsOf } from './rests';
import type { Violation } from './Violation';

/** Much longer than the requests of a call take on a fast network. */
const CALL_LIMIT_MS = 350;
const FAST_FRAME_MS = 5;

export function* pausesHold(history: History, { name, deliveries }: PartitionHistory): Iterable<Violation> {
  for (const [tenure, own] of groupBy(deliveries, (one) => one.tenure)) {
    if (tenure === undefined) continue;
    const pauses = restsOf(history, tenure).filter(({ cause }) => cause === 'pause');
    for (const { member, offset, atMs } of own) {
      if (!pauses.some(({ fromMs, toMs }) => fromMs < atMs && atMs < toMs)) continue;
      yield {
        rule: 'pauses hold',
        atMs,
        text: `${member} delivered ${name} at offset ${offset} during a pause`,
      };
    }
  }
}

export function* delaysHold(history: History): Iterable<Violation> {
  for (const { member, partition, offset, atMs, untilMs } of history.all('delayed')) {
    const early = history
      .all('delivered')
      .filter((one) => one.member === member && one.partition === partition && one.offset === offset)
      .find((one) => one.atMs >= atMs && one.atMs < untilMs);
    if (early === undefined) continue;
    const text = `${member} delivered ${partition} at offset ${offset} ${Math.ceil(untilMs - early.atMs)} ms before it was due`;
    yield { rule: 'delays hold', atMs: early.atMs, text };
  }
}

export function* commitsAreStored(
  history: History,
  partitions: readonly PartitionHistory[],
): Iterable<Violation> {
  for (const call of callsOf(history)) {
    const { member, request, hasResolved, endMs } = call;
    if (request.kind !== 'commit' || !hasResolved) continue;
    for (const partition of partitions) {
      const position = request.positions[partition.name] ?? -1;
      if (position < 0 || isStored(history, partition, call, position, request.isExact)) continue;
      if (hasWarned(history, partition, call) || mayBeOfOldLog(history, partition, call, position)) continue;
      const text = `a commit of ${member} has resolved, but ${partition.name} was not stored at offset ${position}`;
      yield { rule: 'commits are stored', atMs: endMs, text };
    }
  }
}

/** Without automatic commits, a member writes only for a partition whose commit the application has asked for. */
export function* nothingElseIsCommitted(
  history: History,
  { name, commits }: PartitionHistory,
): Iterable<Violation> {
  if (history.rules.commits === 'automatic') return;
  for (const { member, offset, sentMs, atMs, isCopy } of commits) {
    // Copies, marks and renewals repeat an offset.
    if (isCopy || offset <= 0 || commits.some((one) => one.offset === offset && one.sentMs < sentMs))
      continue;
    if (history.all('rewritten').some((one) => one.partition === name && one.atMs < sentMs)) continue;
    const isAskedFor = history.all('call').some(({ member: caller, request, atMs: calledMs }) => {
      if (caller !== member || request.kind !== 'commit' || calledMs > sentMs) return false;
      // Without partitions, it may wait for the end of a rebalance.
      return request.positions[name] === offset || Object.keys(request.positions).length === 0;
    });
    const text = `${member} committed ${name} at offset ${offset}, which its application had not asked for`;
    if (!isAskedFor) yield { rule: 'commits are stored', atMs, text };
  }
}

/**
 * Whether the store had this position at some time of the call, or one that has replaced it. docs/reference/offsets.md says
 * how commits are merged while they wait.
 */
function isStored(
  history: History,
  partition: PartitionHistory,
  call: Call,
  position: number,
  isExact: boolean,
): boolean {
  const { member, atMs, endMs } = call;
  const owner = partition.tenures.findLast((one) => one.member === member && one.fromMs <= atMs);
  const seek = owner && seekOf(partition, owner, endMs);
  // A real proxy records a commit in another process.
  const byMs = endMs + (history.rules.slackMs > 0 ? CALL_LIMIT_MS : 0);
  const sent = partition.commits.filter((one) => one.outcome !== 'refused' && one.sentMs <= byMs);
  const own = sent.filter((one) => one.member === member && one.sentMs >= (owner?.fromMs ?? 0));
  const stored = own.filter((one) => one.outcome === 'stored' && one.atMs <= byMs);
  const during = stored.filter((one) => one.atMs >= atMs - CALL_LIMIT_MS);
  if (during.some((one) => one.offset >= position && one.atMs + TRANSIT_MS >= atMs)) return true;
  if (during.some(({ offset }) => offset === position)) return true;
  // A position from after a seek replaces that of a commit which is still waiting. It may be stored already.
  const current = sent.findLast(({ outcome }) => outcome === 'stored')?.offset;
  const seeks = partition.seeks.filter(
    (one) => one.tenure === owner && one.atMs >= atMs && one.atMs <= endMs,
  );
  const isAfter = (one: Seek, offset = -1): boolean =>
    offset >= one.position && offset <= reachOf(partition, one, byMs);
  if (seeks.some((one) => isAfter(one, current) || during.some(({ offset }) => isAfter(one, offset))))
    return true;
  // `current` may have been sent just after the call.
  const atEnd = sent.findLast(({ outcome, sentMs }) => outcome === 'stored' && sentMs <= endMs)?.offset;
  if (current === position || atEnd === position) return true;
  // So does a later commit of a higher offset.
  const replacesIt = ({ request, ...other }: Call): boolean =>
    other.member === member &&
    other.id > call.id &&
    other.atMs < endMs &&
    request.kind === 'commit' &&
    request.positions[partition.name] === current;
  if (current !== undefined && current > position && callsOf(history).some(replacesIt)) return true;
  const hasReadIt = sent.some(({ offset }) => offset === owner?.position);
  const last = stored.at(-1) ?? (hasReadIt && owner ? { offset: owner.position, sentMs: 0 } : undefined);
  if (last === undefined) return false;
  // Only an exact commit warns if it lies before the stored position.
  return last.offset === position || (last.offset > position && !isExact && last.sentMs >= (seek?.atMs ?? 0));
}

/** The warning comes once for each partition. */
function hasWarned(history: History, { name }: PartitionHistory, { member, request, endMs }: Call): boolean {
  if (request.kind !== 'commit' || !request.isExact) return false;
  return history
    .all('commit ignored')
    .some((one) => one.member === member && one.partition === name && one.atMs <= endMs);
}

/** The positions of messages that the log has lost are not committed. The warning is about the log then. */
function mayBeOfOldLog(
  history: History,
  { name, tenures, skips }: PartitionHistory,
  { member, atMs, endMs }: Call,
  position: number,
): boolean {
  const rewrite = history.all('rewritten').find(({ partition }) => partition === name);
  if (rewrite === undefined || position < rewrite.endOffset) return false;
  // A topic may be deleted long before it is created again.
  const hasBegun = history
    .faultsOf(member, { fromMs: 0, toMs: endMs })
    .some((fault) => 'refill' in fault && name.startsWith(`${fault.topic}/`));
  const last = history.all('produced').findLast((one) => one.partition === name && one.atMs < rewrite.atMs);
  // Without topic ids, an owner may read on in the new topic until it notices, and starts over.
  const isUnaware =
    rewrite.cause === 'recreation' &&
    tenures.some((one) => one.member === member && one.fromMs < rewrite.atMs && one.toMs >= atMs) &&
    !skips.some((one) => one.cause === 'reset' && one.atMs >= rewrite.atMs && one.atMs <= atMs);
  return hasBegun && (isUnaware || position <= (last?.offset ?? -1) + 1);
}

/** Such a call ends only when the rebalance gives up on its caller, although it has nothing else to wait for. */
export function* noCallHoldsUpARebalance(
  history: History,
  partitions: readonly PartitionHistory[],
): Iterable<Violation> {
  const tenures = partitions.flatMap((partition) => partition.tenures);
  for (const call of callsOf(history)) {
    const { member, origin, request, endMs } = call;
    const sinceMs = awaitedSinceMs(history, tenures, call);
    const atMs = sinceMs + history.rules.drainMs;
    if (
      call.atMs > atMs - CALL_LIMIT_MS - history.rules.slackMs ||
      endMs < atMs - TRANSIT_MS ||
      atMs === Infinity
    )
      continue;
    if (hasDrainEndedEarly(history, call, sinceMs) || mayWaitForServers(history, tenures, call, atMs))
      continue;
    const text = `a ${request.kind} from the ${origin.place} of ${member} at ${Math.floor(call.atMs)} ms waited until the rebalance gave up on it`;
    yield { rule: 'no call holds up a rebalance', atMs, text };
  }
}

/** When a rebalance or shutdown began to wait for the caller; infinite if none did. */
function awaitedSinceMs(
  history: History,
  tenures: readonly Tenure[],
  { member, origin, atMs }: Call,
): number {
  if (origin.place === 'listener') {
    // A rebalance stops waiting for its listener when the assignment ends.
    const hasEnded = history
      .all('rebalanced', 'lost')
      .some((one) => one.member === member && one.atMs > origin.sinceMs && one.atMs < atMs);
    return hasEnded ? Infinity : origin.sinceMs;
  }
  if (origin.place !== 'work') return Infinity;
  const owner = tenures.findLast(
    (one) => one.member === member && one.partition === origin.partition && one.fromMs <= atMs,
  );
  // A cooperative member can lose all its partitions after a drain that was only about others.
  const isDrainOver = history
    .all('drained')
    .some((one) => one.member === member && one.sinceMs === owner?.stopMs && one.atMs < atMs);
  if (owner?.end !== 'lost' || (owner.stopMs < owner.toMs && !isDrainOver)) return owner?.stopMs ?? Infinity;
  // A loss interrupts the work of `forEach`. A loop body is left to the next rebalance.
  if (history.traitsOf(member)?.loop.startsWith('forEach') === true) return Infinity;
  const drain = history.all('drained').find((one) => one.member === member && one.atMs >= owner.toMs);
  const hasWaited = drain !== undefined && drain.atMs - drain.sinceMs > CALL_LIMIT_MS;
  return hasWaited ? drain.sinceMs : Infinity;
}

/** A drain stops waiting for a loop body that itself waits for the rebalance. The call then ends whenever the rebalance does. */
function hasDrainEndedEarly(history: History, { member, origin, atMs }: Call, sinceMs: number): boolean {
  const drain = history.all('drained').find((one) => one.member === member && one.sinceMs === sinceMs);
  if (origin.place !== 'work' || drain === undefined) return false;
  return drain.atMs >= atMs && drain.atMs < sinceMs + history.rules.drainMs - TRANSIT_MS;
}

function mayWaitForServers(history: History, tenures: readonly Tenure[], call: Call, toMs: number): boolean {
  const { member, request, atMs } = call;
  const faults = history.faultsOf(member, { fromMs: atMs, toMs });
  if (faults.some(({ kind }) => kind === 'stall' || kind === 'kill')) return true;
  if (!tenures.some((one) => one.member === member && one.fromMs <= atMs && atMs <= one.toMs)) return false;
  const { frameMs = 0, writeMs = 0 } = history.traitsOf(member)?.latency ?? {};
  if (frameMs > FAST_FRAME_MS || (request.kind === 'commit' && writeMs > 0)) return true;
  return history.wasCutOff(member, { fromMs: atMs - history.rules.sessionMs, toMs }, 'kafka');
}
