import { checkHistory } from '../tools/schedules/check/checkHistory';
import type { Entry } from '../tools/schedules/check/History';
import { partitionHistories } from '../tools/schedules/check/partitionHistories';
import type { Rule } from '../tools/schedules/check/Violation';
import { CI_SEEDS } from '../tools/schedules/command/ciSeeds';
import { readOptions } from '../tools/schedules/command/readOptions';
import { scheduleOf } from '../tools/schedules/plan/scheduleOf';
import { assigned, MANUAL, type Case, type Lines } from './history/support';
import {
  attempt,
  commit,
  commitOfConnector,
  EARLY,
  historyOf,
  interrupted,
  PAIRS,
  seek,
} from './history/windows';

const brokenRules = (...changes: Case): Rule[] => checkHistory(historyOf(...changes)).map(({ rule }) => rule);

describe('the checker of schedules with windows', () => {
  it.each(Object.entries(PAIRS))('accepts %s, but not a near miss', (_, [rule, allowed, wrong]) => {
    expect(brokenRules(...allowed)).toEqual([]);
    expect(brokenRules(...wrong)).toContain(rule);
  });

  it('expects a commit to include a seek that has passed an interrupted window, but not that window itself', () => {
    const committed = {
      ...interrupted(3500),
      start: [],
      call: [...commitOfConnector(4500), commit(4501, 2)],
    };
    expect(
      brokenRules({ ...committed, seek: seek(4400, null), again: [], secondEnd: [], stored: [] }, MANUAL),
    ).not.toContain('commits are stored');
    expect(brokenRules({ ...committed, seek: seek(4400, 'STREAM_BUSY: why'), stored: [] }, MANUAL)).toContain(
      'commits are stored',
    );
  });

  it('expects a commit to include a reset that has passed an interrupted window', () => {
    const committed = {
      ...interrupted(3500),
      start: [],
      call: [...commitOfConnector(4500), commit(4501, 2)],
      again: [],
      secondEnd: [],
      stored: [],
    };
    const reset: Entry = { atMs: 4400, member: 'A', type: 'reset', partition: 'a/0', from: null, to: 2 };
    expect(brokenRules({ ...committed, reset }, MANUAL)).not.toContain('commits are stored');
    expect(brokenRules({ ...committed, reset: { ...reset, atMs: 4600 } }, MANUAL)).toContain(
      'commits are stored',
    );
  });

  it('lets a window wait for the commit of a rebalance that never ends, but not after one', () => {
    const killed: Lines = { stored: { atMs: 5000, member: 'A', type: 'killed' }, attempt: attempt(1050) };
    expect(brokenRules(killed)).not.toContain('late commits follow');
    const rebalanced: Entry = { atMs: 1060, member: 'A', type: 'rebalanced' };
    expect(brokenRules({ ...killed, rebalanced })).toContain('late commits follow');
  });

  it('starts a returning partition before an interrupted window, unless a seek has passed that', () => {
    const startsOf = (error: string | null): number[] | undefined => {
      const back: Entry[] = [
        { atMs: 4500, member: 'A', type: 'released', partitions: ['a/0'] },
        assigned(4600, 'A', 2),
      ];
      const [partition] = partitionHistories(
        historyOf({ ...interrupted(3500), seek: seek(4400, error), back }),
      );
      return partition?.ownerships.map(({ position }) => position);
    };
    expect(startsOf('NOT_OWNED: why')).toEqual([0, 0, 0]);
    expect(startsOf(null)).toEqual([0, 0, 2]);
  });

  it('accepts an early end if the member is killed during a rebalance, but not after one', () => {
    const killed: Lines = {
      ...EARLY,
      closed: { atMs: 1050, member: 'A', type: 'killed' },
      stored: [],
      attempt: attempt(990),
    };
    expect(brokenRules(killed)).not.toContain('windows end in time');
    const rebalanced: Entry = { atMs: 995, member: 'A', type: 'rebalanced' };
    expect(brokenRules({ ...killed, rebalanced })).toContain('windows end in time');
  });
});

describe('the seeds with windows', () => {
  const playsWindows = (seed: number): boolean =>
    scheduleOf(seed, 'embedded').members.some(({ loop }) => loop === 'forEachWindow');

  it('are selected by --windows, also within a series', () => {
    const migrations = Array.from({ length: 40 }, (_, n) => 5 * (n + 1));
    expect(readOptions(['--windows', '--migrations', '--seeds', '3'])).toMatchObject({
      seeds: migrations.filter(playsWindows).slice(0, 3),
    });
  });

  it('are played in CI with a ZooKeeper group and with a coordinator group', () => {
    const kinds = CI_SEEDS.filter(playsWindows).map((seed) => scheduleOf(seed, 'embedded').group.membership);
    expect(kinds).toEqual(expect.arrayContaining(['zookeeper', 'coordinator']));
  });
});
