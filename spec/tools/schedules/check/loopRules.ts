/** The rules for the options `concurrency` and `retries`. */
import { groupBy } from '../../../../lib/common/groupBy';
import { realServerSlackMs, transitMs } from './exceptions';
import type { EntryOf, History } from './History';
import { lastOwnership, type PartitionHistory } from './PartitionHistory';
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

/** Checks that `onFailure` gets no message that fails during a drain. Such a message must be delivered again. */
export function* drainsGiveNothingUp(
  history: History,
  { name, ownerships }: PartitionHistory,
): Iterable<Violation> {
  for (const { member, partition, offset, deliveredMs, atMs } of history.all('given up')) {
    if (partition !== name) continue;
    const owner = lastOwnership(ownerships, member, deliveredMs);
    if (owner === undefined || atMs <= owner.stopMs + transitMs(history) + realServerSlackMs(history))
      continue;
    yield {
      rule: 'retries are counted',
      atMs,
      text: `${member} gave up ${name} at offset ${offset} during a drain`,
    };
  }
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
