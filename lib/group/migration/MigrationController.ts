import { backoff } from '../../common/backoff';
import type { MonotonicMs } from '../../common/delay';
import { ConnectorError } from '../../common/errors';
import type { MigrationPhase } from '../../common/events';
import { excerpt } from '../../common/excerpt';
import { inParallel } from '../../common/inParallel';
import type { Logger } from '../../common/logger';
import { namesOf, shortList } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import type { ResolvedConfig } from '../../config/configTable';
import type { GenerationIdentity } from '../../kafka/protocol/groupRequests';
import { asRebalanceError, kindOfFailure, orderlyWaitMs } from '../attemptFailures';
import { EXPIRY_WARNING } from './KafkaGroup';
import type { RecordedState } from './MigrationNodes';
import { obstaclesAmong, obstaclesAtCoordinator } from './obstacles';
import { OffsetCopies, type OffsetCopiesOptions } from './OffsetCopies';
import { OwnerLocks, withRoomToGrow, type HeldPartition } from './OwnerLocks';
import { blocked, readsThrough, type MigrationState } from './phases';

/*
 * The state machine of a migration. `migrate switch` and `migrate back` set the goal. One member, the migration
 * controller, moves the group through the phases towards that goal, and every member does what `ROLES` says for the
 * current phase. If no migrating member is running, `migrate back` acts as the controller itself. During the phases in
 * brackets, the group is paused: no member consumes.
 *
 *   switch            zookeeper → joining → [switching] → coordinator
 *   back              coordinator → [returning] → [unlocking] → zookeeper
 *   finish            coordinator → finished, by the command itself
 *   cancelled         joining → zookeeper
 *   a pause fails     [returning] → coordinator; any other → [unlocking] → a phase chosen by goal and `store` (see 3)
 *
 * Members commit to ZooKeeper during `joining`, because a new coordinator group takes seconds to form, and brokers refuse
 * commits without a generation once that group has members. So a group that keeps its offsets in Kafka needs more steps:
 *
 *   switch            zookeeper → [preparing] → [unlocking] → joining → …
 *   back              coordinator → [returning] → [restoring] → [unlocking] → zookeeper
 *   cancelled         joining → leaving → [restoring] → [unlocking] → zookeeper
 *
 * The way back needs `restoring` only on Kafka 2.1 and later. The authoritative offsets are in ZooKeeper during `joining`,
 * `leaving`, `switching` and `restoring`, and in Kafka during `preparing`, `coordinator` and `returning` (see 3).
 *
 * The invariants below use two terms. A lock is a persistent owner znode (see `OwnerLocks`). Phase metadata is a
 * string, committed with an offset, that shows that the group has moved to the coordinator (see `PHASE_METADATA`).
 *
 * 1. A member that consumes through ZooKeeper has an owner znode, and has read the phase after creating it. So once all
 *    partitions are locked during a pause, nobody consumes through ZooKeeper until they are unlocked.
 * 2. A member that consumes through the coordinator has joined there, and has since seen the phase `coordinator` or
 *    phase metadata. Only such members, and commands that act as the controller, write that metadata. So once the
 *    coordinator's group is empty in `returning` and the metadata is erased, nobody consumes through the coordinator
 *    until the next switch.
 * 3. The state's field `store` names the store with the authoritative offsets. It changes only during a pause, after all
 *    offsets were copied from that store. Copying does not modify the source, so any controller can repeat or abandon
 *    any step.
 * 4. The locks exist from before `coordinator` until after `returning`. So the group never consumes through ZooKeeper and
 *    through the coordinator at the same time.
 * 5. A member reads the state after it has become the controller, and changes the state only if nobody else has changed
 *    it since the step began.
 * 6. The coordinator's group is deleted only while `store` is ZooKeeper and all partitions are locked.
 */

/** The backoff between checks of whether a migration step can proceed, while no member of the group is consuming. */
const PAUSED_POLL = { firstMs: 5, maxMs: 100 };
/** The backoff between checks of whether a migration step can proceed, while the group is still consuming. */
const POLL = { firstMs: 100, maxMs: 1_000 };
/** Some migration phases pause the whole group. If such a phase fails, this is the backoff before the next attempt. */
const AFTER_FAILURE = { firstMs: 1_000, maxMs: 30_000 };
/** How often ZooKeeper's copy of the offsets is updated, and new partitions are locked. */
const UPKEEP_MS = 5_000;
/**
 * Extra time for requests while a migration has paused the group. It is added to the time that the application gets to
 * finish its current messages.
 */
