import type { Mutation } from './mutation';
import { SPECS } from './specNames';

const FILE = 'lib/consumption/Consumption.ts';

const STREAMS = 'lib/consumption/Streams.ts';
const PARTITION = 'lib/stream/partition/PartitionTopicInfo.ts';
const STORE = 'lib/offsets/ZookeeperOffsetStore.ts';

/** Faults in streams, positions and commits during a rebalance. */
export const CONSUMPTION_MUTATIONS: readonly Mutation[] = [
  {
    fault: 'a rebalance does not wait for the message being processed',
    edits: [
      {
        file: STREAMS,
        find: 'Promise.all(streams.map((stream) => stream.drained(isStopped)));',
        replace: 'Promise.resolve();',
      },
    ],
    spec: SPECS.inFlight,
  },
  {
    fault: 'a rebalance waits without a limit for the message being processed',
    edits: [
      {
        file: STREAMS,
        find: 'this.#timeout.longest), elapsed]',
        replace: 'this.#timeout.longest)]',
      },
    ],
    spec: SPECS.drainTimeout,
  },
  {
    fault: 'streams deliver queued messages during a rebalance',
    edits: [
      {
        file: PARTITION,
        find: 'if (this.isDraining) this.reader.discard();\n    else if (!this.isRunning) {',
        replace: "if (next === 'claimed') {",
      },
      {
        file: PARTITION,
        find: "return this.#state !== 'reading' || this.#isPaused;",
        replace: "return (this.isRunning && this.#state !== 'reading') || this.#isPaused;",
      },
      { file: 'lib/stream/MessageStream.ts', find: 'this.queue.prune();', replace: '' },
    ],
    spec: SPECS.inFlight,
  },
  {
    fault: 'messages that a rebalance discarded are not fetched again',
    edits: [
      {
        file: PARTITION,
        find: 'this.#applyRewind();\n      this.#fetchAgain();',
        replace: 'this.#applyRewind();',
      },
    ],
    spec: SPECS.inFlight,
  },
  {
    fault: "a loop with until: 'end' ends when a rebalance stops its partitions",
    edits: [{ file: 'lib/stream/MessageStream.ts', find: 'this.#isSettled = false;', replace: '' }],
    spec: {
      file: 'unit/stream/MessageStream.rebalance.spec.ts',
      test: "MessageStream, in a rebalance does not end a loop with until: 'end' before the rebalance has ended",
    },
  },
  {
    fault: 'released partitions can still be committed',
    edits: [
      {
        file: FILE,
        find: "for (const partition of releasing) partition.enter('releasing');",
        replace: '',
      },
    ],
    spec: SPECS.commitDuringRebalance,
  },
  {
    fault: 'partitions of a lost session stay claimed',
    edits: [{ file: FILE, find: "this.#halt(lost, 'lost');", replace: "this.#halt(lost, 'draining');" }],
    spec: SPECS.expiredSession,
  },
  {
    fault: 'every claim starts at the stored positions',
    edits: [
      {
        file: 'lib/consumption/ClaimedPartitions.ts',
        find: 'before?.commits.mayHaveStored(offset) === true ? before : undefined;',
        replace: 'Date.now() < 0 ? before : undefined;',
      },
    ],
    spec: SPECS.positionInMemory,
  },
  {
    fault: 'a partition that is claimed again ignores that another member has moved the stored position',
    edits: [
      {
        file: 'lib/consumption/ClaimedPartitions.ts',
        find: 'before?.commits.mayHaveStored(offset) === true ? before : undefined;',
        replace: 'before;',
      },
    ],
    spec: SPECS.positionStored,
  },
  {
    fault: 'a partition that another member has owned without committing continues from memory',
    edits: [
      {
        file: 'lib/consumption/Claim.ts',
        find: 'if (before.watched === now.watched) return true;',
        replace: 'return true;',
      },
    ],
    spec: SPECS.takenOver,
  },
  {
    fault: 'the first position of a partition, from auto.offset.reset, is not committed',
    edits: [
      {
        file: PARTITION,
        find: 'this.#jump(to, history);',
        replace: '',
      },
    ],
    spec: SPECS.firstPosition,
  },
  {
    fault: 'offsets are written although the lease has expired',
    edits: [{ file: STORE, find: 'if (!this.#session.isValid) {', replace: 'if (Date.now() < 0) {' }],
    spec: SPECS.expiredLease,
  },
];
