/** The rules for a log that was truncated, or whose topic was recreated. */
import { isDue } from './deliveryRules';
import { mayMissRewrite } from './exceptions';
import type { History } from './History';
import { firstUnprocessed } from './PartitionHistory';
import type { RewrittenLog } from './RewrittenLog';
import type { Violation } from './Violation';

/**
 * A weaker check for lost messages. It replaces the usual offset rules if the members may not have noticed that the log
 * was truncated or recreated. The members may then skip new messages that reuse the offsets of removed ones, but must
 * process all other messages.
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
