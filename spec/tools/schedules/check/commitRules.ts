import { isLate, isLostOwner } from './exceptions';
import type { EntryOf, History } from './History';
import { firstUnprocessed, positionOf, type PartitionHistory } from './partitionHistories';
import type { Rule, Violation } from './Violation';

/** The way from a member to the place where its requests are recorded. */
const TRANSIT_MS = 1;

function violation(
  rule: Rule,
  { atMs, member, partition, offset, store }: EntryOf<'commit'>,
  why: string,
): Violation {
  return { rule, atMs, text: `${member} committed ${partition} at offset ${offset} to ${store} ${why}` };
}

export function* onlyOwnersCommit(
  history: History,
  { name, commits, tenures }: PartitionHistory,
): Iterable<Violation> {
  const marginMs = TRANSIT_MS + history.rules.slackMs;
  const nodes = history.all('owner node').filter(({ partition }) => partition === name);
  for (const commit of commits) {
    const { member, sentMs } = commit;
    const tenure = tenures.findLast((one) => one.member === member && one.fromMs <= sentMs);
    const node = nodes.findLast((one) => one.member === member && one.atMs < sentMs);
    if (tenure === undefined || sentMs > tenure.toMs + marginMs) {
      yield violation('only owners commit', commit, 'without owning it');
    } else if (node?.change === 'deleted' && node.atMs > tenure.fromMs) {
      yield violation('only owners commit', commit, 'after deleting its owner node');
    }
  }
}

export function* onlyProcessedIsCommitted(
  _: History,
  { commits, deliveries }: PartitionHistory,
): Iterable<Violation> {
  let processed = 0;
  for (const commit of commits.toSorted((a, b) => a.sentMs - b.sentMs)) {
    if (commit.offset > processed) processed = firstUnprocessed(deliveries, commit.sentMs, processed);
    if (commit.offset > processed) {
      yield violation(
        'only processed messages are committed',
        commit,
        `before offset ${processed} was processed`,
      );
    }
  }
}

export function* offsetsNeverGoBack(history: History, partition: PartitionHistory): Iterable<Violation> {
  const commits = partition.commits.filter(({ outcome }) => outcome !== 'refused');
  const late = commits.filter((commit) => isLate(history, partition, commit));
  const timely = commits.filter((commit) => commit.outcome === 'stored' && !late.includes(commit));
  for (const commit of timely) {
    // The order of two commits is known only if one got its response before the other arrived.
    const before = timely.findLast(({ store, atMs }) => store === commit.store && atMs < commit.arrivedMs);
    if (before === undefined || before.offset <= commit.offset) continue;
    const isAfterLate = late.some(
      ({ store, offset, arrivedMs, atMs }) =>
        store === commit.store &&
        offset <= commit.offset &&
        atMs > before.arrivedMs &&
        arrivedMs < commit.sentMs,
    );
    if (!isAfterLate)
      yield violation('offsets never go back', commit, `after ${before.member} had stored ${before.offset}`);
  }
}

/** The last owner has no successor whose repeats would show that its last commit is missing. */
export function* lastOwnerCommits(history: History, partition: PartitionHistory): Iterable<Violation> {
  const { name, tenures, commits } = partition;
  const last = tenures.at(-1);
  if (last?.end !== 'released' || isLostOwner(history, last)) return;
  const first = positionOf(partition, last, last.fromMs);
  const next = positionOf(partition, last, Math.min(last.stopMs, last.toMs));
  if (next === first || commits.some(({ offset, outcome }) => outcome !== 'refused' && offset >= next))
    return;
  const text = `${last.member} released ${name} without committing offset ${next}, so the next run would repeat messages`;
  yield { rule: 'nothing is repeated', atMs: last.toMs, text };
}
