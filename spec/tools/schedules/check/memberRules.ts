/**
 * Checks each member's process for slow shutdowns, missing calls of its listener, blocked event loops, duplicate DNS
 * look-ups, crashes and leaks.
 */
import { newCoordinatorFencesMember, realServerSlackMs, releaseBeforeStart } from './exceptions';
import { commitLimitMs, type History, type Rules } from './History';
import type { PartitionHistory } from './PartitionHistory';
import type { Violation } from './Violation';

const CLOSE_SESSION_MS = 2_000;
const LEAVE_GROUP_MS = 6_000;
/**
 * The extra time that a shutdown may take during a migration. The member copies the offsets one last time, and closes
 * the ZooKeeper session that it uses to watch the migration's phase.
 */
const MIGRATION_MS = 2_000 + CLOSE_SESSION_MS;
const ZOOKEEPER_SESSION_MS = 6_000;

/** The longest that `shutdown()` may take: the sum of the limits of its steps. See docs/guide/production.md#stop-cleanly. */
export function shutdownLimitMs(rules: Rules, hasListener: boolean): number {
  const { membership, drainMs } = rules;
  const leaveMs = membership === 'coordinator' ? LEAVE_GROUP_MS : ZOOKEEPER_SESSION_MS + CLOSE_SESSION_MS;
  const migrationMs = membership === 'migrating' ? MIGRATION_MS : 0;
  const listenerMs = hasListener ? drainMs : 0;
  return drainMs + listenerMs + commitLimitMs(rules) + leaveMs + migrationMs;
}

export function* shutdownInTime(history: History): Iterable<Violation> {
  for (const { member, atMs } of history.all('leaving')) {
    const { hasListener = false } = history.traitsOf(member) ?? {};
    const limitMs = shutdownLimitMs(history.rules, hasListener) + realServerSlackMs(history);
    const toMs = history.of(member, 'left', 'killed')[0]?.atMs ?? Infinity;
    const tookMs = Math.round(toMs - atMs);
    if (tookMs <= limitMs) continue;
    const what = toMs === Infinity ? 'did not end' : `took ${tookMs} ms`;
    yield {
      rule: 'shutdown in time',
      atMs,
      text: `the shutdown of ${member} ${what}; the limit is ${limitMs} ms`,
    };
  }
}

/** Checks that a rebalance or shutdown calls `beforeReleasingPartitions` for each partition that it releases. */
export function* listenerIsCalled(
  history: History,
  { name, ownerships }: PartitionHistory,
): Iterable<Violation> {
  for (const owner of ownerships) {
    const { member, end, fromMs, toMs } = owner;
    if (end !== 'released' || history.traitsOf(member)?.hasListener !== true) continue;
    const isCalled = history
      .of(member, 'releasing')
      .some(({ partitions, atMs }) => atMs >= fromMs && atMs <= toMs && partitions.includes(name));
    if (isCalled || releaseBeforeStart(history, owner)) continue;
    const occasion = history.isShuttingDown(member, toMs) ? 'its shutdown' : 'a rebalance';
    const text = `${member} released ${name} in ${occasion} without calling beforeReleasingPartitions`;
    yield { rule: 'the listener is called', atMs: toMs, text };
  }
}

/**
 * Reports each member whose event loop was blocked. Also checks the scene (the scripted scenario at the end of a run).
 * `checkScene` cannot do that, because a run with a blocked event loop is aborted, and then no other rule is checked.
 */
export function* eventLoopsTurn(history: History): Iterable<Violation> {
  for (const { member, stack, atMs } of [...history.all('spin'), ...(history.scene?.all('spin') ?? [])])
    yield { rule: 'the event loop turns', atMs, text: `${member} spins without a pause\n${stack}` };
}

export function* lookUpsAreShared(history: History): Iterable<Violation> {
  for (const { member, host, overlaps, atMs } of history.all('look-up'))
    if (overlaps)
      yield { rule: 'look-ups are shared', atMs, text: `${member} looks up ${host} twice at a time` };
}

export function* cleanProcesses(history: History): Iterable<Violation> {
  for (const { member, text, atMs } of history.all('crash'))
    yield { rule: 'no crash', atMs, text: `${member}: ${text}` };
  // Being fenced counts as a crash, because a schedule never runs two processes with the same `group.instance.id`.
  for (const { member, atMs } of history.all('fenced'))
    if (!newCoordinatorFencesMember(history, member, atMs))
      yield { rule: 'no crash', atMs, text: `${member} was fenced, although there is no second process` };
  for (const { member, what, atMs } of history.all('leftover')) {
    yield { rule: 'nothing is left', atMs, text: `${member} has left ${what}` };
  }
}
