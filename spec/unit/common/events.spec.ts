import { setImmediate as turn } from 'node:timers/promises';

import { Events } from '../../../lib/common/events';
import { silentLogger } from '../../../lib/common/logger';
import { connectorErrorOf } from '../../support/connectorErrorOf';

const LOST = { sessionId: '0x1', error: null };

function parts(): { events: Events; logged: { message: string; error: unknown }[] } {
  const logged: { message: string; error: unknown }[] = [];
  const error = (message: string, fields?: object): void => {
    logged.push({ message, error: (fields as { error: unknown }).error });
  };
  return { events: new Events({ ...silentLogger, error }), logged };
}

describe('Events', () => {
  it('calls only the listeners of the event, in order', () => {
    const { events } = parts();
    const told: unknown[] = [];
    events.on('session:lost', (payload) => told.push(['first', payload]));
    events.on('session:lost', () => told.push('second'));
    events.on('session:suspended', () => told.push('other'));
    events.emit('session:lost', LOST);
    events.emit('connector:closed', { error: null });
    expect(told).toEqual([['first', LOST], 'second']);
  });

  it('does not call a removed listener', () => {
    const { events } = parts();
    let told = 0;
    const off = events.on('session:lost', () => (told += 1));
    events.emit('session:lost', LOST);
    off();
    off();
    events.emit('session:lost', LOST);
    expect(told).toBe(1);
  });

  it('logs a listener that throws or rejects, and calls the others', async () => {
    const { events, logged } = parts();
    const [thrown, rejected] = [new Error('thrown'), new Error('rejected')];
    let told = 0;
    events.on('session:lost', () => {
      throw thrown;
    });
    // eslint-disable-next-line @typescript-eslint/no-misused-promises -- JavaScript cannot know better
    events.on('session:lost', () => Promise.reject(rejected));
    events.on('session:lost', () => (told += 1));
    events.emit('session:lost', LOST);
    await turn();
    expect(told).toBe(1);
    expect(logged).toEqual([
      { message: 'a listener of session:lost threw', error: thrown },
      { message: 'a listener of session:lost threw', error: rejected },
    ]);
  });

  it.each([
    ['rebalance:finish', 'Unknown event "rebalance:finish" (string). Did you mean "rebalance:finished"?'],
    ['session-lost', 'Unknown event "session-lost" (string). Did you mean "session:lost"?'],
    ['error', 'Unknown event "error" (string). Valid names: session:connected, session:suspended, '],
    [5, 'Unknown event 5 (number). Valid names: '],
  ])('rejects the unknown event %p', (name, why) => {
    const { events } = parts();
    const error = connectorErrorOf(() => events.on(name as 'session:lost', () => undefined));
    expect(error.code).toBe('CONFIG_INVALID');
    expect(error.message).toContain(why);
  });

  it('rejects a listener that is not a function', () => {
    const { events } = parts();
    const error = connectorErrorOf(() => events.on('session:lost', undefined as unknown as () => void));
    expect(error.context.faults).toEqual([expect.stringMatching(/listener.*function.*undefined/)]);
  });

  it('calls a listener once per event, even if it removes and adds itself each time', () => {
    const { events } = parts();
    let told = 0;
    let off = (): void => undefined;
    const listener = (): void => {
      told += 1;
      off();
      off = events.on('session:lost', listener);
    };
    off = events.on('session:lost', listener);
    events.emit('session:lost', LOST);
    events.emit('session:lost', LOST);
    expect(told).toBe(2);
  });
});
