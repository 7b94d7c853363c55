import { groupBy } from '../../../../lib/common/groupBy';
import { compareDeliveries, type Excuse } from '../../../support/checker/deliveries';
import { mustCommit } from './commitRules';
import { isLate, oustedBefore, wasEvicted, wasInProgress } from './exceptions';
import type { History } from './History';
import {
  firstUnprocessed,
  isSkipped,
  positionOf,
  seekOf,
  type Delivery,
  type PartitionHistory,
  type Seek,
  type Tenure,
} from './partitionHistories';
import { restsOf } from './rests';
import type { Rule, Violation } from './Violation';

/** Timers may fire a little early. */
const TIMER_MS = 5;

function violation(rule: Rule, { atMs, member, partition, offset }: Delivery, why: string): Violation {
  return { rule, atMs, text: `${member} delivered ${partition} at offset ${offset} ${why}` };
}

export function* oneReaderAtATime(history: History, partition: PartitionHistory): Iterable<Violation> {
  let newest: Tenure | undefined;
  for (const delivery of partition.deliveries) {
    const { tenure, atMs } = delivery;
    if (tenure === undefined) yield violation('one reader at a time', delivery, 'without owning it');
    else if (wasEvicted(history, tenure, atMs)) continue;
    else if (oustedBefore(history, tenure, atMs) !== undefined)
      yield violation('one reader at a time', delivery, 'long after its owner node was deleted');
    else if (newest === undefined || tenure.fromMs >= newest.fromMs) newest = tenure;
    else if (!wasInProgress(history, partition, delivery) && !isOfDeletedTopic(history, delivery)) {
      yield violation('one reader at a time', delivery, `after ${newest.member} had taken over`);
    }
  }
}

/** With Kafka 4's protocol, the partition of the new topic is another one, and its owner does not wait. */
function isOfDeletedTopic(history: History, { partition, value }: Delivery): boolean {
  if (history.rules.hasConsumerProtocol !== true) return false;
  const rewrite = history.all('rewritten').find((one) => one.partition === partition);
  if (rewrite?.cause !== 'recreation') return false;
  return history.all('produced').some((one) => one.value === value && one.atMs < rewrite.atMs);
}

export function* inOrder(history: History, { deliveries }: PartitionHistory): Iterable<Violation> {
  for (const [start, own] of groupBy(deliveries, (one) => one.seek ?? one.tenure)) {
    if (start === undefined) continue;
    const { order, marks = false, decodeMs = 0 } = history.traitsOf(start.member) ?? {};
    // Later messages then wait neither for the rest of a batch, nor for a decoder.
    if (order === 'none' && (marks || decodeMs > 0)) continue;
    for (const line of groupBy(own, ({ key }) => (order === 'key' ? key : '')).values()) {
      for (const [index, delivery] of line.entries()) {
        const before = line[index - 1];
        if (before === undefined) continue;
        const isSameBatch = delivery.atMs === before.atMs;
        if (delivery.offset < before.offset)
          yield violation('in order', delivery, `after offset ${before.offset}`);
        else if (order !== 'none' && !isSameBatch && delivery.atMs < before.processedMs) {
          yield violation('in order', delivery, `while offset ${before.offset} was in progress`);
        }
      }
    }
  }
}

/** Applies the checker of all group specs. The history supplies the excuses, and the times of the findings. */
export function* nothingIsLostOrRepeated(history: History, partition: PartitionHistory): Iterable<Violation> {
  const { name, deliveries, produced, skips } = partition;
  const [topic = '', number] = name.split('/');
  const at = { topic, partition: Number(number) };
  const survey = history.all('survey').at(-1);
  const probe = survey?.partitions.find((one) => one.partition === name)?.probe ?? -1;
  const byOffset = groupBy(deliveries, ({ offset }) => offset);
  const due = [...produced].filter(
    ([offset]) => (offset <= probe && !isSkipped(skips, offset)) || byOffset.has(offset),
  );
  const excuse: Excuse = ({ offset }) => excusedRepeats(history, partition, byOffset.get(offset) ?? []);

  const { missing, wrong, repeated } = compareDeliveries(
    due.map(([offset, value]) => ({ ...at, offset, value })),
    // Work may run concurrently, so `inOrder` judges the order, and each delivery stands alone here.
    deliveries.map(({ member, offset, value }) => ({
      consumerId: member,
      messages: [{ ...at, offset, value }],
    })),
    { excuses: [excuse] },
  );
  const atMs = survey?.atMs ?? deliveries.at(-1)?.atMs ?? 0;
  const lost = [...missing.map((message) => `${message} was not delivered with its value`), ...wrong];
  const unprocessed = firstUnprocessed(partition, Infinity);
  if (unprocessed <= probe) lost.push(`nobody has processed ${name} at offset ${unprocessed}`);
  for (const text of lost) yield { rule: 'nothing is lost', atMs, text };
  for (const { offset } of repeated) {
    const all = byOffset.get(offset) ?? [];
    const owners = all.map(
      ({ member, tenure }) => `${member} (end of that ownership: ${tenure?.end ?? 'none'})`,
    );
    const text = `${name} at offset ${offset} was delivered by ${owners.join(' and ')}`;
    yield { rule: 'nothing is repeated', atMs: all.at(-1)?.atMs ?? atMs, text };
  }
}

