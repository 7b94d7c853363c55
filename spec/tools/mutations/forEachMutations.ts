import type { Mutation, NamedSpec } from './mutation';

const WORK = 'lib/stream/forEach/PartitionWork.ts';

const inRebalance = (test: string): NamedSpec => ({
  file: 'unit/stream/forEach/rebalances.spec.ts',
  test: `forEach in a rebalance ${test}`,
});

/** Faults in a stream's `forEach` method, which processes messages concurrently. */
export const FOR_EACH_MUTATIONS: readonly Mutation[] = [
  {
    fault: 'forEach commits past unfinished messages',
    edits: [{ file: WORK, find: ': this.#oldest.offset);', replace: ': this.#nextOffset);' }],
    spec: {
      file: 'unit/stream/forEach/order.spec.ts',
      test: 'forEach keeps the position at the oldest unfinished message, also at the end of a chunk',
    },
  },
  {
    fault: 'forEach leaves overtaken messages unfinished in a rebalance',
    edits: [{ file: WORK, find: 'Math.min(this.#startedIndex, this.#unfinishedIndex)', replace: '0' }],
    spec: inRebalance(
      'finishes messages in flight and earlier ones that are still queued, so that none is repeated',
    ),
  },
  {
    fault: 'forEach counts the results of interrupted work',
    edits: [
      {
        file: WORK,
        find: 'this.#reset();\n    for (const task of this.#running) task.abort(reason);',
        replace: 'for (const task of this.#running) task.abort(reason);',
      },
    ],
    spec: inRebalance('aborts and logs a call that takes too long, and never commits its result'),
  },
  {
    fault: 'forEach does not abort work when the session is lost',
    edits: [
      {
        file: 'lib/consumption/Consumption.ts',
        find: "for (const stream of this.streams) stream.interrupt(({ state }) => state === 'lost', why);",
        replace: '',
      },
    ],
    spec: inRebalance('aborts at once when the session is lost, and ignores the errors that follow'),
  },
];
