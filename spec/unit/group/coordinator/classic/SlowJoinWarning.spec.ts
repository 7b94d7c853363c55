import { silentLogger } from '../../../../../lib/common/logger';
import { SlowJoinWarning } from '../../../../../lib/group/coordinator/classic/SlowJoinWarning';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

it.each([
  ['10 s after its first request', ['requestSent', 6, 'requestSent', 4], 1],
  ['before that', [60, 'requestSent', 9], 0],
  ['after a quick join', ['requestSent', 9, 'joinEnded', 60], 0],
  ['in a slow join after a failed one', ['requestSent', 'joinEnded', 'requestSent', 10], 1],
  ['in two slow joins', ['requestSent', 10, 'joinEnded', 'requestSent', 60], 1],
  ['once it is running', ['requestSent', 'joinEnded', 'assigned', 'requestSent', 60], 0],
] as const)('the warnings of a member %s (%j) number %i', (_, steps, count) => {
  const warn = jest.fn();
  const warning = new SlowJoinWarning({ ...silentLogger, warn });
  for (const step of steps) {
    if (typeof step === 'number') jest.advanceTimersByTime(step * 1_000);
    else warning[step]();
  }
  expect(warn).toHaveBeenCalledTimes(count);
});