const MARGIN_MS = 3_000;
const WARN_AFTER_MS = 15_000;

export interface MigrationControllerOptions extends OffsetCopiesOptions {
  readonly config: ResolvedConfig;
  readonly logger: Logger;
  /** Returns the generation that this member has joined at the coordinator, or null if there is none. */
  readonly generation: () => GenerationIdentity | null;
}

/**
 * The result of a migration step. An object holds changes to the migration state. A string says what the step is
 * waiting for. Null means that the group has reached its goal.
 */
type Outcome = Partial<MigrationState> | string | null;

/**
 * Performs the steps of a migration. Only one member or command does so at a time: the one whose session owns the
 * `steward` znode.
 */
export class MigrationController {
  readonly #options: MigrationControllerOptions;
  readonly #locks: OwnerLocks;
  readonly #copies: OffsetCopies;
  #visit: Visit | null = null;
  /**
   * How many times in a row the migration has paused the group and then failed. `#notBeforeMs` is the earliest time for
   * the next attempt.
   */
  #failures = 0;
  #notBeforeMs: MonotonicMs = 0;
  #lastFailure = '';
  /** The last status text that was written to the `steward` znode. It says what the migration is waiting for. */
  #told = '';

  constructor(options: MigrationControllerOptions) {
    this.#options = options;
    this.#locks = new OwnerLocks(options.nodes.session, options.nodes.paths);
    this.#copies = new OffsetCopies(options);
  }

