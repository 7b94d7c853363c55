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
import { asRebalanceError, kindOfFailure } from '../attemptFailures';
import { EXPIRY_WARNING } from './KafkaGroup';
import type { RecordedState } from './MigrationNodes';
import { obstaclesAmong, obstaclesAtCoordinator } from './obstacles';
import { OffsetCopies, type OffsetCopiesOptions } from './OffsetCopies';
import { OwnerLocks, withRoomToGrow, type HeldPartition } from './OwnerLocks';
import { blocked, readsThrough, type MigrationState } from './phases';

/*
 * The state machine of a migration. Commands only set the goal. One member, the steward, moves the group towards it, and all
 * members do what `ROLES` says for the phase. In the phases in brackets nobody reads.
 *
 *   switch            zookeeper → joining → [switching] → coordinator
 *   back              coordinator → [returning] → [unlocking] → zookeeper
 *   finish            coordinator → finished, by the command itself
 *   called off        joining → zookeeper
 *   a pause fails     [returning] → coordinator; any other → [unlocking] → where the store allows the group to read
 *
 * Brokers refuse commits without a generation while a group has members, and a new group takes seconds to form. So the
 * members commit to ZooKeeper while they join. A group that keeps its offsets in Kafka has more steps:
 *
 *   switch            zookeeper → [preparing] → [unlocking] → joining → …
 *   back              coordinator → [returning] → [restoring] → [unlocking] → zookeeper
 *   called off        joining → leaving → [restoring] → [unlocking] → zookeeper
 *
 * Invariants:
 *
 * 1. Whoever reads through ZooKeeper has an owner node, and has read the phase after creating it. So once all partitions are
 *    locked in a phase in brackets, nobody reads through ZooKeeper until they are unlocked.
 * 2. Whoever reads through the coordinator is a member there, and has seen the phase `coordinator` or a mark since it became
 *    one. Marks are written only by such members, and by commands that are the steward. So once the coordinator's group
 *    is empty in `returning` and the marks are erased, nobody reads through it until the next switch.
 * 3. `store` changes only while nobody reads, after all offsets were copied from the valid store, which the copy leaves as it
 *    is. So any step can be repeated or given up, by any steward.
 * 4. The locks exist from before `coordinator` until after `returning`. So the two sides never read at the same time.
 * 5. A steward reads the state after it has become one, and changes it only if it is still the one that the step began with.
 * 6. The coordinator's group is deleted only while `store` is ZooKeeper and all partitions are locked.
 */

/** While the whole group waits. */
const PAUSED_POLL = { firstMs: 5, maxMs: 100 };
/** While it reads. */
const POLL = { firstMs: 100, maxMs: 1_000 };
/** A pause that has led to nothing is not repeated at once. */
const AFTER_FAILURE = { firstMs: 1_000, maxMs: 30_000 };
/** How often ZooKeeper's copy of the offsets is updated, and new partitions are locked. */
const UPKEEP_MS = 5_000;
/** For the requests of a pause, in addition to the application's work. */
const MARGIN_MS = 3_000;
const WARN_AFTER_MS = 15_000;

export interface StewardOptions extends OffsetCopiesOptions {
  readonly config: ResolvedConfig;
  readonly logger: Logger;
  /** The generation that this member has joined at the coordinator, if any. */
  readonly generation: () => GenerationIdentity | null;
}

/** The next state, or what the step is waiting for; null if the group is at its goal. */
type Outcome = Partial<MigrationState> | string | null;

/** Takes the steps of a migration, for as long as its session owns the node `steward`. */
export class Steward {
  readonly #options: StewardOptions;
  readonly #locks: OwnerLocks;
  readonly #copies: OffsetCopies;
  #visit: Visit | null = null;
  /** Pauses in a row that were given up, and when the next may begin. */
  #failures = 0;
  #notBeforeMs: MonotonicMs = 0;
  #lastFailure = '';
  /** What the node `steward` says. */
  #told = '';

  constructor(options: StewardOptions) {
    this.#options = options;
    this.#locks = new OwnerLocks(options.nodes.session, options.nodes.paths);
    this.#copies = new OffsetCopies(options);
  }

  /** Takes one step. Returns when the next is due, in ms, unless the state changes earlier. Rejects if ZooKeeper fails. */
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
        await this.#copies.tryMark(await this.#partitions(visit));
        return { phase: 'joining' };

