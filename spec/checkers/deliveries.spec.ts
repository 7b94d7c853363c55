import fc from 'fast-check';

import { compareDeliveries, type Delivered, type Excuse, type Receiver } from '../support/checker/deliveries';
import { lostSessions, uncommitted } from '../support/checker/excuses';

const at = { topic: 't', partition: 0 };
const ANY_REPEAT: Excuse = () => Infinity;

/** All findings about a log whose producer does not know the offsets. */
function findingsOf(values: readonly string[], end: number, receivers: readonly Receiver[]): string[] {
  const produced = values.map((value) => ({ ...at, value }));
  const ends = new Map([['t/0', end]]);
  const { missing, wrong } = compareDeliveries(produced, receivers, { excuses: [ANY_REPEAT], ends });
  return [...missing.map((name) => `${name} is missing`), ...wrong];
}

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
const runs = fc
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
    return { values, end, receivers };
  });

const VALUES = ['v0', 'v1', 'v2', 'v3', 'v4'];
const read = (...offsets: number[]): Delivered[] =>
  offsets.map((offset) => ({ ...at, offset, value: `v${offset}` }));
const ALL = read(0, 1, 2, 3, 4);

describe('the messages of a log', () => {
  it('may be read in any turns', () => {
    fc.assert(
      fc.property(runs, ({ values, end, receivers }) => {
        expect(findingsOf(values, end, receivers)).toEqual([]);
      }),
    );
  });

  it('must all be delivered', () => {
    fc.assert(
      fc.property(runs, fc.nat(), ({ values, end, receivers }, which) => {
        const others = receivers.map(({ consumerId, messages }) => ({
          consumerId,
          messages: messages.filter(({ offset }) => offset !== which % end),
        }));
        expect(findingsOf(values, end, others)).toContain(`t/0@${which % end} is missing`);
      }),
    );
  });

  it('must keep their values', () => {
    fc.assert(
      fc.property(
        runs,
        fc.nat(),
        fc.constantFrom('x', 'v0 ', ''),
        ({ values, end, receivers }, which, value) => {
          const all = receivers.flatMap(({ messages }) => messages);
          const others = receivers.map(({ consumerId, messages }) => ({
            consumerId,
            messages: messages.map((one) => (one === all[which % all.length] ? { ...one, value } : one)),
          }));
          expect(findingsOf(values, end, others)).not.toEqual([]);
        },
      ),
    );
  });

  it.each<[string, Delivered[], RegExp]>([
    ['missing', read(0, 1, 2, 3), /"v4" is missing/],
    ['delivered after its successor', read(0, 1, 3, 2, 4), /@2 is out of order/],
    ['of an unknown topic', [...ALL, { ...at, topic: 'u', offset: 0, value: 'v0' }], /u\/0@0/],
    ['after the end', [...ALL, { ...at, offset: 5, value: 'v4' }], /@5 is after the end/],
    ['never sent', [{ ...at, offset: 0, value: null }, ...read(1, 2, 3, 4)], /@0 was never sent/],
    ['different when it is repeated', [...ALL, { ...at, offset: 4, value: 'v3' }], /@4 has two values/],
  ])('are reported if one is %s', (_, messages, wanted) => {
    expect(findingsOf(VALUES, 5, [{ consumerId: 'a', messages }]).join()).toMatch(wanted);
  });

  it('must be in the order of sending', () => {
    const findings = findingsOf(['v1', 'v0', 'v2', 'v3', 'v4'], 5, [{ consumerId: 'a', messages: ALL }]);
    expect(findings.join()).toMatch(/@1 is not in the order of sending/);
  });

  it('are compared by offset if the producer knows it', () => {
    const messages = [...read(0, 2, 4), { ...at, offset: 3, value: 'v1' }];
    expect(compareDeliveries(ALL, [{ consumerId: 'a', messages }]).missing).toEqual(['t/0@1', 't/0@3']);
  });
});

describe('a repeated message', () => {
  const unexcused = (excuses: Excuse[], ...lists: Delivered[][]): number[] => {
    const receivers = lists.map((messages, n) => ({ consumerId: `m${n}`, messages }));
    return compareDeliveries([], receivers, { excuses }).repeated.map(({ offset }) => offset);
  };

  it('is reported without an excuse, also if one member got it twice', () => {
    expect(unexcused([], read(0, 1, 1, 2), read(2, 3))).toEqual([1, 2]);
  });

  it('is excused once if a member had received it and not committed it', () => {
    const excuse = uncommitted(read(0, 1, 2), new Map([['t/0', 1]]));
    expect(unexcused([excuse], read(0, 1, 2), read(0, 1, 2, 3), read(2, 3))).toEqual([0, 2, 3]);
  });

  it('is excused by a lost session only if it was delivered before the loss', () => {
    const messages = read(0, 1, 2).map((message, n) => ({ ...message, at: 10 * n }));
    const commit = (nextOffset: number): object => ({ offsets: [{ ...at, nextOffset }] });
    const events = [
      { at: 5, event: 'offsets:committed', payload: commit(1) },
      { at: 15, event: 'session:lost', payload: {} },
      { at: 25, event: 'offsets:committed', payload: commit(3) },
    ];
    expect(unexcused([lostSessions({ consumerId: 'm0', messages, events })], messages, ALL)).toEqual([0, 2]);
  });
});
