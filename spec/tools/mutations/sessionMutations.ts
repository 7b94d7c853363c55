import type { Mutation } from './mutation';

const file = 'unit/zookeeper/ZookeeperSession.recovery.spec.ts';
const afterLoss = (test: string): Mutation['spec'] => ({
  file: 'integration/zookeeperGroup/commitAfterLoss.ci.spec.ts',
  test: `a ZooKeeper session that outlives its lease ${test}`,
});

/**
 * Faults in how a member decides whether its ZooKeeper session is still valid, and in how it recovers from an outage.
 */
export const SESSION_MUTATIONS: readonly Mutation[] = [
  {
    fault: 'a session counts as alive after the machine was suspended for longer than its timeout',
    edits: [
      {
        file: 'lib/common/SessionLease.ts',
        find: 'return !this.isOver && Date.now() < this.endsAtMs;',
        replace: 'return !this.isOver;',
      },
    ],
    spec: {
      file,
      test: 'when the wall clock changes forwards, the lease is invalid until a server has accepted the session again',
    },
  },
  {
    fault: 'a session that is lost without a connection is not closed on the server later',
    edits: [
      {
        file: 'lib/zookeeper/ZookeeperSession.ts',
        find: "this.#enter('lost', sessionLost(this.#id, whyExpired(this.timeoutMs, this.lease, this.#client.failures)));\n    this.#closer.start();",
        replace:
          "this.#enter('lost', sessionLost(this.#id, whyExpired(this.timeoutMs, this.lease, this.#client.failures)));",
      },
    ],
    spec: {
      file,
      test: 'a session that is lost while no server is available is closed on the first server that comes back, however long that takes',
    },
  },
  {
    fault: 'a lost session commits without its owner node',
    edits: [
      {
        file: 'lib/offsets/writeAfterLoss.ts',
        find: 'owner?.ephemeralOwner !== id',
        replace: 'Date.now() < 0',
      },
    ],
    spec: afterLoss('stores nothing for a partition whose owner node was deleted'),
  },
  {
    fault: 'a lost session accepts the owner node of any session',
    edits: [
      {
        file: 'lib/offsets/writeAfterLoss.ts',
        find: 'owner?.ephemeralOwner !== id',
        replace: 'owner === null',
      },
    ],
    spec: afterLoss('stores nothing for a partition whose owner node belongs to another session'),
  },
  {
    fault: 'a lost session overwrites any version of an offset',
    edits: [{ file: 'lib/offsets/writeAfterLoss.ts', find: 'node.version', replace: '-1' }],
    spec: afterLoss('keeps an offset that is stored between its read and its write'),
  },
  {
    fault: 'a lost session commits to a recreated topic',
    edits: [{ file: 'lib/offsets/writeAfterLoss.ts', find: '!unchanged.has(at.identity)', replace: 'false' }],
    spec: afterLoss('stores nothing for a topic that was recreated (Kafka 4)'),
  },
  {
    fault: 'a lost session commits a position in a truncated log',
    edits: [
      {
        file: 'lib/consumption/AutomaticCommits.ts',
        find: '({ hasPendingReset }) => !hasPendingReset',
        replace: '() => true',
      },
    ],
    spec: afterLoss('stores no position in a part of the log that is known to be truncated'),
  },
  {
    fault: 'a lost session counts as expired on the word of one server',
    edits: [{ file: 'lib/zookeeper/SessionCloser.ts', find: 'this.#isReportedExpired = true;', replace: '' }],
    spec: afterLoss('commits and is closed even if a deposed leader has reported it as expired'),
  },
  {
    fault: 'a silent server uses up the whole time for a connection attempt',
    edits: [
      {
        file: 'lib/zookeeper/ServerAttempts.ts',
        find: 'if (!isKnownToServe) this.#probeTimer',
        replace: 'if (Date.now() < 0) this.#probeTimer',
      },
    ],
    spec: {
      file,
      test: 'a server that was silent is reconnected to once it is back, without waiting for the pending attempt to time out',
    },
  },
];
