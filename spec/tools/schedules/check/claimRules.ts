/** Checks how a member claims partitions in ZooKeeper, and which partitions it reports to the coordinator as owned. */
import {
  claimFailedDuringFault,
  claimedNodeDisappeared,
  joinListsPartitionClaimedAgain,
  joinWhileReadingThroughZookeeper,
  realServerSlackMs,
  transitMs,
} from './exceptions';
import type { History } from './History';
import { lastOwnership, type PartitionHistory } from './PartitionHistory';
import type { Violation } from './Violation';

/**
 * Checks what a member does when it gets only some of its owner znodes, because other members still hold the rest. An
 * eager member must delete the znodes that it got. A cooperative member must keep them and read those partitions.
 */
export function* failedClaims(
  history: History,
  partitions: readonly PartitionHistory[],
): Iterable<Violation> {
  for (const { member, atMs } of history.all('claim refused')) {
    const sinceMs = history.attemptBefore(member, atMs);
    if (claimFailedDuringFault(history, member, { fromMs: sinceMs, toMs: atMs })) continue;
    const nodes = history
      .of(member, 'owner node')
      .filter((node) => node.atMs >= sinceMs && node.atMs <= atMs);
    for (const { partition, atMs: createdMs } of nodes.filter(({ change }) => change === 'created')) {
      const isKept = nodes.findLast((node) => node.partition === partition)?.change === 'created';
      const isStarted = partitions
        .find(({ name }) => name === partition)
        ?.ownerships.some((one) => one.member === member && one.fromMs >= createdMs && one.fromMs <= atMs);
      if (!history.isCooperative(member)) {
        const text = `${member} kept ${partition} after its claim had failed`;
        if (isKept) yield { rule: 'claims are rolled back', atMs, text };
      } else if (
        !(isKept && isStarted === true) &&
        !claimedNodeDisappeared(history, { member, partition }, atMs)
      ) {
        const text = `${member} got the owner node of ${partition}, but ${isKept ? 'did not start it' : 'deleted it again'}`;
        yield { rule: 'partial claims are kept', atMs, text };
      }
    }
  }
}

/**
 * Checks that heartbeats of Kafka 4's group protocol list the partitions that the member really owns. This matters
 * because the coordinator reassigns a revoked partition as soon as a heartbeat omits it.
 */
export function* heartbeatsTellWhatIsOwned(
  history: History,
  { name, ownerships }: PartitionHistory,
): Iterable<Violation> {
  for (const { member, owned, epoch, sentMs } of history.all('heartbeat')) {
    if (owned.includes(name)) {
      // A heartbeat with epoch 0 is a request to join the group, and must not list a partition that the member has
      // given up.
      const owner = epoch === 0 ? lastOwnership(ownerships, member, sentMs) : undefined;
      if (owner !== undefined && owner.toMs < earliestSendMs(history, sentMs)) {
        const text = `${member} joined as the owner of ${name}, which it had ${String(owner.end)}`;
        yield { rule: 'joins tell what is owned', atMs: sentMs, text };
      }
      continue;
    }
    const isOwner = ownerships.some(
      (one) => one.member === member && one.toMs > sentMs && one.fromMs < earliestSendMs(history, sentMs),
    );
    const text = `${member} sent a heartbeat without ${name}, which it still had`;
    if (isOwner) yield { rule: 'joins tell what is owned', atMs: sentMs, text };
  }
}

/**
 * Checks that each JoinGroup lists the partitions that the member really owns. If an owner omits a partition, the group
 * leader reassigns the partition at once. If a former owner still lists a partition, the leader withholds that
 * partition from its new owner.
 */
export function* joinsTellWhatIsOwned(
  history: History,
  { name, ownerships }: PartitionHistory,
): Iterable<Violation> {
  for (const join of history.all('join request')) {
    const { member, owned, sentMs } = join;
    const earliestMs = earliestSendMs(history, sentMs);
    const owner = ownerships.findLast((one) => one.member === member && one.fromMs < earliestMs);
    if (owner === undefined || joinWhileReadingThroughZookeeper(history, owner)) continue;
    const wrong = (text: string): Violation => ({ rule: 'joins tell what is owned', atMs: sentMs, text });
    if (!owned.includes(name)) {
      if (owner.toMs > sentMs) yield wrong(`${member} joined without listing ${name}, which it still had`);
    } else if (owner.toMs < earliestMs && !joinListsPartitionClaimedAgain(history, join, owner, ownerships)) {
      yield wrong(`${member} joined as the owner of ${name}, which it had ${String(owner.end)}`);
    }
  }
}

/** The earliest time at which a member may have sent a request that the test proxy recorded at `sentMs`. */
function earliestSendMs(history: History, sentMs: number): number {
  return sentMs - (transitMs(history) + realServerSlackMs(history));
}
