import { isRed, ratioOf, spreadOf, type Spread } from '../figures';
import type { Check } from '../limits';
import { runsOf, type CellResult } from '../results';
import {
  DEFAULT_ROUNDS,
  JOIN_TARGETS,
  MEMBER_TITLES,
  PEERS,
  SPEED,
  type MemberName,
  type Peer,
} from './plan';
import type { Comparisons, JoinFigures, JoinResult, JoinRun } from './results';

export function targetChecksOf({ joins, backlog }: Comparisons, rounds: number): Check[] {
  const isTooShort = rounds < DEFAULT_ROUNDS || backlog.messages < SPEED.messages;
  const checks = [
    ...joins.flatMap((join) => PEERS.map((peer) => joinCheck(join, peer))),
    speedCheck(backlog),
  ];
  return checks.map((check) => ({ ...check, isTooShort }));
}

/** Returns the median and range of the delivery pause `figure` over `runs`, or null if any run failed. */
export function silenceOf(runs: readonly JoinRun[], figure: keyof JoinFigures): Spread | null {
  const values = runs.flatMap((run) => (isRed(run) ? [] : [run[figure]]));
  return values.length === runs.length ? spreadOf(values) : null;
}

/**
 * Each run measures the longest pause in a partition's deliveries while a second consumer joins the group. Returns the
 * median of these pauses for the client library `member`, or NaN if any of its runs failed.
 */
function joinMsOf({ runs }: JoinResult, member: MemberName): number {
  return silenceOf(runs[member], 'joinMs')?.median ?? NaN;
}

function joinCheck(join: JoinResult, peer: Peer): Check {
  const [ours, theirs] = [joinMsOf(join, 'connector'), joinMsOf(join, peer)];
  return {
    title: `A join with ${join.partitions} partitions: the longest silence, connector / ${MEMBER_TITLES[peer]}`,
    target: JOIN_TARGETS[join.partitions][peer],
    value: ours / theirs,
    digits: 2,
    detail: `${ours} ms against ${theirs} ms`,
  };
}

function speedCheck(backlog: CellResult): Check {
  const [first, second] = SPEED.clients.map((client) => runsOf(backlog, client));
  const value = ratioOf(first, second, (run) => run.messagesPerSecond) ?? NaN;
  return { title: `${SPEED.title}: the ratio of their speeds`, target: SPEED.target, value, digits: 3 };
}
