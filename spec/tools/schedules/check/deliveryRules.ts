import { groupBy } from '../../../../lib/common/groupBy';
import { isLate, isLostOwner, wasEvicted, wasInProgress } from './exceptions';
import type { History } from './History';
import {
  firstUnprocessed,
  positionOf,
  type Delivery,
  type PartitionHistory,
  type Tenure,
} from './partitionHistories';
import type { Rule, Violation } from './Violation';

/** Timers may fire a little early. */
const TIMER_MS = 5;

function violation(rule: Rule, { atMs, member, partition, offset }: Delivery, why: string): Violation {
  return { rule, atMs, text: `${member} delivered ${partition} at offset ${offset} ${why}` };
}

export function* oneReaderAtATime(history: History, partition: PartitionHistory): Iterable<Violation> {
  let newest: Tenure | undefined;
  for (const delivery of partition.deliveries) {
    const { tenure, member, atMs } = delivery;
    if (tenure === undefined) yield violation('one reader at a time', delivery, 'without owning it');
    else if (wasEvicted(history, member, atMs)) continue;
    else if (newest === undefined || tenure.fromMs >= newest.fromMs) newest = tenure;
    else if (!wasInProgress(history, partition, delivery)) {
      yield violation('one reader at a time', delivery, `after ${newest.member} had taken over`);
    }
  }
}

export function* inOrder(history: History, { deliveries }: PartitionHistory): Iterable<Violation> {
  for (const [tenure, own] of groupBy(deliveries, (one) => one.tenure)) {
    if (tenure === undefined) continue;
    const order = history.all('started').find(({ member }) => member === tenure.member)?.order;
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

export function* nothingIsLost(
  history: History,
  { name, deliveries, produced }: PartitionHistory,
): Iterable<Violation> {
  for (const delivery of deliveries) {
    // A producer that repeats a request does not learn the offsets of the first one.
    const value = produced.get(delivery.offset) ?? delivery.value;
    if (value !== delivery.value)
      yield violation('nothing is lost', delivery, `with "${delivery.value}" instead of "${value}"`);
  }
  const survey = history.all('survey').at(-1);
  const probe = survey?.partitions.find(({ partition }) => partition === name)?.probe ?? -1;
  const missing = firstUnprocessed(deliveries, Infinity);
  if (survey !== undefined && missing <= probe) {
    yield {
      rule: 'nothing is lost',
      atMs: survey.atMs,
      text: `nobody has processed ${name} at offset ${missing}`,
    };
  }
}

export function* nothingIsRepeated(history: History, partition: PartitionHistory): Iterable<Violation> {
  const last = new Map<number, Tenure>();
  for (const delivery of partition.deliveries) {
    const { offset, tenure } = delivery;
    if (tenure === undefined) continue;
    const before = last.get(offset);
    // If an older owner delivers after a newer one, the rule about readers decides.
    if (before !== undefined && before.fromMs > tenure.fromMs) continue;
    last.set(offset, tenure);
    if (before === undefined || offset >= firstRepeatable(history, partition, before, tenure)) continue;
    yield violation(
      'nothing is repeated',
      delivery,
      `although ${before.member} had already delivered it (end of that ownership: ${before.end ?? 'none'})`,
    );
  }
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
  const isStale = wasEvicted(history, next.member, next.fromMs);
  const { store, drainMs, sessionMs } = history.rules;
  const readMs = next.fromMs - (isStale ? sessionMs : 0);
  const commits = partition.commits.filter(({ outcome }) => outcome !== 'refused');
  const late = commits.filter(
    (one) => one.atMs > before.fromMs && one.arrivedMs < next.fromMs && isLate(history, partition, one),
  );
  // With dual commits the larger offset counts, so ZooKeeper corrects a late commit.
  const overwritten = store === 'dual' ? Infinity : Math.min(...late.map(({ offset }) => offset));

  if ((isStale && before.toMs > readMs) || isLostOwner(history, before)) {
    const confirmed = commits.findLast(
      (one) =>
        one.outcome === 'stored' &&
        one.store === (store === 'kafka' ? 'kafka' : 'zookeeper') &&
        one.atMs < Math.min(before.toMs, readMs) &&
        !isLate(history, partition, one),
    );
    return Math.min(overwritten, confirmed?.offset ?? 0);
  }
  const drainedMs = before.stopMs + drainMs - TIMER_MS;
  if (before.toMs < drainedMs) return overwritten;
  return Math.min(overwritten, positionOf(partition, before, drainedMs));
}
