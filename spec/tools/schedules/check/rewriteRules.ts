/** The rules for a log that was truncated, or whose topic was recreated. */
import { isDue } from './deliveryRules';
import { mayMissRewrite } from './exceptions';
import type { History } from './History';
import { firstUnprocessed } from './PartitionHistory';
import type { RewrittenLog } from './RewrittenLog';
import type { Violation } from './Violation';

/**
 * Checks for lost messages in a log that was truncated or recreated, possibly without the members noticing. New
 * messages reuse the offsets of the removed ones, so a member that did not notice may skip them. All other messages
 * must be processed. For such a log, this weaker check replaces the usual offset rules.
 */
export function* nothingElseIsLost(history: History, log: RewrittenLog): Iterable<Violation> {
  const rule = 'nothing is lost';
  const { name, produced } = log.partition;
  const { endOffset } = log.rewrite;
  let offset = firstUnprocessed(log, Infinity);
  if (offset >= endOffset && mayMissRewrite(history, log))
    offset = firstUnprocessed(log, Infinity, endOffset + log.removed.size);
  const wrong = log.deliveries.find((one) => (produced.get(one.offset) ?? one.value) !== one.value);
  const atMs = history.all('survey').at(-1)?.atMs ?? 0;
  if (isDue(history, log.partition, offset))
    yield { rule, atMs, text: `nobody has processed ${name} at offset ${offset}` };
  if (wrong) yield { rule, atMs, text: `${name} at offset ${wrong.offset} had the value ${wrong.value}` };
}

export function* noOldOffsetIsWrittenBack(log: RewrittenLog): Iterable<Violation> {
  for (const { member, partition, offset, store, atMs } of log.writtenBack()) {
    const text = `${member} committed offset ${offset} of the deleted ${partition} to ${store}`;
    yield { rule: 'no old offset is written back', atMs, text };
  }
}
