import type { Mutation } from './mutation';
import { SPECS } from './specNames';

const FILE = 'lib/group/zookeeper/ZKRebalanceListener.ts';

const STOP = "await this.#runs.step('stop-fetchers', () => consumption.stop(consumption.partitions));";
const COMMIT = "if (config['auto.commit.enable']) await this.#runs.step('commit', () => this.#commit());";
const COMMIT_PROCESSED = 'consumption.commitProcessed(consumption.partitions, { retryOnFailure: true });';
const BEFORE_RELEASE = 'await callbacks.beforeReleasingPartitions(consumption.ownedPartitions());';
const RELEASE = `await consumption.release(consumption.partitions);
    await this.#runs.step('release', () => member.ownership.release((at) => consumption.isAhead(at)));`;
const ASSIGN = "const plan = await this.#runs.step('assign', () => member.plan());";
const CLAIM = "const tenures = await this.#runs.step('claim', () => member.ownership.claim(plan.mine));";
const READ = `const { cluster, offsets: store } = member;
      const offsets = await this.#runs.step('read-offsets', () => store.read(plan.mine, ending.signal));
      const added = await this.#added.among(plan, offsets, member);
      const { lease } = member.session;`;
const CLAIM_HERE =
  'consumption.claim({ partitions: plan.mine, tenures, offsets, added, store, cluster, lease });';
const BEFORE_START = 'await callbacks.beforeStartingFetchers(consumerId, plan.assignment);';
const START = "await this.#runs.step('start-fetchers', () => consumption.start());";
const LEAVE_COMMIT = `if (config['auto.commit.enable']) {
      await this.#runs.try('commit', () => commitBeforeRelease(consumption, config));
    }`;
const LEAVE_RELEASE =
  "await this.#runs.try('release', async () => this.#sessions.current?.ownership.release());";
const LEAVE_CLOSE = 'await this.#sessions.close();\n  }';

/** The text is removed. */
const without = (find: string, instead = '') => ({ file: FILE, find, replace: instead });
const inRuns = (find: string, replace: string) => ({ file: 'lib/group/RebalanceRuns.ts', find, replace });
const inCommit = (find: string, replace: string) => ({
  file: 'lib/consumption/commitBeforeRelease.ts',
  find,
  replace,
});

