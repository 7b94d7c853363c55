import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { checkHistory } from '../tools/schedules/check/checkHistory';
import { countExceptions, EXCEPTIONS } from '../tools/schedules/check/countExceptions';
import { History, type Entry, type Rules } from '../tools/schedules/check/History';
import { DEFAULT_GROUP } from '../tools/schedules/plan/Schedule';

const partition = 'a/0';
const RULES: Rules = { ...DEFAULT_GROUP, kafka: '3.9', slackMs: 0 };

const assigned = (atMs: number, member: string, position: number): Entry => ({
  atMs,
  member,
  type: 'assigned',
  partitions: [{ partition, position, thread: member }],
  side: 'zookeeper',
});
const read = (atMs: number, member: string, ...offsets: number[]): Entry[] =>
  offsets.flatMap((offset): Entry[] => {
    const deliveredMs = atMs + offset;
    return [
      { atMs: deliveredMs, member, type: 'delivered', partition, offset, key: '', value: `v${offset}` },
      { atMs: deliveredMs + 0.5, member, type: 'processed', partition, offset, deliveredMs },
    ];
  });
const survey = (atMs: number): Entry => ({
  atMs,
  type: 'survey',
  live: ['B'],
  registered: ['B'],
  partitions: [{ partition, probe: 2, owners: ['B'] }],
});

/** A reads two messages and is killed. B reads on from this position. */
const afterKill = (position: number): Entry[] => [
  assigned(0, 'A', 0),
  ...read(100, 'A', 0, 1),
  { atMs: 200, member: 'A', type: 'killed' },
  assigned(300, 'B', position),
  ...read(400, 'B', ...[0, 1, 2].slice(position)),
];

function neededIn(entries: Entry[], rules: Partial<Rules> = {}): Record<string, number> {
  const counts = countExceptions(new History(entries, { ...RULES, ...rules }));
  expect(Object.keys(counts)).toEqual([...EXCEPTIONS.keys()]);
  return Object.fromEntries(Object.entries(counts).filter(([, count]) => count > 0));
}

describe('the count of an exception', () => {
  it('is the number of violations that it has excused', () => {
    expect(neededIn([...afterKill(0), survey(1000)])).toEqual({ ownerWasKilled: 2 });
  });

  it('is 0 if its condition holds, but no rule is broken', () => {
    expect(neededIn([...afterKill(2), survey(1000)])).toEqual({});
  });

  it('is 0 if another exception excuses the same', () => {
    expect(neededIn([...afterKill(0), survey(1000)], { commits: 'manual' })).toEqual({});
  });

  it('leaves out the violations that are reported anyway', () => {
    expect(neededIn([...afterKill(0), ...read(500, 'B', 2), survey(1000)])).toEqual({ ownerWasKilled: 2 });
  });

  it('includes a time limit that holds only with a tolerance', () => {
    expect(neededIn([...afterKill(2), survey(1000)], { slackMs: 30_000 })).toEqual({});
    expect(neededIn([...afterKill(2), survey(20_000)], { slackMs: 30_000 })).toEqual({
      realServerSlackMs: 1,
    });
  });

  it('includes what it hides from all rules', () => {
    const times = { sentMs: 600, arrivedMs: 600, atMs: 601 };
    const request = { member: 'C', partition, offset: 3, isAbandoned: false, isTrial: true };
    const trial: Entry = { type: 'commit', store: 'kafka', outcome: 'stored', ...times, ...request };
    expect(neededIn([...afterKill(2), trial, survey(1000)])).toEqual({ trialOfPhaseMetadata: 1 });
  });

  it('does not change what the checker reports afterwards', () => {
    const history = new History([...afterKill(0), survey(1000)], RULES);
    countExceptions(history);
    expect(checkHistory(history)).toEqual([]);
  });
});

describe('the exceptions of the checker', () => {
  const folder = path.resolve(__dirname, '../tools/schedules/check');
  const code = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => readFileSync(path.join(folder, name), 'utf8'))
    .join('\n');
  const definitions = Array.from(
    code.matchAll(/(\/\*\*(?:(?!\*\/).)*\*\/\n)?(?:export )?const (\w+) =\s+(?:exception|tolerance)\(/gs),
    ([, comment = '', name = '']) => ({ comment, name }),
  );

  it('are all counted', () => {
    expect(EXCEPTIONS.has('ownerWasKilled')).toBe(true);
    expect(definitions.map(({ name }) => name).sort()).toEqual([...EXCEPTIONS.keys()].sort());
  });

  it('each have a comment, which is the record of the race', () => {
    expect(definitions.filter(({ comment }) => comment === '').map(({ name }) => name)).toEqual([]);
  });

  it('are all used', () => {
    const isUsed = (name: string): boolean => code.split(new RegExp(`(?<!\`)\\b${name}\\b`)).length > 2;
    expect([...EXCEPTIONS.keys()].filter((name) => !isUsed(name))).toEqual([]);
  });
});
