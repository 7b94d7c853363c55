/** The rules for the options `concurrency`, `retries` and `until`. */
import { groupBy } from '../../../../lib/common/groupBy';
import { hitsOnlyBrokers, TRANSIT_MS, type EntryOf, type History } from './History';
import { positionOf, type Delivery, type PartitionHistory, type Tenure } from './partitionHistories';
import { covers } from './rests';
import type { Violation } from './Violation';

export function* concurrencyHolds(history: History): Iterable<Violation> {
  for (const { member, count, atMs } of history.all('too many calls'))
    yield { rule: 'concurrency holds', atMs, text: `a stream of ${member} runs ${count} calls at once` };
}

/** `onFailure` gets a message after its last retry, and not before. */
export function* retriesAreCounted(history: History): Iterable<Violation> {
  const byDelivery = groupBy(
    history.all('work failed', 'given up'),
    ({ member, partition, offset, deliveredMs }) => `${member} ${partition} ${offset} ${deliveredMs}`,
  );
  for (const steps of byDelivery.values()) {
    for (const [before, { type, member, partition, offset, atMs }] of steps.entries()) {
      const { retries = Infinity } = history.traitsOf(member) ?? {};
      if (type === 'given up' ? before === retries + 1 : before <= retries) continue;
      const text = `${member} ${type === 'given up' ? 'gave up' : 'retried'} ${partition} at offset ${offset} after ${before} attempts, with retries: ${retries}`;
      yield { rule: 'retries are counted', atMs, text };
    }
  }
}

/** A loop with `until` processes what the log had when it began, up to the listed offset, and nothing from that offset on. */
export function* untilHolds(history: History, partition: PartitionHistory): Iterable<Violation> {
  const { name, tenures, deliveries } = partition;
  const rule = 'until holds';
  for (const loop of history.all('end reached')) {
    const { member, scope, limits, sinceMs, atMs } = loop;
    const own = tenures.filter((one) => one.member === member && covers(scope, one));
    const limit = limits.find((one) => one.partition === name)?.offset ?? Infinity;
    if (wasCutShort(history, loop)) continue;
    const beyond = deliveries.find(
      (one) =>
        one.offset >= limit &&
        one.atMs > sinceMs &&
        one.atMs < atMs &&
        own.some((tenure) => tenure === one.tenure) &&
        !precedesRewind(history, name, one),
    );
    if (beyond !== undefined) {
      const text = `${member} delivered ${name} at offset ${beyond.offset} in a loop until ${limit}`;
      yield { rule, atMs: beyond.atMs, text };
    }
    const owner = own.find(({ fromMs, stopMs, toMs }) => fromMs < atMs && atMs < Math.min(stopMs, toMs));
    if (owner === undefined || isEndInDoubt(history, loop, owner)) continue;
    const last = history.all('produced').findLast((one) => one.partition === name && one.atMs < sinceMs);
    const end = Math.min(limit, (last?.offset ?? -1) + 1);
    // A seek just after the end of the loop may have moved the position back.
    const earlier = { ...partition, seeks: partition.seeks.filter((seek) => seek.atMs < atMs) };
    const position = Math.max(
      ...[earlier, partition].map((one) => positionOf(one, owner, atMs + TRANSIT_MS)),
    );
    if (position < end)
      yield { rule, atMs, text: `${member} ended a loop at offset ${position} of ${name} instead of ${end}` };
  }
}

/** Whether this is a message from before a rewrite of the log, which moves its member back to this offset or below. */
function precedesRewind(
  history: History,
  partition: string,
  { member, offset, value, atMs }: Delivery,
): boolean {
  const rewrite = history.all('rewritten').find((one) => one.partition === partition && one.atMs <= atMs);
  if (rewrite === undefined) return false;
  const isOld = history.all('produced').some((one) => one.value === value && one.atMs < rewrite.atMs);
  const resets = history
    .all('reset')
    .filter(
      (one) =>
        one.member === member && one.partition === partition && one.atMs >= rewrite.atMs && one.atMs <= atMs,
    );
  return isOld && offset >= Math.min(rewrite.endOffset, ...resets.map(({ to }) => to));
}

/** Whether its topic was removed. If that is added again, the new stream has the same name. */
function wasCutShort(history: History, { member, scope, sinceMs, atMs }: EntryOf<'end reached'>): boolean {
  const count = (type: 'removing' | 'removed', beforeMs: number): number =>
    history
      .all(type)
      .filter(
        (one) =>
          one.member === member && 'topic' in scope && one.topic === scope.topic && one.atMs < beforeMs,
      ).length;
  return count('removing', atMs) > count('removed', sinceMs);
}

/** A rewritten log has two ends, and a broker that has just lost or gained a partition may report an old one. */
function isEndInDoubt(
  history: History,
  { sinceMs, atMs }: EntryOf<'end reached'>,
  { member, partition }: Tenure,
): boolean {
  return (
    history.all('rewritten').some((one) => one.partition === partition && one.atMs <= atMs) ||
    history
      .faultsOf(member, { fromMs: sinceMs, toMs: atMs })
      .some((fault) => !('member' in fault) && (hitsOnlyBrokers(fault) || fault.kind === 'move leaders'))
  );
}
