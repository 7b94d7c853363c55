import type { Edit, Mutation } from './mutation';
import { SPECS } from './specNames';

const STOP = "await step('stop-fetchers', () => this.#consumption.stop(partitions));";
const COMMIT = "await step('commit', () => this.#commit(partitions, reason));";
const BEFORE_RELEASE =
  "await (reason === 'shutdown' ? this.#beforeLeaving(owned) : this.#beforeReleasing(owned));";
const RELEASE = 'await tellGroup?.();';
const BEFORE_START = 'const unfinished = await this.#beforeStarting(';
const START = "await this.#runs.step('start-fetchers', () => this.#consumption.start(unfinished?.succeeds));";
const STOP_FETCHERS = 'const stopped = await this.#stopFetchers(attempt);';
const DELETE_NODES = 'await this.#deleteOwnerNodes(attempt, stopped);';
const ASSIGN = 'const plan = await this.#assign(attempt, stopped);';
const CLAIM = 'const claim = await this.#writeOwnerNodes(attempt, plan);';
const LEAVE =
  "await this.handover.revoke(this.#consumption.partitions, {\n      reason: 'shutdown',\n      release: this.releaseAll,\n    });";

const editIn =
  (file: string) =>
  (find: string, replace: string): Edit => ({ file: `lib/${file}.ts`, find, replace });
const inListener = editIn('group/zookeeper/ZKRebalanceListener');
const inMember = editIn('group/Member');
const inHandover = editIn('group/Handover');
const inRuns = editIn('group/RebalanceRuns');

// These two edits are also used in coordinatorMutations.ts. They break code that ZooKeeper groups and coordinator
// groups share, so a spec for each kind of group must catch them.
export const NO_STOP = inHandover(STOP, "await step('stop-fetchers', async () => undefined);");
export const NO_COMMIT = inHandover(COMMIT, "await step('commit', async () => undefined);");

