import { LagHistory } from '../../lib/admin/LagHistory';

/**
 * Makes the verdicts of a monitor in this process take its polls to be `stepMs` apart, so that a spec need not wait for
 * a grace period. Timeouts keep the real clock.
 */
export function pollsLast(stepMs: number): Disposable & { readonly nowMs: number } {
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its object below
  const { ofAll } = LagHistory.prototype;
  const clock = { nowMs: 0, [Symbol.dispose]: () => spy.mockRestore() };
  const spy = jest.spyOn(LagHistory.prototype, 'ofAll').mockImplementation(function (this: LagHistory, all) {
    return ofAll.call(this, all, (clock.nowMs += stepMs));
  });
  return clock;
}
