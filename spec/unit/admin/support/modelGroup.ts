import type { PartitionDescription, Verdict } from '../../../../lib/admin';
import { LagHistory } from '../../../../lib/admin/LagHistory';
import { keyOf } from '../../../../lib/common/partitionNames';
import { report, row } from '../../../support/madeUpSurvey';
import { randomOf } from '../../../support/randomOf';

/** How a group behaves for a while, and which verdict is true of that. */
interface Phase {
  /** How fast it can read, as a multiple of what is written on average. */
  readonly speed: number;
  readonly truth: Verdict;
  readonly isMemberless?: true;
  readonly hangsInOne?: true;
  /** It begins by going back this many seconds. */
  readonly rewinds?: number;
  /** Verdicts that the group must not get in any round of this phase, even right after the phase has begun. */
  readonly never?: readonly Verdict[];
}

interface Story {
  readonly phases: readonly [Phase, Phase];
  /** The range of the seconds between two bursts. Without it, messages come all the time. */
  readonly bursts?: readonly [number, number];
  readonly isNew?: true;
  /** If set, the group also subscribes to a topic that retention has emptied, and has this committed offset there. */
  readonly emptied?: { readonly offset: number | null };
}

const WELL: Phase = { speed: 5, truth: 'keeping-up' };
const HUNG: Phase = { speed: 0, truth: 'stalled' };
const SLOW: Phase = { speed: 0.4, truth: 'falling-behind' };
const FAST: Phase = { speed: 1.5, truth: 'catching-up' };
const BACKLOG: Phase = { ...FAST, rewinds: 3000, never: ['behind', 'falling-behind', 'stalled'] };
const JOB: Phase = { ...WELL, isMemberless: true };
const GONE: Phase = { ...HUNG, isMemberless: true };
const LEFT: Phase = { ...GONE, never: ['keeping-up', 'catching-up'] };

export const STORIES = {
  steady: { phases: [WELL, WELL] },
  bursty: { phases: [WELL, WELL], bursts: [10, 150] },
  hung: { phases: [WELL, HUNG] },
  'hung in one partition': { phases: [WELL, { ...WELL, hangsInOne: true, truth: 'stalled' }] },
  'hung before its first commit': { phases: [HUNG, HUNG], isNew: true },
  dead: { phases: [WELL, LEFT] },
  'stopped while it catches up': { phases: [BACKLOG, LEFT] },
  'a job without members': { phases: [JOB, JOB], bursts: [10, 150] },
  'taken over by a job without members': { phases: [WELL, JOB] },
  'a job that dies': { phases: [JOB, GONE] },
  'started again': { phases: [{ ...GONE, truth: 'stopped' }, FAST] },
  'too slow': { phases: [WELL, SLOW] },
  'recovering from a hang': { phases: [HUNG, FAST] },
  'recovering from slowness': { phases: [SLOW, FAST] },
  'far behind, at the same pace': { phases: [HUNG, { speed: 1, truth: 'behind' }] },
  replaying: { phases: [WELL, BACKLOG] },
  'working off a backlog': { phases: [BACKLOG, FAST] },
  'without an offset in an emptied topic': { phases: [WELL, WELL], emptied: { offset: null } },
  'at an old offset in an emptied topic': { phases: [WELL, WELL], emptied: { offset: 10 } },
  'too slow for its bursts': { phases: [WELL, SLOW], bursts: [10, 150] },
} satisfies Record<string, Story>;

const PHASE_SECONDS = 900;
const START = 10_000_000;

interface Outcome {
  /** The rounds after the time that a verdict may take to follow a change, and those of them with an untrue one. */
  readonly rounds: number;
  readonly wrong: number;
  /** The rounds, at any time, in which a group that has never been in trouble is called stalled or falling behind. */
  readonly falseAlarms: number;
  /** The number of rounds whose verdict is in the `never` list of the phase. */
  readonly forbidden: number;
}