/** Faults in the steps of a rebalance, in the pauses before a failed rebalance is retried, and in a member's shutdown. */
export const REBALANCE_MUTATIONS: readonly Mutation[] = [
  {
    fault: 'a rebalance does not stop the fetchers and streams',
    edits: [NO_STOP],
    spec: SPECS.lateCommit,
  },
  {
    fault: 'a rebalance does not commit',
    edits: [NO_COMMIT],
    spec: SPECS.strictOrder,
  },
  {
    fault: 'a rebalance does not wait for the responses to its commits',
    edits: [
      inHandover(COMMIT, COMMIT.replace('await', 'void')),
      editIn('consumption/Consumption')(
        'await Promise.all([storing, this.commits.finished()]);',
        'void storing;',
      ),
    ],
    spec: SPECS.lateCommit,
  },
  {
    fault: 'a rebalance commits delivered messages that were not processed',
    edits: [
      editIn('consumption/AutomaticCommits')(
        '({ reader }) => reader.processedOffset',
        '({ reader }) => reader.deliveredOffset',
      ),
    ],
    spec: SPECS.drainTimeout,
  },
  {
    fault: 'a rebalance releases before it commits',
    edits: [inListener(STOP_FETCHERS, `await attempt.member.ownership.release();\n    ${STOP_FETCHERS}`)],
    spec: SPECS.strictOrder,
  },
  {
    fault: 'a rebalance claims before it releases',
    edits: [
      inListener(DELETE_NODES, 'await this.#parts.handover.release(stopped);'),
      inListener(CLAIM, `${CLAIM}\n    await this.#deleteUnusedNodes(attempt);`),
    ],
    spec: SPECS.strictOrder,
  },
  {
    fault: 'a rebalance assigns from what it read before it stopped the fetchers',
    edits: [
      inListener('return { member, kept:', 'return { before, member, kept:'),
      inListener(ASSIGN, "const plan = await this.#parts.runs.step('assign', () => attempt.before);"),
    ],
    spec: SPECS.staleAssignment,
  },
  {
    fault: 'a rebalance reads the offsets before it claims',
    edits: [
      inListener(
        CLAIM,
        `attempt.early = await attempt.member.offsets.store.read(plan.mine, attempt.signal);\n    ${CLAIM}`,
      ),
      inListener('lease: member.session.lease,', 'early: attempt.early, lease: member.session.lease,'),
      inHandover(
        'readPositions(claim, partitions, ended)',
        'Promise.resolve(claim.early ?? readPositions(claim, partitions, ended))',
      ),
    ],
    spec: SPECS.strictOrder,
  },
  {
    fault: 'a rebalance starts the fetchers before it claims',
    edits: [
      inListener(CLAIM, 'const claim = { tokens: new Map(plan.mine.map((at) => [keyOf(at), undefined])) };'),
      inListener(
        'if (claim.conflict !== null) throw claim.conflict;',
        'await attempt.member.ownership.claim(plan.mine);',
      ),
    ],
    spec: SPECS.strictOrder,
  },
  {
    fault: 'the rebalance listener is called after the release instead of before',
    edits: [
      inHandover(BEFORE_RELEASE, ''),
      inHandover(RELEASE, `${RELEASE}\n      await this.#beforeReleasing(this.#owned(partitions));`),
    ],
    spec: SPECS.listenerOrder,
  },
  {
    fault: 'the rebalance listener is called after the start of the fetchers instead of before',
    edits: [
      inHandover(START, ''),
      inHandover(BEFORE_START, `${START.replace('unfinished?.succeeds', '')}\n${BEFORE_START}`),
    ],
    spec: SPECS.listenerOrder,
  },
  {
    fault: 'partitions stay claimed after the rebalance listener has thrown',
    edits: [inListener("await runs.try('release', () => this.#deleteUnusedNodes(attempt));", '')],
    spec: SPECS.listenerThrows,
  },
  {
    fault: 'a coordinator that refuses the commit prevents the release',
    edits: [
      inHandover("this.#runs.try('commit', () => deadline.run(write, late))", 'deadline.run(write, late)'),
    ],
    spec: SPECS.coordinatorUnavailable,
  },
  {
    fault: 'a member that cannot evaluate a filter keeps its partitions',
    edits: [inListener('if (isUnsupportedFilter(error)) return null;', '')],
    spec: SPECS.unsupportedFilter,
  },
  {
    fault: 'a shutdown waits for a silent coordinator once per commit instead of once',
    edits: [inHandover('deadline.run(write, late)', 'commit()')],
    spec: SPECS.silentCoordinator,
  },
  {
    fault: 'while the rebalance listener runs, commits from elsewhere do not wait for the rebalance',
    edits: [
      {
        file: 'lib/group/RebalanceCallbacks.ts',
        find: 'return this.#isWaiting && this.#caller.getStore() === true;',
        replace: 'return Date.now() > 0;',
      },
    ],
    spec: SPECS.commitDuringListener,
  },
  {
    fault: 'a rebalance performs all steps although nothing has changed',
    edits: [inListener('!plan.wasMissing &&', 'Date.now() < 0 &&')],
    spec: SPECS.unchangedTopic,
  },
  {
    fault: 'a rebalance that finds no change does not check the owner nodes',
    edits: [inListener('(await member.ownership.isIntact([...held, ...plan.unread]))', 'Date.now() > 0')],
    spec: SPECS.ownerNodeMissing,
  },
  {
    fault: 'a rebalance that had to register again treats this as no change',
    edits: [inListener('!plan.wasMissing &&', '')],
    spec: SPECS.registrationRemoved,
  },
  {
    fault: 'a trigger before the first attempt shortens the pause after it',
    edits: [inRuns('this.#retryNow = new Wakeup();', '')],
    spec: SPECS.retryPause,
  },
  {
    fault: 'an owner node that is deleted before the pause does not shorten it',
    edits: [inListener('isFree ? MIN_BACKOFF_MS : ms', 'isFree ? ms : ms')],
    spec: SPECS.conflictGoneBeforePause,
  },
  {
    fault: 'attempts end after rebalance.max.retries',
    edits: [
      inRuns(
        'await this.#retryNow.wait(this.context.signal, await pauseFor(retryInMs));',
        "if (attempt >= config['rebalance.max.retries']) return; await this.#retryNow.wait(this.context.signal, await pauseFor(retryInMs));",
      ),
    ],
    spec: SPECS.conflictRetried,
  },
  {
    fault: 'only the next attempt notices the loss of the session',
    edits: [
      inListener('this.#parts.handover.abandon();\n    this.#claimEnds.abort(', 'this.#claimEnds.abort('),
    ],
    spec: SPECS.inFlightOfLostSession,
  },
  {
    fault: 'a shutdown does not call the rebalance listener',
    edits: [inHandover(BEFORE_RELEASE, "if (reason === 'rebalance') await this.#beforeReleasing(owned);")],
    spec: {
      file: 'integration/lifecycle/listenerAtShutdown.spec.ts',
      test: 'shutdown() calls beforeReleasingPartitions while a member of the kind zookeeper can still commit',
    },
  },
  {
    fault: 'a shutdown does not commit',
    edits: [inHandover(COMMIT, `if (reason === 'rebalance') ${COMMIT}`)],
    spec: SPECS.shutdown,
  },
  {
    fault: 'a shutdown releases before it commits',
    edits: [inMember(LEAVE, `await this.releaseAll();\n    ${LEAVE}`)],
    spec: SPECS.shutdown,
  },
  {
    fault: 'a shutdown does not delete the owner nodes before the session ends',
    edits: [inMember(LEAVE, LEAVE.replace('release: this.releaseAll,', ''))],
    spec: SPECS.shutdown,
  },
  {
    fault: 'a shutdown ends the session before it commits',
    edits: [inMember(LEAVE, `await this.driver.leave();\n    ${LEAVE}`)],
    spec: SPECS.shutdown,
  },
];
