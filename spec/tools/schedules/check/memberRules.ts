import type { History, Rules } from './History';
import type { Violation } from './Violation';

/** `offsets.channel.socket.timeout.ms` */
export const COMMIT_LIMIT_MS = 10_000;
const CLOSE_SESSION_MS = 2_000;
const LEAVE_GROUP_MS = 6_000;
/** The last copy of the offsets, and the end of the session that watches the phase. */
const MIGRATION_MS = 2_000 + CLOSE_SESSION_MS;
const ZOOKEEPER_SESSION_MS = 6_000;
/** For the steps between the waits. */
const MARGIN_MS = 10;

/** The limit that docs/reference/streams.md states. */
export function shutdownLimitMs({ membership, drainMs, slackMs }: Rules): number {
  const leaveMs = membership === 'coordinator' ? LEAVE_GROUP_MS : ZOOKEEPER_SESSION_MS + CLOSE_SESSION_MS;
  const migrationMs = membership === 'migrating' ? MIGRATION_MS : 0;
  return drainMs + COMMIT_LIMIT_MS + leaveMs + migrationMs + MARGIN_MS + slackMs;
}

export function* shutdownInTime(history: History): Iterable<Violation> {
  const limitMs = shutdownLimitMs(history.rules);
  for (const { member, atMs } of history.all('leaving')) {
    const ends = [...history.all('left'), ...history.all('killed')];
    const toMs = ends.find((end) => end.member === member)?.atMs ?? Infinity;
    const stalls = history.faultsOf(member, { fromMs: atMs, toMs }).filter(({ kind }) => kind === 'stall');
    const tookMs = Math.round(toMs - Math.max(atMs, ...stalls.map((stall) => stall.toMs)));
    if (tookMs <= limitMs) continue;
    const what = toMs === Infinity ? 'did not end' : `took ${tookMs} ms`;
    yield {
      rule: 'shutdown in time',
      atMs,
      text: `the shutdown of ${member} ${what}; the limit is ${limitMs} ms`,
    };
  }
}

/** Includes the scene. */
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
  for (const { member, what, atMs } of history.all('leftover')) {
    yield { rule: 'nothing is left', atMs, text: `${member} has left ${what}` };
  }
}