      case 'preparing': {
        if (goal === 'zookeeper') return { phase: 'unlocking' };
        const held = await this.#lock(visit);
        if (held.length > 0) return this.#waitForOwners(state, visit, held);
        await this.#copies.tryMark(await this.#partitions(visit));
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
        // If the commit is accepted, this was the generation without strangers. Later ones start at the copied offsets.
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
          // A coordinator that was away still has the members that could not tell it that they leave.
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
        // A Scala member gives up after a few attempts, and tries again only when the group changes.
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
        // A steward may have deleted the offsets in Kafka, and members that cannot migrate would start without them.
        visit.keepsLocks = await nodes.hasOldMembers();
        const held = await this.#lock(visit);
        visit.keepsLocks &&= held.length === 0;
        // Such members never release their partitions, and have always used the group's own store.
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

  /** The group must not pause for long. It goes on reading, and tries again later, unless a person has to act first. */
  #afterFailure({ phase, goal }: MigrationState, visit: Visit, error: ConnectorError): Outcome {
    visit.hasFailed = true;
    const isPermanent = kindOfFailure(error) === 'permanent';
    const before = visit.keepsLocks === true ? undefined : BEFORE_PAUSE[phase];
    const side = phase === 'coordinator' || phase === 'returning' ? 'coordinator' : 'zookeeper';
    if (isPermanent && goal !== side && phase !== 'unlocking')
      return { phase: before ?? phase, goal: side, calledOff: error.message };
    const text = `this to pass: ${error.message}`;
    // Without the coordinator, nobody could read through it either.
    if (before === undefined || (phase === 'returning' && !this.#isOverdue(visit))) return text;
    this.#options.logger.warn(`the phase "${phase}" of the migration has failed, and will be tried again`, {
      error,
    });
    this.#lastFailure = `the next try, after this: ${error.message}`;
    this.#notBeforeMs = performance.now() + backoff(this.#failures++, AFTER_FAILURE);
    return { phase: before };
  }

  /** Begins a phase in which nobody reads. What would fail there, should fail before. */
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

  /** Other members may allow their applications more time, so the limit grows with each failure. */
  #isOverdue({ phase, sinceMs }: Visit): boolean {
    const { config } = this.#options;
    // The messages in progress, then the rebalance listener.
    const workMs = 2 * config['rebalance.drain.timeout.ms'] + MARGIN_MS;
    // To call off `returning` takes long, too, so it waits until a dead member has timed out.
    const limitMs =
      phase === 'returning' ? workMs + 2 * config['session.timeout.ms'] : workMs * (1 + this.#failures);
    return performance.now() - sinceMs > limitMs;
  }

  /** Old members that come back must find every partition locked. They watch the topics, and would be faster than we are. */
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
    // A partition may have been added, and read, since they were listed.
    if (held.length > 0 || visit.isListedAgain === true) return held;
    visit.isListedAgain = true;
    delete visit.partitions;
    return this.#lock(visit);
  }

  async #partitions(visit: Visit): Promise<readonly TopicPartition[]> {
    return (visit.partitions ??= await this.#copies.partitions());
  }

  /** Returns the names of the members in ZooKeeper. */
  async #assertReady({ home }: MigrationState): Promise<string[]> {
    const members = await this.#options.nodes.members();
    assertNone(obstaclesAmong(members, home));
    return members.map(({ consumerId }) => consumerId);
  }

  /** Returns the names of the members at the coordinator; null during a rebalance. */
  async #assertNoStrangers(): Promise<string[] | null> {
    const group = await this.#options.kafka.describe();
    assertNone(obstaclesAtCoordinator(group));
    return group.members?.map(({ consumerId }) => consumerId ?? '') ?? null;
  }

  async #tell(waitingFor: string, visit: Visit): Promise<void> {
    const { nodes, logger } = this.#options;
    const waitedMs = performance.now() - visit.sinceMs;
    if (waitingFor !== '' && waitedMs > WARN_AFTER_MS && visit.hasWarned !== true) {
      logger.warn(`the migration is still in the phase "${visit.phase}", and waits for ${waitingFor}`);
      visit.hasWarned = true;
    }
    // A pause is usually over before anybody could look.
    if (waitingFor === this.#told || (readsThrough(visit.phase) === null && waitedMs < POLL.maxMs)) return;
    await nodes.tell(waitingFor);
    this.#told = waitingFor;
  }
}

/** The time that the group has spent in one phase with one goal, as far as this steward has seen it. */
interface Visit extends Pick<MigrationState, 'phase' | 'goal'> {
  readonly sinceMs: MonotonicMs;
  steps: number;
  hasWarned?: true;
  hasFailed?: true;
  /** Whether the pause must go on after a failure. */
  keepsLocks?: boolean;
  /** Those of the group, and whether they were listed after the last member had stopped. */
  partitions?: readonly TopicPartition[];
  isListedAgain?: true;
  /** When the next upkeep is due, and what the last one has found. */
  upkeepMs?: number;
  hasOldMembers?: boolean;
}

/** Where the group goes if a pause is given up. */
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
