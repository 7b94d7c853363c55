import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';

import { ResponseTimer } from '../../../lib/common/ResponseTimer';
import { blockEventLoop } from '../../support/blockEventLoop';

describe('a timer for a response', () => {
  afterEach(() => void jest.useRealTimers());

  it.each([1, 100, 3_333, 2 ** 35])(
    'expires after %d ms if the event loop is not blocked',
    async (limitMs) => {
      jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick'] });
      const over = jest.fn();
      const timer = new ResponseTimer(limitMs, over);
      jest.advanceTimersByTime(limitMs - 1);
      await nextTurn();
      expect([timer.leftMs, over.mock.calls.length]).toEqual([1, 0]);
      jest.advanceTimersByTime(1);
      await nextTurn();
      expect([timer.leftMs, over.mock.calls.length]).toEqual([0, 1]);
    },
  );

  it.each([
    [30, 100],
    [99, 100],
    [150, 100],
    [1, 5],
  ])('counts from a restart after %d of 100 ms, with a limit of %d ms', async (afterMs, limitMs) => {
    jest.useFakeTimers({ doNotFake: ['setImmediate', 'clearImmediate', 'nextTick'] });
    const over = jest.fn();
    const timer = new ResponseTimer(100, over);
    jest.advanceTimersByTime(afterMs);
    timer.restart(limitMs);
    jest.advanceTimersByTime(limitMs - 1);
    await nextTurn();
    expect([timer.hasExpired, over.mock.calls.length]).toEqual([false, 0]);
    jest.advanceTimersByTime(1);
    await nextTurn();
    expect([timer.hasExpired, over.mock.calls.length]).toEqual([true, 1]);
  });

  it.each([0, 50, 100])('never fires if it is cleared after %d of 100 ms', (ms) => {
    jest.useFakeTimers();
    const over = jest.fn();
    const timer = new ResponseTimer(100, over);
    jest.advanceTimersByTime(ms);
    timer.clear();
    jest.runAllTimers();
    expect(over).not.toHaveBeenCalled();
  });

  it('survives several event loop stalls that each exceed its timeout, but expires if they continue', async () => {
    const over = jest.fn();
    await nextTurn();
    new ResponseTimer(40, over);
    let blocks = 0;
    for (; over.mock.calls.length === 0 && blocks < 20; blocks += 1) {
      blockEventLoop(45);
      await nextTurn();
    }
    // Eight steps and the last turn. On a busy machine, two steps may pass in one turn.
    expect(blocks).toBeGreaterThan(3);
    expect(blocks).toBeLessThanOrEqual(9);
  });

  it('does not fire before a response is read that arrived while the event loop was blocked', async () => {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
    const [[peer]] = (await Promise.all([once(server, 'connection'), once(client, 'connect')])) as [
      [Socket],
      unknown,
    ];
    const first = new Promise((resolve) => {
      client.on('data', () => resolve('response'));
      setImmediate(() => {
        new ResponseTimer(1, () => resolve('over'));
        peer.write('x');
        blockEventLoop(20);
      });
    });
    await first;
    for (const socket of [client, peer]) socket.destroy();
    server.close();
    expect(await first).toBe('response');
  });
});
