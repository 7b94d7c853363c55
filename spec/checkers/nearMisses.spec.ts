/** An exception that is too wide hides bugs, and no seed shows that. Only a history just outside the exception does. */
import { checkHistory } from '../tools/schedules/check/checkHistory';
import { EXCEPTIONS } from '../tools/schedules/check/countExceptions';
import type { Exception } from '../tools/schedules/check/Exception';
import { commitOnFormerConnection } from '../tools/schedules/check/exceptions';
import type { History } from '../tools/schedules/check/History';
import * as scenes from './history/scenes';
import { SUBJECTS, WRONG } from './history/subjects';
import { historyOf, seek } from './history/support';
import * as windows from './history/windows';

interface WrongHistory {
  readonly rule: string;
  readonly history: History;
}

const WRONG_HISTORIES: WrongHistory[] = [
  ...SUBJECTS.flatMap(({ NARROW }) =>
    Object.values(NARROW).map(([rule, wrong]) => ({ rule, history: historyOf(...wrong) })),
  ),
  ...Object.values(windows.PAIRS).map(([rule, , wrong]) => ({ rule, history: windows.historyOf(...wrong) })),
  ...Object.values(scenes.CASES).flatMap(([steps, ...rules]) =>
    rules.map((rule) => ({ rule, history: scenes.historyOf(steps) })),
  ),
  ...Object.entries(WRONG).flatMap(([rule, cases]) =>
    Object.values(cases).map((wrong) => ({ rule, history: historyOf(...wrong) })),
  ),
];

function isReported({ rule, history }: WrongHistory): boolean {
  return checkHistory(history).some((violation) => violation.rule === rule);
}

/** Whether only the condition of the exception keeps this history from being accepted. */
function isNearMissOf(exception: Exception, wrong: WrongHistory): boolean {
  const { exceptions } = wrong.history;
  return exceptions.called.has(exception) && !exceptions.widening(exception, () => isReported(wrong));
}

describe('the exceptions of the checker', () => {
  it('each have a near miss, which would pass if the exception always applied', () => {
    const reported = WRONG_HISTORIES.filter(isReported);
    const withoutNearMiss = [...EXCEPTIONS]
      .filter(([, exception]) => exception !== commitOnFormerConnection)
      .filter(([, exception]) => !reported.some((wrong) => isNearMissOf(exception, wrong)))
      .map(([name]) => name);
    expect(EXCEPTIONS.has('ownerWasKilled')).toBe(true);
    expect(withoutNearMiss).toEqual([]);
  });

  // This exception discards a commit. If it always applied, no wrong history would pass, because no offset would be stored.
  it('include one that would make a correct history fail instead', () => {
    const history = historyOf({
      seek: seek(800, { offset: 2 }),
      assignedB: [],
      third: [],
      probe: [],
      finalCommit: [],
    });
    const seekAtEnd = { rule: 'seeks take effect', history };
    expect(isReported(seekAtEnd)).toBe(false);
    expect(history.exceptions.widening(commitOnFormerConnection, () => isReported(seekAtEnd))).toBe(true);
  });
});
