/** The rules for `removeMessageStreams`. */
import { mustCommit, uncommitted } from './commitRules';
import type { History } from './History';
import type { PartitionHistory } from './partitionHistories';
import type { Violation } from './Violation';

const rule = 'removed streams end';

/** In a group that has settled, each call has resolved, and its loops have ended. */
export function* removalsEnd(history: History): Iterable<Violation> {
  const survey = history.all('survey').at(-1);
  if (survey === undefined) return;
  for (const { member, topic } of history.all('removing')) {
    const count = (type: 'removing' | 'removed'): number =>
      history
        .all(type)
        .filter((one) => one.member === member && one.topic === topic && one.atMs <= survey.atMs).length;
    if (survey.live.includes(member) && count('removed') < count('removing'))
      yield { rule, atMs: survey.atMs, text: `${member} still waits for the end of its streams of ${topic}` };
  }
}

export function* loopsEndAfterTheirCommit(
  history: History,
  partition: PartitionHistory,
): Iterable<Violation> {
  const { name, tenures, deliveries } = partition;
  for (const { member, topic, atMs } of history.all('streams ending')) {
    if (!name.startsWith(`${topic}/`)) continue;
    const owner = tenures.findLast((one) => one.member === member && one.fromMs < atMs);
    const isLeaving = history.all('leaving').some((one) => one.member === member && one.atMs <= atMs);
    if (owner === undefined || isLeaving) continue;
    if (deliveries.some((one) => one.tenure === owner && one.atMs > atMs))
      yield { rule, atMs, text: `${member} delivered from ${name} after its streams had begun to end` };
    const next = mustCommit(history, owner) ? uncommitted(partition, owner, atMs) : null;
    if (next !== null)
      yield {
        rule,
        atMs,
        text: `the streams of ${member} ended before it committed ${name} at offset ${next}`,
      };
  }
}
