/** The rules for the options `concurrency`, `retries` and `until`. */
import { groupBy } from '../../../../lib/common/groupBy';
import {
  isolatedBrokerReportsOldEnd,
  removalEndsLoop,
  rewriteMovesEnd,
  seekAtMomentOfLoopEnd,
  transitMs,
  untilDeliversRemovedMessages,
} from './exceptions';
import type { EntryOf, History } from './History';
import { positionOf, stoppedMs, type PartitionHistory } from './PartitionHistory';
import { covers } from './timesWithoutDelivery';
import type { Violation } from './Violation';

export function* concurrencyHolds(history: History): Iterable<Violation> {
  for (const { member, count, atMs } of history.all('too many calls'))
    yield { rule: 'concurrency holds', atMs, text: `a stream of ${member} runs ${count} calls at once` };
}

/**
 * Checks that no message is retried more than `retries` times, and that `onFailure` is called only after the last
 * retry.
 */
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
  yield* retriesBeyondTheLimit(history);
}

/** Reports each retry beyond the `retries` limit. Counting failures alone would miss an extra retry that succeeds. */
function* retriesBeyondTheLimit(history: History): Iterable<Violation> {
  const byMessage = groupBy(
    history.all('work failed', 'work retried'),
    ({ member, partition, offset }) => `${member} ${partition} ${offset}`,
  );
  for (const steps of byMessage.values()) {
    let failures: EntryOf<'work failed'>[] = [];
    for (const step of steps) {
      const { member, partition, offset, atMs } = step;
      const { retries = Infinity } = history.traitsOf(member) ?? {};
      if (step.type === 'work failed')
        failures = [...failures.filter(({ deliveredMs }) => deliveredMs === step.deliveredMs), step];
      else if (failures.length > retries) {
        const text = `${member} retried ${partition} at offset ${offset} after ${failures.length} attempts, with retries: ${retries}`;
        yield { rule: 'retries are counted', atMs, text };
      }
    }
  }
}

/**
 * Checks that a loop with the `until` option processes the messages that existed when the loop began, and stops before
 * the offset given in `until`. An aborted loop is not checked, because the history does not record its `until` option.
 */
export function* untilHolds(history: History, partition: PartitionHistory): Iterable<Violation> {
  const { name, ownerships, deliveries } = partition;
  const rule = 'until holds';
  for (const loop of history.all('end reached')) {
    const { member, scope, limits, sinceMs, atMs } = loop;
    const own = ownerships.filter((one) => one.member === member && covers(scope, one));
    const limit = limits.find((one) => one.partition === name)?.offset ?? Infinity;
    if (own.length === 0 || removalEndsLoop(history, loop)) continue;
    const beyond = deliveries.find(
      (one) =>
        one.offset >= limit &&
        one.atMs > sinceMs &&
        one.atMs < atMs &&
        own.some((ownership) => ownership === one.ownership) &&
        !untilDeliversRemovedMessages(history, one),
    );
    if (beyond !== undefined) {
      const text = `${member} delivered ${name} at offset ${beyond.offset} in a loop until ${limit}`;
      yield { rule, atMs: beyond.atMs, text };
    }
    const owner = own.find((one) => one.fromMs < atMs && atMs < stoppedMs(one));
    if (owner === undefined) continue;
    const last = history.all('produced').findLast((one) => one.atMs < sinceMs && one.partition === name);
    const end = Math.min(limit, (last?.offset ?? -1) + 1);
    const position = positionOf(partition, owner, atMs + transitMs(history));
    if (
      position >= end ||
      seekAtMomentOfLoopEnd(history, partition, owner, atMs, end) ||
      rewriteMovesEnd(history, loop, name) ||
      isolatedBrokerReportsOldEnd(history, member, { fromMs: sinceMs, toMs: atMs })
    )
      continue;
    yield { rule, atMs, text: `${member} ended a loop at offset ${position} of ${name} instead of ${end}` };
  }
}
