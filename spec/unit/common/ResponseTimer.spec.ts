import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';

import { ResponseTimer } from '../../../lib/common/ResponseTimer';
import { blockEventLoop } from '../../support/blockEventLoop';

describe('a timer for a response', () => {
  afterEach(() => void jest.useRealTimers());

  it.each([1, 100, 3_333, 2 ** 35])('ends after its limit of %d ms if nothing blocks', async (limitMs) => {
    jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick'] });
    const over = jest.fn();
    const timer = new ResponseTimer(limitMs, over);
    jest.advanceTimersByTime(limitMs - 1);
    await nextTurn();
    expect([timer.leftMs, over.mock.calls.length]).toEqual([1, 0]);
    jest.advanceTimersByTime(1);
    await nextTurn();
    expect([timer.leftMs, over.mock.calls.length]).toEqual([0, 1]);
  });

  it.each([0, 50, 100])('leaves nothing behind if it is cleared after %d of 100 ms', (ms) => {
    jest.useFakeTimers();
    const over = jest.fn();
    const timer = new ResponseTimer(100, over);
    jest.advanceTimersByTime(ms);
    timer.clear();
    jest.runAllTimers();
    expect(over).not.toHaveBeenCalled();
  });

  it('outlasts several blocks that are each longer than its limit, and ends if more follow', async () => {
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

  it('lets a response be read that has arrived during a block in its last step', async () => {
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
