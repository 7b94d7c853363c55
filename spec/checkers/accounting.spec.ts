import fc from 'fast-check';

import type { Delivered } from '../support/deliveries';
import { deliveredCount, faultsOf, type SentPartition } from '../tools/matrix/accounting';

interface Account {
  readonly sent: SentPartition;
  readonly receivers: { consumerId: string; messages: Delivered[] }[];
}

const at = { topic: 't', partition: 0 };

/** A log with some values twice, since the producer has retried. */
const logs = fc
  .array(fc.record({ count: fc.integer({ min: 1, max: 4 }), isRepeated: fc.boolean() }), {
    minLength: 2,
    maxLength: 8,
  })
  .map((sends) => {
    const values: string[] = [];
    const log: string[] = [];
    for (const { count, isRepeated } of sends) {
      const some = Array.from({ length: count }, (_, index) => `v${values.length + index}`);
      values.push(...some);
      log.push(...some, ...(isRepeated ? some : []));
    }
    return { values, log };
  });

/** Three members take turns reading the log. Each turn may repeat messages that were already delivered. */
const accounts: fc.Arbitrary<Account> = fc
  .tuple(
    logs,
    fc.array(fc.record({ member: fc.nat(2), back: fc.nat(3), count: fc.nat(6) }), { maxLength: 8 }),
  )
  .map(([{ values, log }, turns]) => {
    const receivers = ['a', 'b', 'c'].map((consumerId) => ({ consumerId, messages: [] as Delivered[] }));
    let end = 0;
    for (const { member, back, count } of [...turns, { member: 0, back: 0, count: log.length }]) {
      const to = Math.min(log.length, end + count);
      for (let offset = Math.max(0, end - back); offset < to; offset += 1) {
        receivers[member]?.messages.push({ ...at, offset, value: log[offset] });
      }
      end = to;
    }
    return { sent: { ...at, values, endOffset: log.length }, receivers };
  });

/** A member that has read five messages. */
const five = (): { sent: SentPartition; messages: Delivered[] } => {
  const values = ['v0', 'v1', 'v2', 'v3', 'v4'];
  return {
    sent: { ...at, values, endOffset: 5 },
    messages: values.map((value, offset) => ({ ...at, offset, value })),
  };
};

const faultsOfFive = (change: (messages: Delivered[]) => Delivered[], sent = five().sent): string[] =>
  faultsOf([sent], [{ consumerId: 'a', messages: change(five().messages) }]);

describe('faultsOf', () => {
  it('accepts any turns in which members read a log, with or without repeated messages', () => {
    fc.assert(
      fc.property(accounts, ({ sent, receivers }) => {
        expect(faultsOf([sent], receivers)).toEqual([]);
        expect(deliveredCount('t', sent.values, receivers)).toBe(sent.values.length);
      }),
    );
  });

  it('detects any message that was not delivered', () => {
    fc.assert(
      fc.property(accounts, fc.nat(), ({ sent, receivers }, which) => {
        const gone = which % sent.endOffset;
        const others = receivers.map(({ consumerId, messages }) => ({
          consumerId,
          messages: messages.filter(({ offset }) => offset !== gone),
        }));
        expect(faultsOf([sent], others)).toContainEqual(
          expect.stringContaining(`of t/0 never delivered, by offset: 1 (${gone})`),
        );
      }),
    );
  });

  it('detects any changed value', () => {
    fc.assert(
      fc.property(
        accounts,
        fc.nat(),
        fc.constantFrom('x', 'v0 ', ''),
        ({ sent, receivers }, which, wrong) => {
          const all = receivers.flatMap(({ messages }) => messages);
          const damaged = all[which % all.length];
          const others = receivers.map(({ consumerId, messages }) => ({
            consumerId,
            messages: messages.map((message) =>
              message === damaged ? { ...message, value: wrong } : message,
            ),
          }));
          expect(faultsOf([sent], others)).not.toEqual([]);
        },
      ),
    );
  });

  it.each<[string, string[], (messages: Delivered[]) => Delivered[]]>([
    ['missing', ['missing: 1 (v4)', 'never delivered, by offset: 1 (4)'], (messages) => messages.slice(0, 4)],
    [
      'delivered after its successor',
      ['out of order at a: 1 (t/0@2)'],
      ([a, b, c, d, e]) => some(a, b, d, c, e),
    ],
    [
      'of an unknown topic',
      ['of unknown partitions: 1 (u/0@0)'],
      (messages) => [...messages, { ...at, topic: 'u', offset: 0, value: 'v0' }],
    ],
    [
      'after the end',
      ['after the end of the log: 1 (5)'],
      (messages) => [...messages, { ...at, offset: 5, value: 'v4' }],
    ],
    [
      'never sent',
      ['never sent: 1 (x)', 'after the end of the log: 1 (5)'],
      (messages) => [...messages, { ...at, offset: 5, value: 'x' }],
    ],
    [
      'null',
      ['missing: 1 (v0)', 'never sent: 1 (null)'],
      ([, ...rest]) => [{ ...at, offset: 0, value: null }, ...rest],
    ],
    [
      'different when it is repeated',
      ['with two values: 1 (4)'],
      (messages) => [...messages, { ...at, offset: 4, value: 'v3' }],
    ],
  ])('names a message that is %s', (_, wanted, change) => {
    const faults = faultsOfFive(change);
    for (const text of wanted) expect(faults.join('\n')).toContain(text);
  });

  it('names messages that are in the log in another order than they were sent', () => {
    const sent = { ...five().sent, values: ['v1', 'v0', 'v2', 'v3', 'v4'] };
    expect(faultsOfFive((messages) => messages, sent)).toEqual([
      'messages of t/0 not in the order of sending: 2 (v0, v1)',
    ]);
  });

  it('names only the first few of many messages', () => {
    expect(faultsOfFive(() => [])).toContain('messages of t/0 missing: 5 (v0, v1, v2, v3, v4)');
    const values = ['v0', 'v1', 'v2', 'v3', 'v4', 'v5'];
    expect(faultsOfFive(() => [], { ...at, values, endOffset: 6 })).toContain(
      'messages of t/0 missing: 6 (v0, v1, v2, v3, v4, …)',
    );
  });

  it('counts the delivered values of a topic', () => {
    const receivers = [{ consumerId: 'a', messages: five().messages }];
    expect(deliveredCount('t', ['v0', 'v4', 'v9'], receivers)).toBe(2);
    expect(deliveredCount('u', ['v0'], receivers)).toBe(0);
  });
});

function some(...messages: (Delivered | undefined)[]): Delivered[] {
  return messages.filter((message) => message !== undefined);
}
