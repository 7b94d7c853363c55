import { thisMoment } from '../../../lib/common/lease';
import { SessionLease } from '../../../lib/common/SessionLease';
import { blockEventLoop } from '../../support/blockEventLoop';

/** A lease that ends itself when it has expired, as its session would. */
function leaseOf(timeoutMs: number): SessionLease {
  const lease: SessionLease = new SessionLease({ over: () => lease.end(), clockJumped: () => undefined });
  lease.extend(thisMoment(), timeoutMs);
  return lease;
}

describe('a lease that has expired while the event loop was blocked', () => {
  it('is invalid immediately, and untilDecided resolves when a response renews it', async () => {
    const lease = leaseOf(5);
    blockEventLoop(10);
    expect(lease.isValid).toBe(false);
    const isValid = lease.untilDecided().then(() => lease.isValid);
    await new Promise((resolve) => process.nextTick(resolve));
    lease.extend(thisMoment(), 600_000);
    expect(await isValid).toBe(true);
    lease.end();
  });

  it('ends if no response renews it, and untilDecided then resolves', async () => {
    const lease = leaseOf(5);
    blockEventLoop(10);
    await lease.untilDecided();
    expect(lease.validUntilMs).toBe(0);
    await lease.untilDecided();
  });
});

it('a lease expires under fake timers, which also replace `performance`', () => {
  jest.useFakeTimers();
  try {
    const lease = leaseOf(1_000);
    jest.runAllTimers();
    expect([lease.validUntilMs, lease.blockedMs(1)]).toEqual([0, 0]);
  } finally {
    jest.useRealTimers();
  }
});
