import { isLockedOut } from '../../tools/schedules/check/exceptions/settling';
import { History, type Entry } from '../../tools/schedules/check/History';
import { SUBJECTS, WRONG } from './subjects';
import {
  brokenRules,
  BROKER_RESTART,
  commitCall,
  COORDINATED,
  CUT_OFF,
  heartbeat,
  join,
  LEFT_BEHIND,
  LOST,
  MIXED,
  OUTDATED,
  REAL,
  REPEATED,
  RULES,
  seekAtReturn,
  UNCONVERTED,
} from './support';

describe('the checker of schedules', () => {
  it.each(SUBJECTS.flatMap(({ NARROW }) => Object.entries(NARROW)))(
    'accepts %s, and only then',
    (_, [rule, [changes, rules], [more, moreRules]]) => {
      expect(brokenRules(changes, rules)).toContain(rule);
      expect(brokenRules({ ...changes, ...more }, { ...rules, ...moreRules })).toEqual([]);
    },
  );

  it.each([
    ['without a fault', { ...REPEATED, ...LOST }, COORDINATED],
    ['without a fault on real servers', { ...REPEATED, ...LOST }, { ...COORDINATED, ...REAL }],
    ['after a refused generation in a classic group', OUTDATED, COORDINATED],
  ])('reports both a loss %s and its repeats', (_, changes, rules) => {
    expect(brokenRules(changes, rules)).toEqual(['what stays goes on', 'nothing is repeated']);
  });

  describe.each(Object.entries(WRONG))('reports only the rule "%s"', (rule, cases) => {
    it.each(Object.entries(cases))('for %s', (_, [changes, rules]) => {
      expect(brokenRules(changes, rules)).toEqual([rule]);
    });
  });

  it.each(SUBJECTS.flatMap(({ ALLOWED }) => Object.entries(ALLOWED)))('accepts %s', (_, [changes, rules]) => {
    expect(brokenRules(changes, rules)).toEqual([]);
  });

  it.each([
    ['without a commit', {}],
    ['after a commit of the connector', { call: commitCall(250, 2, 'connector') }],
  ])('reports a new loop that skips the message at which the last was left %s', (_, changes) => {
    expect(brokenRules({ ...LEFT_BEHIND, ...changes })).toEqual([
      'left messages come again',
      'only processed messages are committed',
      'nothing is lost',
    ]);
  });

  it.each([
    ['is refused', seekAtReturn(2, 'NOT_OWNED: why')],
    ['goes to that message', seekAtReturn(1)],
  ])('reports the skip of a left message if the seek at the return of its partition %s', (_, changes) => {
    expect(brokenRules({ ...LEFT_BEHIND, ...changes })).toEqual(
      expect.arrayContaining(['only processed messages are committed', 'nothing is lost']),
    );
  });

  it('reports a classic member that reads a recreated topic although it knows of the conversion', () => {
    const conversion = [heartbeat(-100, 'B', [], 0), heartbeat(-50, 'B', [])];
    expect(brokenRules({ ...UNCONVERTED, conversion }, MIXED)).toContain('one reader at a time');
  });

  it('excuses a member that is refused for its strategies only if the coordinator may have moved', () => {
    const refused = { ...join(1000, 'A', []), isRefused: true };
    const isExcused = (...entries: Entry[]): boolean => isLockedOut(new History(entries, RULES), 'A');
    expect(isExcused(refused, ...BROKER_RESTART)).toBe(true);
    expect(isExcused(refused, ...CUT_OFF)).toBe(false);
    expect(isExcused(refused, ...BROKER_RESTART, join(2000, 'A', []))).toBe(false);
  });
});