/** Faults in the steps of a rebalance, in the pauses between attempts, and in the shutdown. */
export const REBALANCE_MUTATIONS: readonly Mutation[] = [
  {
    fault: 'a rebalance does not stop the fetchers and streams',
    edits: [without(STOP, "await this.#runs.step('stop-fetchers', () => undefined);")],
    spec: SPECS.lateCommit,
  },
  {
    fault: 'a rebalance does not commit',
    edits: [
      without(COMMIT, "if (config['auto.commit.enable']) await this.#runs.step('commit', () => undefined);"),
    ],
    spec: SPECS.strictOrder,
  },
  {
    fault: 'a rebalance does not wait for the responses to its commits',
    edits: [
      without(COMMIT, COMMIT.replace('await', 'void')),
      { file: 'lib/consumption/Consumption.ts', find: 'await this.#commits.idle();', replace: '' },
    ],
    spec: SPECS.lateCommit,
  },
  {
    fault: 'a rebalance commits delivered messages that were not processed',
    edits: [inCommit(COMMIT_PROCESSED, 'consumption.commitDelivered();')],
    spec: SPECS.drainTimeout,
  },
  {
    fault: 'a rebalance releases before it commits',
    edits: [
      without(COMMIT),
      without(
        RELEASE,
        `await this.#runs.step('release', () => member.ownership.release());\n    ${COMMIT}\n    await consumption.release(consumption.partitions);`,
      ),
    ],
    spec: SPECS.strictOrder,
  },
  {
    fault: 'a rebalance claims before it releases',
    edits: [without(RELEASE), without(CLAIM, `${CLAIM}\n    ${RELEASE}`)],
    spec: SPECS.strictOrder,
  },
  {
    fault: 'a rebalance assigns from what it read before it stopped the fetchers',
    edits: [without(ASSIGN, "const plan = await this.#runs.step('assign', () => before);")],
    spec: SPECS.staleAssignment,
  },
  {
    fault: 'a rebalance reads the offsets before it claims',
    edits: [without(READ), without(CLAIM, `${READ}\n    ${CLAIM}`)],
    spec: SPECS.strictOrder,
  },
  {
    fault: 'a rebalance starts the fetchers before it claims',
    edits: [
      without(READ),
      without(CLAIM_HERE),
      without(START),
      without(
        CLAIM,
        [READ, CLAIM_HERE.replace('tenures', 'tenures: new Map()'), START, CLAIM].join('\n    '),
      ),
    ],
    spec: SPECS.strictOrder,
  },
  {
    fault: 'the rebalance listener is called after the release instead of before',
    edits: [without(BEFORE_RELEASE), without(ASSIGN, `${BEFORE_RELEASE}\n    ${ASSIGN}`)],
    spec: SPECS.listenerOrder,
  },
  {
    fault: 'the rebalance listener is called after the start of the fetchers instead of before',
    edits: [without(BEFORE_START), without(START, `${START}\n    ${BEFORE_START}`)],
    spec: SPECS.listenerOrder,
  },
  {
    fault: 'partitions stay claimed after the rebalance listener has thrown',
    edits: [
      without(
        "await this.#runs.try('release', () => member.ownership.release((at) => consumption.isAhead(at)));\n      throw error;",
        'throw error;',
      ),
    ],
    spec: SPECS.listenerThrows,
  },
  {
    fault: 'a coordinator that refuses the commit prevents the release',
    edits: [without("if (config['offsets.storage'] === 'zookeeper') throw error;", 'throw error;')],
    spec: SPECS.coordinatorUnavailable,
  },
  {
    fault: 'a member that cannot evaluate a filter keeps its partitions',
    edits: [without('if (isUnsupportedFilter(error)) return null;')],
    spec: SPECS.unsupportedFilter,
  },
  {
    fault: 'a shutdown waits for a silent coordinator once per commit instead of once',
    edits: [
      inCommit(
        "return config['offsets.storage'] === 'zookeeper' ? commit() : withinTime({ limitMs, late }, commit);",
        'void [limitMs, late, withinTime];\n  return commit();',
      ),
    ],
    spec: SPECS.silentCoordinator,
  },
  {
    fault: 'while the rebalance listener runs, commits from elsewhere do not wait for the rebalance',
    edits: [
      {
        file: 'lib/group/RebalanceCallbacks.ts',
        find: 'return this.#context.getStore() === true;',
        replace: 'return Date.now() > 0;',
      },
    ],
    spec: SPECS.commitDuringListener,
  },
  {
    fault: 'a rebalance performs all steps although nothing has changed',
    edits: [without('!before.wasMissing &&', 'Date.now() < 0 &&')],
    spec: SPECS.unchangedTopic,
  },
  {
    fault: 'a rebalance that finds no change does not check the owner nodes',
    edits: [without('(await member.ownership.isIntact(held))', 'Date.now() > 0')],
    spec: SPECS.ownerNodeMissing,
  },
  {
    fault: 'a rebalance that had to register again treats this as no change',
    edits: [without('!before.wasMissing &&')],
    spec: SPECS.registrationRemoved,
  },
  {
    fault: 'a trigger before the first attempt shortens the pause after it',
    edits: [inRuns('this.#retryNow = new Wakeup(); //', '//')],
    spec: SPECS.retryPause,
  },
  {
    fault: 'an owner node that is deleted before the pause does not shorten it',
    edits: [without('isFree ? MIN_BACKOFF_MS : ms', 'isFree ? ms : ms')],
    spec: SPECS.conflictGoneBeforePause,
  },
  {
    fault: 'attempts end after rebalance.max.retries',
    edits: [
      inRuns(
        "if (attempt >= config['rebalance.max.retries']) this.#joined();",
        "if (attempt >= config['rebalance.max.retries']) return this.#joined();",
      ),
    ],
    spec: SPECS.conflictRetried,
  },
  {
    fault: 'only the next attempt notices the loss of the session',
    edits: [
      without('this.#options.consumption.abandon();\n    this.#ending.abort();', 'this.#ending.abort();'),
    ],
    spec: SPECS.inFlightOfLostSession,
  },
  {
    fault: 'a shutdown does not commit',
    edits: [without(LEAVE_COMMIT)],
    spec: SPECS.shutdown,
  },
  {
    fault: 'a shutdown releases before it commits',
    edits: [without(LEAVE_RELEASE), without(LEAVE_COMMIT, `${LEAVE_RELEASE}\n    ${LEAVE_COMMIT}`)],
    spec: SPECS.shutdown,
  },
  {
    fault: 'a shutdown does not delete the owner nodes before the session ends',
    edits: [without(LEAVE_RELEASE)],
    spec: SPECS.shutdown,
  },
  {
    fault: 'a shutdown ends the session before it commits',
    edits: [
      without(LEAVE_COMMIT, `await this.#sessions.close();\n    ${LEAVE_COMMIT}`),
      without(LEAVE_CLOSE, '}'),
    ],
    spec: SPECS.shutdown,
  },
];
