import type { Mutation } from './mutation';

const file = 'unit/zookeeper/ZookeeperSession.recovery.spec.ts';

/** Faults in the lease, and in the recovery from an outage. */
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
        find: "this.#enter('lost', sessionLost(this.#id, whyExpired(this.timeoutMs, this.lease, this.#client.failures)));\n    this.#ending ??= this.#client.closeSession();",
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
