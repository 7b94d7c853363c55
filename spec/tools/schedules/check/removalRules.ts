/** The rules for `removeMessageStreams`. */
import { missingCommit } from './commitRules';
import { topicOf, type History } from './History';
import type { PartitionHistory } from './PartitionHistory';
import type { Violation } from './Violation';

const rule = 'removed streams end';

/** Checks that, by the end of the run, each `removeMessageStreams` call has resolved and the topic's loops have ended. */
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
  const { name, ownerships, deliveries } = partition;
  for (const { member, topic, atMs } of history.all('streams ending')) {
    if (topic !== topicOf(name)) continue;
    const owner = ownerships.findLast((one) => one.member === member && one.fromMs < atMs);
    if (owner === undefined) continue;
    if (deliveries.some((one) => one.ownership === owner && one.atMs > atMs))
      yield { rule, atMs, text: `${member} delivered from ${name} after its streams had begun to end` };
    const next = missingCommit(history, partition, owner, atMs);
    if (next !== null)
      yield {
        rule,
        atMs,
        text: `the streams of ${member} ended before it committed ${name} at offset ${next}`,
      };
  }
}
