import { delay } from '../../../lib/common/delay';
import { SessionLease } from '../../../lib/common/SessionLease';
import { Wakeup } from '../../../lib/common/Wakeup';

const { signal } = new AbortController();

function renewTooLate(): Promise<void> {
  return new Promise((over) => {
    const lease = new SessionLease({ over, clockJumped: () => undefined });
    lease.extend({ ms: performance.now() - 20, wallMs: Date.now() - 20 }, 10);
  });
}

afterEach(() => jest.restoreAllMocks());

it.each([
  ['a delay', () => delay(-5, signal)],
  ['a wait for a wake-up', () => new Wakeup().wait(signal, -5)],
  ['a lease', renewTooLate],
])(
  '%s that is overdue sets no negative timer, for which newer releases of Node print a warning',
  async (_, wait) => {
    const timers = jest.spyOn(globalThis, 'setTimeout');
    await wait();
    expect(timers.mock.calls.map(([, ms]) => ms)).toEqual([0]);
  },
);