/** How many of the deliveries of one message are allowed in addition to the first. */
function excusedRepeats(
  history: History,
  partition: PartitionHistory,
  deliveries: readonly Delivery[],
): number {
  let excused = deliveries.length - 1;
  let before: Tenure | undefined;
  let beforeMs = 0;
  let lastSeek: Seek | undefined;
  for (const { offset, tenure, seek, atMs } of deliveries) {
    // If a member delivers without owning, or after a newer owner, the rule about readers decides.
    if (tenure === undefined || (before !== undefined && before.fromMs > tenure.fromMs)) continue;
    const isSought = partition.seeks.some(
      (one) => one !== lastSeek && one.position <= offset && one.atMs >= beforeMs && one.atMs <= atMs,
    );
    if (before !== undefined && !isSought && offset < firstRepeatable(history, partition, before, tenure))
      excused -= 1;
    [before, beforeMs, lastSeek] = [tenure, atMs, seek];
  }
  return excused;
}

/** The first offset of an earlier owner that a later one may deliver again. */
function firstRepeatable(
  history: History,
  partition: PartitionHistory,
  before: Tenure,
  next: Tenure,
): number {
  if (before === next) return Infinity;
  // It may have read its offset when another member already owned the partition.
  const isStale = wasEvicted(history, next, next.fromMs);
  const { membership, store, sessionMs } = history.rules;
  // Whichever store it went to, an offset that a migrating member has stored was valid.
  const isMigrating = membership === 'migrating';
  const readMs = next.fromMs - (isStale ? sessionMs : 0);
  const commits = partition.commits.filter(({ outcome }) => outcome !== 'refused');
  const late = commits.filter(
    (one) => one.atMs > before.fromMs && one.arrivedMs < next.fromMs && isLate(history, partition, one),
  );
  // With dual commits the larger offset counts, so ZooKeeper corrects a late commit.
  const overwritten =
    store === 'dual' && !isMigrating ? Infinity : Math.min(...late.map(({ offset }) => offset));

  if ((isStale && before.toMs > readMs) || !mustCommit(history, before)) {
    const confirmed = commits.findLast(
      (one) =>
        one.outcome === 'stored' &&
        (isMigrating || one.store === (store === 'kafka' ? 'kafka' : 'zookeeper')) &&
        // ZooKeeper's copy lags behind Kafka, so after a seek it may be the larger one.
        !(one.isCopy && one.store === 'zookeeper' && before.side === 'coordinator') &&
        one.atMs < Math.min(before.toMs, readMs) &&
        !isLate(history, partition, one),
    );
    // After a seek, one that got no response may have stored a smaller offset.
    const later = commits.filter(
      (one) => one.sentMs >= (confirmed?.sentMs ?? 0) && one.sentMs <= next.fromMs,
    );
    const hasSought = partition.seeks.some(({ atMs }) => atMs <= next.fromMs);
    return Math.min(
      overwritten,
      confirmed?.offset ?? 0,
      // A member that gets a partition straight back reads on, which may be before the commit after a seek.
      next.member === before.member && hasSought ? firstUnfinished(history, partition, before) : Infinity,
      ...(hasSought ? later.map(({ offset }) => offset) : []),
    );
  }
  return Math.min(overwritten, firstUnfinished(history, partition, before));
}

/** The first offset that the release has not waited for; Infinity if it had to wait for all. */
function firstUnfinished(history: History, partition: PartitionHistory, owner: Tenure): number {
  if (
    owner.end === 'lost' ||
    mayLeaveWorkOpen(history, owner) ||
    hasCancelledRetry(history, partition, owner)
  )
    return positionOf(partition, owner, Math.min(owner.stopMs, owner.toMs));
  const drainedMs = owner.stopMs + history.rules.drainMs - TIMER_MS;
  return Math.min(
    owner.toMs < drainedMs ? Infinity : positionOf(partition, owner, drainedMs),
    firstLeftAhead(history, partition, owner),
  );
}

/**
 * An aborted loop may have finished messages out of order (docs/reference/streams.md). The position passes them only when the
 * next loop reaches a later one. Returns the first that it has not passed, or Infinity.
 */
function firstLeftAhead(history: History, partition: PartitionHistory, owner: Tenure): number {
  const own = partition.deliveries.filter(({ tenure }) => tenure === owner);
  const offsets = restsOf(history, owner)
    .filter(({ cause, toMs }) => cause === 'no loop' && toMs > owner.fromMs && toMs < owner.toMs)
    .flatMap(({ toMs }) => {
      const seek = seekOf(partition, owner, toMs);
      const reached = Math.max(
        positionOf(partition, owner, toMs),
        ...own.filter(({ atMs }) => atMs >= toMs).map(({ offset }) => offset),
      );
      return own.filter((one) => one.seek === seek && one.offset > reached).map(({ offset }) => offset);
    });
  return Math.min(...offsets);
}

/** No retry starts once a release has begun. */
function hasCancelledRetry(history: History, { name, deliveries }: PartitionHistory, owner: Tenure): boolean {
  const failures = history
    .all('work failed')
    .filter((one) => one.member === owner.member && one.partition === name);
  return deliveries.some(
    ({ tenure, offset, atMs, processedMs }) =>
      tenure === owner &&
      processedMs === Infinity &&
      failures.some((one) => one.offset === offset && one.deliveredMs === atMs),
  );
}

/**
 * A release does not wait for the message at which a loop was left, nor for overtaken messages during a pause or without a
 * loop, nor for the rest of a batch that later batches have overtaken.
 */
function mayLeaveWorkOpen(history: History, owner: Tenure): boolean {
  const { order, marks = false } = history.traitsOf(owner.member) ?? {};
  if (order === 'none' && marks) return true;
  return restsOf(history, owner).some(
    ({ cause, fromMs, toMs }) =>
      (cause === 'no loop' || (cause === 'pause' && order !== 'partition')) &&
      fromMs <= owner.toMs &&
      toMs >= Math.min(owner.stopMs, owner.toMs),
  );
}
