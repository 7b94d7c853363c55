import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { ZookeeperConsumerConnector } from '../../../lib';

/** These connectors never connect. */
const CONFIG = { 'zookeeper.connect': 'zookeeper.invalid', 'group.id': 'g' };

/** Prints how many tick objects survive a collection: after the import, and after each of two connectors. */
const PROGRAM = `
  const ticks = [];
  const init = (_id, type, _trigger, tick) => type === 'TickObject' && ticks.push(new WeakRef(tick));
  require('node:async_hooks').createHook({ init }).enable();
  const { ZookeeperConsumerConnector } = require(${JSON.stringify(require.resolve('../../../lib'))});
  (async () => {
    const counts = [];
    while (counts.length < 3) {
      await new Promise(setImmediate);
      gc();
      counts.push(ticks.filter((tick) => tick.deref()).length);
      await new ZookeeperConsumerConnector(${JSON.stringify(CONFIG)}).shutdown();
    }
    console.log(counts.join());
  })();`;

/** Prints the number of pending timers. This library comes with jest, but here it fakes the real `process`. */
const WITH_SINON = `
  const { ZookeeperConsumerConnector } = require(${JSON.stringify(require.resolve('../../../lib'))});
  const clock = require('@sinonjs/fake-timers').install({ toFake: ['nextTick'] });
  new ZookeeperConsumerConnector(${JSON.stringify(CONFIG)});
  const pending = clock.countTimers();
  clock.uninstall();
  console.log(String(pending));`;

async function outputOf(program: string): Promise<string> {
  const args = ['--expose-gc', '--require', 'tsx/cjs', '--eval', program];
  return (await promisify(execFile)(process.execPath, args)).stdout;
}

describe('the first connector of a process', () => {
  afterEach(() => jest.useRealTimers());

  it('keeps one tick object alive, which neither the import nor a later connector does', async () => {
    expect(await outputOf(PROGRAM)).toBe('0,1,1\n');
  });

  it("leaves nothing pending in Sinon's fake timers", async () => {
    expect(await outputOf(WITH_SINON)).toBe('0\n');
  });

  it.each(['modern', 'legacy'])("leaves nothing pending in jest's %s fake timers", (kind) => {
    jest.useFakeTimers(kind === 'legacy' ? { legacyFakeTimers: true } : {});

    expect(new ZookeeperConsumerConnector(CONFIG).state).toBe('idle');
    expect(jest.getTimerCount()).toBe(0);
  });
});