  /**
   * Performs one migration step. Returns how many ms the caller should wait before the next step. A change of the
   * migration state should end that wait early. A failed step is handled by `#afterFailure`. This method rejects only
   * if the signal is aborted, or if the new state or the status text cannot be written to ZooKeeper.
   */
  async step(state: RecordedState): Promise<number> {
    const { nodes, signal } = this.#options;
    if (this.#visit?.phase !== state.phase || this.#visit.goal !== state.goal)
      this.#visit = { phase: state.phase, goal: state.goal, sinceMs: performance.now(), steps: 0 };
    const visit = this.#visit;
    const outcome = await this.#next(state, visit).catch((cause: unknown) => {
      signal.throwIfAborted();
      return this.#afterFailure(state, visit, asRebalanceError(cause));
    });
    await this.#tell(typeof outcome === 'string' ? outcome : '', visit);
    if (outcome === null) return UPKEEP_MS;
    if (typeof outcome === 'string')
      return backoff(visit.steps++, readsThrough(state.phase) === null ? PAUSED_POLL : POLL);
    await nodes.update(state, outcome);
    return 0;
  }

  async #next(state: MigrationState, visit: Visit): Promise<Outcome> {
    const { nodes, kafka, logger, generation: ownGeneration } = this.#options;
    const { phase, goal, store, home } = state;
    switch (phase) {
      case 'zookeeper':
        if (goal === 'zookeeper') return this.#atGoal();
        await this.#assertReady(state);
        if ((await this.#assertNoStrangers())?.length !== 0)
          return "the members of an earlier attempt to leave the coordinator's group";
        if (store !== 'zookeeper') return this.#pause('preparing');
        await this.#copies.tryMetadata(await this.#partitions(visit));
        return { phase: 'joining' };

      case 'preparing': {
        if (goal === 'zookeeper') return { phase: 'unlocking' };
        const held = await this.#lock(visit);
        if (held.length > 0) return this.#waitForOwners(state, visit, held);
        await this.#copies.tryMetadata(await this.#partitions(visit));
        await this.#copies.homeToZookeeper(home, await this.#partitions(visit));
        return { phase: 'unlocking', store: 'zookeeper' };
      }

      case 'joining': {
        if (goal === 'zookeeper') return { phase: store === home ? 'zookeeper' : 'leaving' };
        const registered = await this.#assertReady(state);
        const joined = await this.#assertNoStrangers();
        if (joined === null) return 'the rebalance at the coordinator';
        const absent = registered.filter((id) => !joined.includes(id));
        if (absent.length > 0) return `these members to join at the coordinator: ${listOf(absent)}`;
        const gone = joined.filter((id) => !registered.includes(id));
        if (gone.length > 0) return `these members to register in ZooKeeper, or time out: ${listOf(gone)}`;
        return this.#pause('switching');
      }

      case 'switching': {
        if (goal === 'zookeeper') return { phase: 'unlocking' };
        const held = await this.#lock(visit);
        if (held.length > 0) return this.#waitForOwners(state, visit, held);
        // The offsets may be copied to Kafka only if all members at the coordinator use `group.membership=migrating`.
        // Another consumer could join between that check and the copy. To detect this, read the generation before the
        // check, and commit the copies in that generation. A join starts a new generation, so the coordinator would
        // refuse the commit. A join after the commit is harmless, because that member starts at the copied offsets.
        const generation = ownGeneration();
        if (generation === null || (await this.#assertNoStrangers()) === null)
          throw failed('the members at the coordinator have changed meanwhile');
        await this.#copies.zookeeperToKafka(await this.#partitions(visit), generation);
        return { phase: 'coordinator', store: 'kafka' };
      }

      case 'coordinator':
        if (goal === 'zookeeper' && (await this.#assertNoStrangers()) !== null) {
          const next = await this.#pause('returning');
          if (typeof next !== 'string') return next;
        }
        await this.#keepUp(visit);
        return goal === 'zookeeper'
          ? this.#lastFailure || 'the rebalance at the coordinator'
          : this.#atGoal();

      case 'returning': {
        if (goal === 'coordinator') return { phase: 'coordinator' };
        const joined = await this.#assertNoStrangers();
        if (joined?.length !== 0) {
          const who = joined === null ? 'the members' : listOf(joined);
          if (!this.#isOverdue(visit)) return `${who} to leave the coordinator's group`;
          // The members have not left the coordinator in time. That is normally a permanent error (`blocked`), which
          // cancels the move back. But if an earlier step in this phase has failed, there may have been an outage that
          // also lost the members' LeaveGroup requests. So throw a temporary error (`failed`) in that case.
          if (visit.hasFailed === true) throw failed(`${who} did not leave the coordinator's group in time`);
          throw blocked(`${who} did not leave the coordinator's group: check that they can reach ZooKeeper`);
        }
        await this.#locks.seize(await this.#lock(visit));
        await this.#copies.kafkaToZookeeper(await this.#partitions(visit));
        if (home !== 'zookeeper' && (await kafka.expiresAsWhole()))
          return { phase: 'restoring', store: 'zookeeper' };
        return { phase: 'unlocking', store: home };
      }

      case 'unlocking':
        await this.#locks.unlockAll();
        // Trigger a rebalance, because a Scala consumer gives up after a few attempts, and retries only when the group
        // changes.
        if (await nodes.hasOldMembers()) await nodes.triggerRebalance();
        if (goal === 'coordinator' && store === 'zookeeper') return { phase: 'joining' };
        return { phase: store === home ? 'zookeeper' : 'leaving' };

      case 'leaving':
        if (goal === 'coordinator') return { phase: 'joining' };
        if ((await kafka.describe()).members?.length !== 0)
          return "the coordinator's group to be empty, so that Kafka accepts commits again";
        return this.#pause('restoring');

      case 'restoring': {
        if (goal === 'coordinator') return { phase: 'unlocking' };
        // This step may delete the group's offsets in Kafka and then write them again, and it can fail in between. A
        // failure normally unlocks the partitions. Members without `group.membership=migrating` would then start with
        // no offsets. So if such a member is registered, set `keepsLocks`, which keeps the partitions locked after a
        // failure. This applies only once all partitions are locked.
        visit.keepsLocks = await nodes.hasOldMembers();
        const held = await this.#lock(visit);
        visit.keepsLocks &&= held.length === 0;
        // Some partitions may still have an owner. Wait only for owners that use `group.membership=migrating`, because
        // other owners never release partitions for a migration. Those other owners need no copied offsets, because
        // they have kept committing to the group's configured store.
        const owners = await inParallel(held, ({ path }) => nodes.readinessBehind(path));
        const awaited = held.filter((_, at) => owners[at] !== null);
        if (awaited.length > 0) return this.#waitForOwners(state, visit, awaited);
        if (!(await this.#copies.zookeeperToHome(await this.#partitions(visit), held)))
          logger.warn(EXPIRY_WARNING);
        return { phase: 'unlocking', store: home };
      }

      case 'finished':
        return null;
    }
  }

  /**
   * Decides what to do after a migration step has failed. There are two outcomes:
   *
   * - The step is retried later. If it had paused the group, the members normally resume consuming until then.
   * - The switch is cancelled, by setting the goal to where the group is now (ZooKeeper or the coordinator). This
   *   happens after a permanent error, because an operator has to act first.
   *
   * Even a permanent error leads to a retry in two cases. In the phase `unlocking`, the locks must be removed whatever
   * the goal is. And if the goal already is where the group is now, there is no switch to cancel.
   */
  #afterFailure({ phase, goal }: MigrationState, visit: Visit, error: ConnectorError): Outcome {
    visit.hasFailed = true;
    const isPermanent = kindOfFailure(error) === 'permanent';
    const before = visit.keepsLocks === true ? undefined : BEFORE_PAUSE[phase];
    const side = phase === 'coordinator' || phase === 'returning' ? 'coordinator' : 'zookeeper';
    if (isPermanent && goal !== side && phase !== 'unlocking')
      return { phase: before ?? phase, goal: side, calledOff: error.message };
    const text = `this to pass: ${error.message}`;
    // `before` is the phase to fall back to, so that the members can consume again. If there is none, retry in the
    // current phase. From `returning`, fall back only after that phase has timed out. The members would have to consume
    // through the coordinator again, and the step may have failed because the coordinator is down.
    if (before === undefined || (phase === 'returning' && !this.#isOverdue(visit))) return text;
    this.#options.logger.warn(`the phase "${phase}" of the migration has failed, and will be tried again`, {
      error,
    });
    this.#lastFailure = `the next try, after this: ${error.message}`;
    this.#notBeforeMs = performance.now() + backoff(this.#failures++, AFTER_FAILURE);
    return { phase: before };
  }

  /**
   * Returns the state change that enters `phase`, a phase in which no member consumes. If the backoff after a failed
   * pause is still running, returns a status text instead.
   *
   * The method first lists the group's partitions, only to test that this works. The new phase needs that list, and
   * would pause the group for nothing if it could not get it.
   */
  async #pause(phase: MigrationPhase): Promise<Outcome> {
    if (performance.now() < this.#notBeforeMs) return this.#lastFailure;
    await this.#copies.partitions();
    return { phase };
  }

  #atGoal(): null {
    this.#failures = this.#notBeforeMs = 0;
    this.#lastFailure = '';
    return null;
  }

  async #waitForOwners(
    state: MigrationState,
    visit: Visit,
    held: readonly TopicPartition[],
  ): Promise<string> {
    if (state.goal === 'coordinator') await this.#assertReady(state);
    if (this.#isOverdue(visit)) throw failed(`${namesOf(held)} were not released in time`);
    return `the owners of ${namesOf(held)} to release them`;
  }

  /**
   * Returns true if the migration has paused the group for too long. The limit is based on this member's
   * `rebalance.drain.timeout.ms`. Other members may have a longer timeout, so the limit grows with each failed attempt.
   * Only the phase `returning` has a fixed limit.
   */
  #isOverdue({ phase, sinceMs }: Visit): boolean {
    const { config } = this.#options;
    // Allow the drain timeout twice, because a member first waits for its current messages to be processed, and then
    // for its rebalance listener.
    const workMs = 2 * config['rebalance.drain.timeout.ms'] + MARGIN_MS;
    // The phase `returning` waits until all members have left the coordinator's group. A crashed member leaves only
    // when its session expires, so allow time for that. Giving up earlier would not end the pause much sooner: to
    // consume through the coordinator again, the group needs a rebalance, which also waits for the crashed member.
    const limitMs =
      phase === 'returning' ? workMs + 2 * config['session.timeout.ms'] : workMs * (1 + this.#failures);
    return performance.now() - sinceMs > limitMs;
  }

  /**
   * Runs periodically while the group consumes through the coordinator. It updates ZooKeeper's copy of the offsets, and
   * locks new partitions, so that nobody can consume them through ZooKeeper.
   *
   * If members without `group.membership=migrating` are registered, it also locks partitions that do not exist yet.
   * Those members watch the topics, and would otherwise take a new partition before it is locked.
   */
  async #keepUp(visit: Visit): Promise<void> {
    const { nodes, logger } = this.#options;
    const hasOldMembers = await nodes.hasOldMembers({ watch: true });
    if (performance.now() < (visit.upkeepMs ?? 0) && hasOldMembers === visit.hasOldMembers) return;
    const partitions = await this.#copies.partitions();
    const held = await this.#locks.lock(hasOldMembers ? withRoomToGrow(partitions) : partitions);
    if (held.length > 0) {
      logger.warn(
        `a member in ZooKeeper has claimed ${namesOf(held)} before they were locked, and may have read them too. Stop it`,
      );
      await this.#locks.seize(held);
      await nodes.triggerRebalance();
    }
    await this.#copies.refresh();
    visit.hasOldMembers = hasOldMembers;
    visit.upkeepMs = performance.now() + UPKEEP_MS / 2;
  }

  async #lock(visit: Visit): Promise<HeldPartition[]> {
    const held = await this.#locks.lock(await this.#partitions(visit));
    // Once all partitions are locked, list them one more time. A partition may have been added and consumed since the
    // first listing.
    if (held.length > 0 || visit.isListedAgain === true) return held;
    visit.isListedAgain = true;
    delete visit.partitions;
    return this.#lock(visit);
  }

  async #partitions(visit: Visit): Promise<readonly TopicPartition[]> {
    return (visit.partitions ??= await this.#copies.partitions());
  }

  /** Throws if a member in ZooKeeper cannot migrate. Returns the consumer ids of the members in ZooKeeper. */
  async #assertReady({ home }: MigrationState): Promise<string[]> {
    const members = await this.#options.nodes.members();
    assertNone(obstaclesAmong(members, home));
    return members.map(({ consumerId }) => consumerId);
  }

  /**
   * Throws if the coordinator's group has a member without `group.membership=migrating`. Returns the consumer ids of
   * its members, or null during a rebalance.
   */
  async #assertNoStrangers(): Promise<string[] | null> {
    const group = await this.#options.kafka.describe();
    assertNone(obstaclesAtCoordinator(group));
    return group.members?.map(({ consumerId }) => consumerId ?? '') ?? null;
  }

  async #tell(waitingFor: string, visit: Visit): Promise<void> {
    const { config, nodes, logger } = this.#options;
    const waitedMs = performance.now() - visit.sinceMs;
    if (
      waitingFor !== '' &&
      waitedMs > orderlyWaitMs(null, config) + WARN_AFTER_MS &&
      visit.hasWarned !== true
    ) {
      logger.warn(`the migration is still in the phase "${visit.phase}", and waits for ${waitingFor}`);
      visit.hasWarned = true;
    }
    // Do not write the status text to ZooKeeper if it is unchanged. Also skip it if the group was paused only a moment
    // ago, because most pauses end before anyone could read the text.
    if (waitingFor === this.#told || (readsThrough(visit.phase) === null && waitedMs < POLL.maxMs)) return;
    await nodes.tell(waitingFor);
    this.#told = waitingFor;
  }
}