/** Plays a story second by second. The seed chooses intervals, their phases, rates and the error of the producer's clock. */
export function play({ phases, bursts, isNew, emptied }: Story, seed: number): Outcome {
  const random = randomOf(seed);
  const between = (min: number, max: number): number => min + Math.floor(random() * (max - min + 1));
  const oneOf = (...values: number[]): number => values[between(0, values.length - 1)] ?? 0;
  const [commitSeconds, roundSeconds] = [oneOf(1, 5, 30, 60), oneOf(2, 5, 15)];
  const [rate, clockError] = [oneOf(2, 50, 1000), oneOf(0, -1800, 86_400)];
  const burstSeconds = bursts === undefined ? 1 : between(...bursts);
  const settlingSeconds = Math.max(120, 4 * commitSeconds) + 3 * roundSeconds + burstSeconds;
  const backlog = (phases[0].rewinds ?? 0) * rate;
  const emptiedRows = emptied === undefined ? [] : [emptiedRow(emptied.offset)];
  const logs = Array.from({ length: between(1, 3) }, () => ({
    end: START,
    read: START - backlog,
    offset: isNew ? null : START - backlog,
    commitAt: between(0, commitSeconds),
  }));
  const history = new LagHistory();
  const outcome = { rounds: 0, wrong: 0, falseAlarms: 0, forbidden: 0 };
  let [roundAt, wasInTrouble] = [0, false];
  for (let second = 0; second < 2 * PHASE_SECONDS; second += 1) {
    const {
      speed,
      truth,
      isMemberless,
      hangsInOne,
      rewinds = 0,
      never = [],
    } = phases[second < PHASE_SECONDS ? 0 : 1];
    for (const [n, log] of logs.entries()) {
      if (second % burstSeconds === 0) log.end += between(rate / 2, 1.5 * rate) * burstSeconds;
      if (second === PHASE_SECONDS) log.read -= rewinds * rate;
      if (speed === 0 || (hangsInOne && n === 0)) continue;
      log.read = Math.min(log.end, log.read + speed * rate * (0.5 + random()));
      if (second >= log.commitAt) [log.offset, log.commitAt] = [Math.floor(log.read), second + commitSeconds];
    }
    if (second < roundAt) continue;
    roundAt = second + roundSeconds + between(0, 1);
    const partitions = logs.map(({ end, offset }, n) => {
      const lag = offset === null ? null : end - offset;
      const lagSeconds = lag && Math.max(1, lag / rate + clockError);
      return row(n, { currentOffset: offset, logEndOffset: end, lag, lagSeconds });
    });
    const snapshot = report(
      {
        partitions: [...partitions, ...emptiedRows],
        members: isMemberless ? 0 : 1,
        state: isMemberless ? 'Empty' : 'Stable',
      },
      { emptyLogs: new Set(emptiedRows.map(keyOf)) },
    );
    const { verdict } = history.ofGroup(snapshot, second * 1000);
    wasInTrouble ||= isAlarm(truth);
    outcome.falseAlarms += Number(isAlarm(verdict) && !wasInTrouble);
    outcome.forbidden += Number(never.some((one) => one === verdict));
    if (second % PHASE_SECONDS < settlingSeconds) continue;
    outcome.rounds += 1;
    outcome.wrong += Number(verdict !== truth);
  }
  return outcome;
}

/** Returns the row of a partition whose 50 messages have all been deleted. */
function emptiedRow(currentOffset: number | null): PartitionDescription {
  const empty = row(0, { topic: 'emptied', currentOffset, logEndOffset: 50, lag: null });
  if (currentOffset === null) return empty;
  return { ...empty, lag: 50 - currentOffset, lagSeconds: 0, marks: ['out-of-range'] };
}

function isAlarm(verdict: Verdict | null): boolean {
  return verdict === 'stalled' || verdict === 'falling-behind';
}
