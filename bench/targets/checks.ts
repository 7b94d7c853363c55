import { isRed, ratioOf, spreadOf, type Spread } from '../figures';
import type { Check } from '../limits';
import { runsOf } from '../results';
import { DEFAULT_ROUNDS, JOIN_TARGETS, MEMBER_TITLES, PEERS, type MemberName, type Peer } from './plan';
import type { Comparisons, JoinFigures, JoinResult, JoinRun, SpeedResult } from './results';

export function targetChecksOf({ joins, speeds }: Comparisons, rounds: number): Check[] {
  const isTooShort =
    rounds < DEFAULT_ROUNDS || speeds.some(({ target, cell }) => cell.messages < target.messages);
  const checks = [
    ...joins.flatMap((join) => PEERS.map((peer) => joinCheck(join, peer))),
    ...speeds.map(speedCheck),
  ];
  return checks.map((check) => ({ ...check, isTooShort }));
}

/** Null if one of the runs failed. */
export function silenceOf(runs: readonly JoinRun[], figure: keyof JoinFigures): Spread | null {
  const values = runs.flatMap((run) => (isRed(run) ? [] : [run[figure]]));
  return values.length === runs.length ? spreadOf(values) : null;
}

/** The median of the longest silence. NaN if one of the runs failed. */
export function joinMsOf({ runs }: JoinResult, member: MemberName): number {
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

function speedCheck({ target: { title, ours, theirs, ratio }, cell }: SpeedResult): Check {
  const value = ratioOf(runsOf(cell, ours), runsOf(cell, theirs), (run) => run.messagesPerSecond) ?? NaN;
  return { title: `${title}: the ratio of their speeds`, target: ratio, value, digits: 3 };
}
