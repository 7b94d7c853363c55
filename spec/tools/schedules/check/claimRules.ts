import { oustedBefore } from './exceptions';
import { TRANSIT_MS, type History } from './History';
import type { PartitionHistory } from './partitionHistories';
import type { Violation } from './Violation';

/** If some partitions still have another owner, an eager member gives back those it got. A cooperative one reads them. */
export function* failedClaims(
  history: History,
  partitions: readonly PartitionHistory[],
): Iterable<Violation> {
  for (const { member, atMs } of history.all('claim refused')) {
    const sinceMs = history.attemptBefore(member, atMs);
    const period = { fromMs: sinceMs - history.rules.sessionMs, toMs: atMs };
    if (history.wasCutOff(member, period, 'zookeeper')) continue;
    const nodes = history
      .all('owner node')
      .filter((node) => node.member === member && node.atMs >= sinceMs && node.atMs <= atMs);
    for (const { partition, atMs: createdMs } of nodes.filter(({ change }) => change === 'created')) {
      const isKept = nodes.findLast((node) => node.partition === partition)?.change === 'created';
      const isStarted = partitions
        .find(({ name }) => name === partition)
        ?.tenures.some((one) => one.member === member && one.fromMs >= createdMs && one.fromMs <= atMs);
      if (!history.isCooperative(member)) {
        const text = `${member} kept ${partition} after its claim had failed`;
        if (isKept) yield { rule: 'claims are rolled back', atMs, text };
      } else if (!(isKept && isStarted === true) && !oustedBefore(history, { member, partition }, atMs)) {
        const text = `${member} got the owner node of ${partition}, but ${isKept ? 'did not start it' : 'deleted it again'}`;
        yield { rule: 'partial claims are kept', atMs, text };
      }
    }
  }
}

/** With Kafka 4's protocol, the coordinator gives away a revoked partition as soon as a heartbeat does not list it. */
export function* heartbeatsTellWhatIsOwned(
  history: History,
  { name, tenures }: PartitionHistory,
): Iterable<Violation> {
  const marginMs = TRANSIT_MS + history.rules.slackMs;
  for (const { member, owned, sentMs } of history.all('heartbeat')) {
    if (owned.includes(name)) continue;
    if (tenures.some((one) => one.member === member && one.fromMs < sentMs - marginMs && one.toMs > sentMs)) {
      const text = `${member} sent a heartbeat without ${name}, which it still had`;
      yield { rule: 'joins tell what is owned', atMs: sentMs, text };
    }
  }
}

/** The leader gives away what nobody lists, and withholds what somebody lists. */
export function* joinsTellWhatIsOwned(
  history: History,
  { name, tenures }: PartitionHistory,
): Iterable<Violation> {
  const marginMs = TRANSIT_MS + history.rules.slackMs;
  for (const { member, owned, sentMs } of history.all('join request')) {
    const tenure = tenures.findLast((one) => one.member === member && one.fromMs < sentMs - marginMs);
    if (tenure?.side !== 'coordinator') continue;
    const isAssignedAgain = (): boolean =>
      history
        .all('assignment')
        .some(
          (one) =>
            one.member === member &&
            one.atMs > tenure.toMs &&
            one.atMs < sentMs &&
            one.partitions.includes(name),
        );
    // After a failed listener, the next attempt claims the partitions of the same assignment.
    const isClaimedAgain = tenures.some(
      (one) => one.member === member && one.fromMs > tenure.fromMs && one.fromMs <= sentMs,
    );
    const wrong = (text: string): Violation => ({ rule: 'joins tell what is owned', atMs: sentMs, text });
    if (!owned.includes(name)) {
      if (tenure.toMs > sentMs) yield wrong(`${member} joined without listing ${name}, which it still had`);
    } else if (tenure.toMs < sentMs - marginMs && !isClaimedAgain && !isAssignedAgain()) {
      yield wrong(`${member} joined as the owner of ${name}, which it had ${String(tenure.end)}`);
    }
  }
}
