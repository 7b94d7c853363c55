import { runInNewContext } from 'node:vm';

import type { ConsumerRebalanceListener } from '../../../lib';
import { assertRebalanceListener } from '../../../lib/common/ConsumerRebalanceListener';
import { RebalanceCallbacks } from '../../../lib/group/RebalanceCallbacks';
import { connectorErrorOf } from '../../support/connectorErrorOf';
import { drainTimeoutOf } from '../../support/drainTimeoutOf';
import { configOf, contextOf } from '../fetch/support/parts';

const NEVER = new AbortController().signal;
const PARTITIONS = [
  { topic: 'a', partition: 1 },
  { topic: 'b', partition: 0 },
  { topic: 'a', partition: 0 },
];

function callbacksTo(listener: ConsumerRebalanceListener, limitMs = 10_000) {
  const warnings: string[] = [];
  const ignored = (): void => undefined;
  const warn = (message: string): void => void warnings.push(message);
  const logger = { debug: ignored, info: ignored, warn, error: warn };
  const context = contextOf({ config: configOf({ 'rebalance.drain.timeout.ms': limitMs }), logger });
  return { callbacks: new RebalanceCallbacks(listener, drainTimeoutOf(context), logger), warnings };
}

describe('the calls of a rebalance listener', () => {
  it('pass the partitions by topic, and all owners', async () => {
    const calls: unknown[] = [];
    const { callbacks, warnings } = callbacksTo({
      beforeReleasingPartitions: (owned) => void calls.push(owned),
      beforeStartingFetchers: (consumerId, all) => void calls.push(consumerId, all),
    });
    await callbacks.beforeReleasingPartitions(PARTITIONS, NEVER);
    await callbacks.beforeStartingFetchers('g_me', new Map([['a', new Map([[0, 'g_me-0']])]]), []);
    expect(calls).toEqual([
      new Map([
        ['a', new Set([0, 1])],
        ['b', new Set([0])],
      ]),
      'g_me',
      new Map([['a', new Map([[0, { consumer: 'g_me', threadId: 'g_me-0' }]])]]),
    ]);
    expect(warnings).toEqual([]);
  });

  it('wait for a promise, use the listener as "this", and skip a missing method', async () => {
    class Listener implements ConsumerRebalanceListener {
      told = 0;
      async beforeReleasingPartitions(): Promise<void> {
        await new Promise((resolve) => setImmediate(resolve));
        this.told += 1;
      }
    }
    const listener = new Listener();
    const { callbacks } = callbacksTo(listener);
    await callbacks.beforeReleasingPartitions([], NEVER);
    expect(listener.told).toBe(1);
    await expect(callbacks.beforeStartingFetchers('g_me', new Map(), [])).resolves.toBeNull();
  });

  it.each([
    ['an error from another realm', runInNewContext('new Error("disk full")') as Error, 'disk full'],
    ['a value without a string form', Object.create(null) as Error, 'unknown error'],
    ['a very long error', new Error('x'.repeat(5_000)), `${'x'.repeat(1_000)}... (5000 characters)`],
  ])('report a listener that throws %s', async (_, thrown, text) => {
    const { callbacks } = callbacksTo({ beforeReleasingPartitions: () => Promise.reject(thrown) });
    await expect(callbacks.beforeReleasingPartitions(PARTITIONS, NEVER)).rejects.toMatchObject({
      code: 'REBALANCE_FAILED',
      message: `beforeReleasingPartitions of the rebalance listener threw an error: ${text}`,
    });
  });

  it.each([
    ['throws', () => { throw new Error('disk full'); }], // prettier-ignore
    ['rejects', () => Promise.reject(new Error('disk full'))],
  ])('reject with REBALANCE_FAILED when it %s', async (_, method) => {
    const { callbacks } = callbacksTo({ beforeReleasingPartitions: method });
    await expect(callbacks.beforeReleasingPartitions([], NEVER)).rejects.toMatchObject({
      code: 'REBALANCE_FAILED',
      retriable: true,
      message: expect.stringMatching(/beforeReleasingPartitions.*disk full/) as string,
    });
  });

  it('continue with a warning if it takes too long', async () => {
    const never = new Promise<void>(() => undefined);
    const { callbacks, warnings } = callbacksTo({ beforeReleasingPartitions: () => never }, 20);
    await callbacks.beforeReleasingPartitions([], NEVER);
    expect(warnings).toHaveLength(1);
    expect(warnings[0]).toMatch(/^beforeReleasingPartitions .* rebalance\.drain\.timeout\.ms \(20\)/);
  });
});

describe('isCaller', () => {
  const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

  it('is true only in code started by the listener, while the listener is awaited', async () => {
    const seen: boolean[] = [];
    const look = (): void => void seen.push(callbacks.isCaller);
    const { callbacks } = callbacksTo({
      beforeReleasingPartitions: async () => {
        look();
        await nextTurn();
        setTimeout(look, 1);
        await new Promise((resolve) => setTimeout(resolve, 5));
        look();
      },
    });
    look();
    const calling = callbacks.beforeReleasingPartitions([], NEVER);
    look();
    await calling;
    look();
    expect(seen).toEqual([false, true, false, true, true, false]);
  });

  it('is false once the listener has timed out, and later errors of the listener are logged', async () => {
    const late: boolean[] = [];
    let end: () => void = () => undefined;
    const { callbacks, warnings } = callbacksTo(
      {
        beforeReleasingPartitions: async () => {
          await new Promise<void>((resolve) => (end = resolve));
          late.push(callbacks.isCaller);
          throw new Error('too late');
        },
      },
      10,
    );
    await callbacks.beforeReleasingPartitions([], NEVER);
    end();
    await nextTurn();
    expect(late).toEqual([false]);
    expect(warnings).toHaveLength(2);
    expect(warnings[1]).toMatch(/^beforeReleasingPartitions of the rebalance listener threw an error after/);
  });
});

describe('assertRebalanceListener', () => {
  it.each([
    [null, /must be an object, not null/],
    [() => undefined, /must be an object/],
    [{}, /has neither beforeReleasingPartitions nor beforeStartingFetchers/],
    [{ beforeReleasing: () => undefined }, /Unknown name "beforeReleasing"/],
    [{ beforeReleasingPartitions: 'yes' }, /must be a function, not "yes"/],
    [
      { beforeReleasingPartitions: () => undefined, beforeStartingFetcher: () => undefined },
      /Did you mean "beforeStartingFetchers"/,
    ],
  ])('rejects %p', (listener, message) => {
    const error = connectorErrorOf(() => assertRebalanceListener(listener as ConsumerRebalanceListener));
    expect(error.code).toBe('CONFIG_INVALID');
    expect(error.message).toMatch(message);
  });

  it('accepts a listener with one of the methods, and with other methods', () => {
    const listener = { beforeStartingFetchers: () => undefined, count: 0 };
    expect(() => assertRebalanceListener(listener)).not.toThrow();
  });
});
