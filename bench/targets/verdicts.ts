import { isRed, ratioOf, spreadOf, type Spread } from '../figures';
import { runsOf } from '../results';
import { MEMBER_TITLES, PEERS, type MemberName } from './plan';
import type { Comparisons, JoinFigures, JoinResult, JoinRun, SpeedResult } from './results';

export interface Verdict {
  readonly target: string;
  readonly measured: string;
  /** Null if the run was too short to tell. */
  readonly isMet: boolean | null;
}

/** A target that could not be measured counts as missed, whichever client failed. */
export const UNMEASURED = { measured: 'a run failed', isMet: false };

export function verdictsOf({ joins, speeds }: Comparisons): Verdict[] {
  return [
    ...joins.flatMap((join) => PEERS.map((peer) => joinVerdict(join, peer))),
    ...speeds.map(speedVerdict),
  ];
}

/** Null if one of the runs failed. */
export function silenceOf(runs: readonly JoinRun[], figure: keyof JoinFigures): Spread | null {
  const values = runs.flatMap((run) => (isRed(run) ? [] : [run[figure]]));
  return values.length === runs.length ? spreadOf(values) : null;
}

function joinVerdict({ partitions, runs }: JoinResult, peer: MemberName): Verdict {
  const target = `In a join, none of ${partitions} partitions is silent for longer than with ${MEMBER_TITLES[peer]}`;
  const [ours, theirs] = [silenceOf(runs.connector, 'joinMs'), silenceOf(runs[peer], 'joinMs')];
  if (ours === null || theirs === null) return { target, ...UNMEASURED };
  return {
    target,
    measured: `${ours.median} ms against ${theirs.median} ms`,
    isMet: ours.median <= theirs.median,
  };
}

function speedVerdict({ target: { title, ours, theirs, atLeast }, cell }: SpeedResult): Verdict {
  const target = `${title}: a ratio of at least ${atLeast}`;
  const ratio = ratioOf(runsOf(cell, ours), runsOf(cell, theirs), (run) => run.messagesPerSecond);
  if (ratio === null) return { target, ...UNMEASURED };
  return { target, measured: ratio.toFixed(3), isMet: ratio >= atLeast };
}