/**
 * What the `MigrationController` remembers while the migration stays in one phase with one goal. It is replaced when
 * either changes.
 */
interface Visit extends Pick<MigrationState, 'phase' | 'goal'> {
  readonly sinceMs: MonotonicMs;
  steps: number;
  hasWarned?: true;
  hasFailed?: true;
  /** True if the partitions must stay locked, and the group paused, even after a failure. */
  keepsLocks?: boolean;
  /**
   * The cached list of the group's partitions. The list is read a second time once all members have stopped consuming,
   * and `isListedAgain` is then set.
   */
  partitions?: readonly TopicPartition[];
  isListedAgain?: true;
  /** When `#keepUp` is next due to lock new partitions and copy offsets. */
  upkeepMs?: number;
  /** True if the last run of `#keepUp` found members without `group.membership=migrating`. */
  hasOldMembers?: boolean;
}

/** Maps each migration phase that pauses the group to the phase that follows a failure. */
const BEFORE_PAUSE: Partial<Record<MigrationPhase, MigrationPhase>> = {
  preparing: 'unlocking',
  switching: 'unlocking',
  restoring: 'unlocking',
  returning: 'coordinator',
};

function assertNone(obstacles: readonly string[]): void {
  if (obstacles.length > 0) throw blocked(obstacles.join('; '));
}

function failed(text: string): ConnectorError {
  return new ConnectorError('REBALANCE_FAILED', text);
}

function listOf(consumerIds: readonly string[]): string {
  return shortList(consumerIds.map((id) => excerpt(id)));
}
