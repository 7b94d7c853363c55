import { setImmediate as nextTurn } from 'node:timers/promises';

import { Deadline, retry } from '../../../lib/common/Deadline';
import { amidBlocks, blockEventLoop } from '../../support/blockEventLoop';
import { leavesNothing } from '../kafka/support/leavesNothing';

const LATE = new Error('late');
const never = (): Promise<never> => new Promise(() => undefined);
const count = (retries: number): Promise<number> => Promise.resolve(retries);

describe('work with a deadline', () => {
  it('returns its result, or its error', async () => {
    await leavesNothing(async () => {
      const failure = new TypeError('of the work');
      await expect(new Deadline(Infinity).run(() => Promise.resolve(5))).resolves.toBe(5);
      await expect(new Deadline(60_000).run(() => Promise.reject(failure))).rejects.toBe(failure);
    });
  });

  it('rejects when the deadline passes, and its signal is aborted', async () => {
    let told: AbortSignal | undefined;
    const work = (signal: AbortSignal): Promise<never> => {
      told = signal;
      return never();
    };
    await expect(new Deadline(60_000).atMost(5).run(work, () => LATE)).rejects.toBe(LATE);
    expect(told?.aborted).toBe(true);
  });

  it('rejects with the reason of the signal, and does not start if that is already aborted', async () => {
    await leavesNothing(async () => {
      const ending = new AbortController();
      const deadline = new Deadline(60_000, ending.signal);
      const work = jest.fn(never);
      const running = deadline.run(work);
      ending.abort(LATE);
      await expect(running).rejects.toBe(LATE);
      await expect(deadline.restarted().run(work)).rejects.toBe(LATE);
      expect(work).toHaveBeenCalledTimes(1);
    });
  });
});

describe('a deadline that is shorter than a stall of the event loop', () => {
  const [LIMIT_MS, BLOCK_MS] = [80, 90];

  it('does not expire during several consecutive waits that each include a stall', async () => {
    const deadline = new Deadline(LIMIT_MS);
    const blocked = async (): Promise<void> => {
      blockEventLoop(BLOCK_MS);
      await nextTurn();
    };
    await deadline.during(async () => {
      for (let waits = 0; waits < 3; waits += 1) await deadline.atMost(LIMIT_MS).run(blocked);
      expect(deadline.isOver).toBe(false);
    });
  });

  it('is not used up by the pauses between attempts', async () => {
    const pauseMs = (result: number): number | null => (result === 2 ? null : 1);
    expect(await amidBlocks(BLOCK_MS, retry(new Deadline(LIMIT_MS), count, { pauseMs }))).toBe(2);
  });

  it('expires during a stall if no wait is in progress', () => {
    const deadline = new Deadline(LIMIT_MS);
    blockEventLoop(BLOCK_MS);
    expect(deadline.isOver).toBe(true);
  });
});

describe('a deadline shared by two waits', () => {
  it.each<[string, (deadline: Deadline) => Deadline]>([
    ['one of them', (deadline) => deadline],
    ['a wait for at most a longer time', (deadline) => deadline.atMost(60_000)],
    ['a wait with another signal', (deadline) => deadline.withSignal(new AbortController().signal)],
  ])('expires as soon as %s has timed out', async (_, innerOf) => {
    const deadline = new Deadline(400);
    await deadline.during(async () => {
      // The outer timer's first step of 50 ms is nearly over when the inner timer starts. So the second block uses up
      // more of the inner timer, which then expires first.
      blockEventLoop(45);
      const inner = innerOf(deadline).run(never, () => LATE);
      blockEventLoop(60);
      await expect(inner).rejects.toBe(LATE);
      expect(deadline.leftMs).toBe(0);
    });
  });
});

it('a deadline with another signal is cancelled only by that signal', async () => {
  const ending = new AbortController();
  const waiting = new Deadline(600_000, AbortSignal.abort()).withSignal(ending.signal).run(never);
  ending.abort(LATE);
  await expect(waiting).rejects.toBe(LATE);
});

describe('retry', () => {
  it('returns the first result that needs no retry', async () => {
    const onRetry = jest.fn();
    const pauseMs = (result: number): number | null => (result === 2 ? null : 1);
    expect(await retry(new Deadline(60_000), count, { pauseMs, onRetry })).toBe(2);
    expect(onRetry.mock.calls).toEqual([
      [0, 1],
      [1, 1],
    ]);
  });

  it('returns the last result instead of a pause that would pass the deadline', async () => {
    const pauseMs = (result: number): number => (result === 0 ? 1 : 600_000);
    expect(await retry(new Deadline(600_000), count, { pauseMs })).toBe(1);
  });

  it('rejects with the reason of the signal if it is aborted during a pause', async () => {
    const ending = new AbortController();
    const policy = { pauseMs: () => 600_000, onRetry: () => ending.abort(LATE) };
    await expect(retry(new Deadline(Infinity, ending.signal), count, policy)).rejects.toBe(LATE);
  });
});
