// eslint-disable-next-line n/no-unsupported-features/node-builtins -- Node has had it since 12.17
import { executionAsyncResource } from 'node:async_hooks';
import { Readable } from 'node:stream';

const keptTicks: object[] = [];
let hasRun = false;

/**
 * Keeps one tick object alive. On Node 20 and 22, `process.nextTick` stays slow for good once full garbage collections
 * have freed all of them, as happens in an idle process. A pipeline needs a tick for each message.
 */
export function keepNextTickFast(): void {
  // Sinon's fake `nextTick`, which has a `clock`, would count our tick as a pending timer. Leave it to a later connector.
  // eslint-disable-next-line @typescript-eslint/unbound-method -- it is not called
  if (hasRun || 'clock' in process.nextTick) return;
  hasRun = true;
  // A stream emits 'close' in a tick. Unlike a tick of our own, that one is hidden from jest's legacy fake timers.
  new Readable().once('close', () => keptTicks.push(executionAsyncResource())).destroy();
}
