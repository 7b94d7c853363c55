/** Where `auto.offset.reset` may pass over messages. That nothing else does is the rule "nothing is lost". */
import { RESET_DURATION_MS } from '../plan/Schedule';
import { mustCommit } from './commitRules';
import type { History } from './History';
import { endAt } from './logEnds';
import type { PartitionHistory, Skip } from './partitionHistories';
import type { RewrittenLog } from './RewrittenLog';
import type { Violation } from './Violation';

export function* nothingIsSkipped(
  history: History,
  partition: PartitionHistory,
  log: RewrittenLog | undefined,
): Iterable<Violation> {
  for (const skip of partition.skips) {
    const { cause, member, from, to, atMs } = skip;
    if (cause !== 'reset' || to <= from) continue;
    const promise =
      log?.hasBegunBy(atMs) === true
        ? brokenAfterRewrite(history, partition, skip, log)
        : brokenPromise(history, partition, skip);
    if (promise === null) continue;
    const text = `${member} skipped ${partition.name} from offset ${from} to ${to}, although ${promise}`;
    yield { rule: 'nothing is skipped', atMs, text };
  }
}

function brokenPromise(history: History, partition: PartitionHistory, skip: Skip): string | null {
  const { member, to, atMs } = skip;
  const { name, tenures, commits } = partition;
  const { reset } = history.rules;
  if (reset === 'smallest' || reset === 'none') return `auto.offset.reset is ${reset}`;
  const toMs = atMs - (reset === 'by_duration' ? RESET_DURATION_MS : 0);
  if (to > endAt(history, name, { fromMs: toMs, toMs }).most) return 'these messages are too new';
  // A deleted topic has lost its offsets, but an isolated broker may still serve its log.
  const deletion = history.deletionOf(member, name, { fromMs: atMs, toMs: atMs });
  if (deletion !== undefined && deletion.isolated !== null) return null;

  const ownedMs = tenures.findLast((one) => one.member === member && one.fromMs <= atMs)?.fromMs ?? atMs;
  const readMs = history.attemptBefore(member, ownedMs);
  if (commits.some((one) => one.outcome === 'stored' && one.offset >= 0 && one.atMs < readMs))
    return 'an offset was stored';
  const knewPosition = tenures.filter(({ member: owner, fromMs, toMs: endMs, stopMs }) =>
    history
      .all('reset')
      .some(
        (one) =>
          one.member === owner &&
          one.partition === name &&
          one.atMs >= fromMs &&
          one.atMs < Math.min(stopMs, endMs),
      ),
  );
  const before = knewPosition.find((one) => one.toMs <= ownedMs && mustCommit(history, one));
  if (before !== undefined) return `${before.member} had to store its position`;

  const createdMs = history.createdMs(name);
  const watchers = watchersOf(history, name, createdMs, atMs);
  if (watchers.some((one) => one === member || canTell(history, one, name, atMs)))
    return 'it was created while the group was running';
  return hadOffsets(history, name, createdMs) ? 'it was added to a topic with stored offsets' : null;
}

/** Without evidence, `auto.offset.reset` decides. A group that was stopped has lost its offsets with the topic. */
function brokenAfterRewrite(
  history: History,
  { name, tenures }: PartitionHistory,
  skip: Skip,
  log: RewrittenLog,
): string | null {
  const { reset } = history.rules;
  if (reset === 'smallest') return `auto.offset.reset is ${reset}`;
  const rewrite = history.all('rewritten').find(({ partition }) => partition === name);
  if (rewrite?.cause !== 'recreation' || !log.isDetectable) return null;
  const hasRead = history
    .all('delivered')
    .some((one) => one.member === skip.member && one.partition === name && one.atMs < rewrite.atMs);
  const isOwner = tenures.some(
    (one) => one.member === skip.member && one.fromMs < rewrite.atMs && one.toMs >= skip.atMs,
  );
  return hasRead && isOwner ? 'its topic was created again while it read' : null;
}

/** The members that have had streams for the topic during this whole time. */
function watchersOf(history: History, partition: string, fromMs: number, toMs: number): string[] {
  const [topic = ''] = partition.split('/');
  const ends = [...history.all('leaving'), ...history.all('killed')];
  const reading = history.all('reading').filter(({ member, topic: read, atMs }) => {
    const isSelected =
      read === topic || (read === null && history.traitsOf(member)?.topics.includes(topic) === true);
    const removals = history.all('removing').filter((one) => one.topic === topic && one.atMs >= atMs);
    return (
      isSelected &&
      atMs < fromMs &&
      ![...ends, ...removals].some((one) => one.member === member && one.atMs <= toMs)
    );
  });
  return reading.map(({ member }) => member);
}

/**
 * Whether the servers show a newer member that this one was there when the partition was created. They keep nothing of an earlier
 * session or registration, as "The age of a partition" in docs/reference/delivery.md says. A coordinator knows no filters, and
 * with Kafka 4's protocol it passes on no reports.
 */
function canTell(history: History, member: string, partition: string, byMs: number): boolean {
  const { membership, hasConsumerProtocol = false } = history.rules;
  if (hasConsumerProtocol) return false;
  const createdMs = history.createdMs(partition);
  const isNewTopic = history.createdMs(partition.replace(/\d+$/, '0')) === createdMs;
  const hasFilter = history.all('reading').some((one) => one.member === member && one.topic === null);
  if (membership !== 'zookeeper' && hasFilter && isNewTopic) return false;

  // After the way back, members register anew.
  if (
    history
      .all('state written')
      .some(
        ({ phase, atMs }) =>
          phase === 'returning' && atMs <= byMs && returnedMs(history, member, atMs) > createdMs,
      )
  )
    return false;

  // A member learns of a lost session only later, but before its next rebalance ends.
  const learnedMs = history.all('rebalanced').find((one) => one.member === member && one.atMs > byMs)?.atMs;
  const breaks =
    membership === 'coordinator'
      ? (['lost'] as const)
      : (['lost', 'session', 'reading', 'removing'] as const);
  return !breaks.some((type) =>
    history
      .all(type)
      .some((one) => one.member === member && one.atMs > createdMs && one.atMs <= (learnedMs ?? Infinity)),
  );
}

function returnedMs(history: History, member: string, sinceMs: number): number {
  return (
    history
      .all('assigned')
      .find((one) => one.member === member && one.side === 'zookeeper' && one.atMs > sinceMs)?.atMs ??
    Infinity
  );
}

function hadOffsets(history: History, partition: string, byMs: number): boolean {
  const [topic = ''] = partition.split('/');
  const sinceMs = history
    .all('rewritten')
    .find((one) => one.cause === 'recreation' && one.partition.startsWith(`${topic}/`))?.atMs;
  return history
    .all('commit')
    .some(
      (one) =>
        one.partition.startsWith(`${topic}/`) &&
        one.outcome === 'stored' &&
        one.offset >= 0 &&
        one.atMs < byMs &&
        one.sentMs > (sinceMs ?? -Infinity),
    );
}
