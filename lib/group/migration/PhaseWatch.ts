import { isMismatch } from '../../cluster/assertBootstrap';
import type { Cluster } from '../../cluster/Cluster';
import { ZookeeperRegistry } from '../../cluster/ZookeeperRegistry';
import { backoff } from '../../common/backoff';
import { delay } from '../../common/delay';
import { ConnectorError } from '../../common/errors';
import type { MigrationPhase } from '../../common/events';
import { LogDeduplicator } from '../../common/LogDeduplicator';
import { Wakeup } from '../../common/Wakeup';
import type { Context } from '../../config/Context';
import type { ZookeeperSession } from '../../zookeeper/ZookeeperSession';
import { asRebalanceError, isElection, kindOfFailure } from '../attemptFailures';
import type { GroupMembershipOptions } from '../GroupMembership';
import { clusterOf } from './groupCluster';
import type { KafkaGroup } from './KafkaGroup';
import { phaseInMetadata } from './migrationMetadata';
import { MigrationNodes } from './MigrationNodes';
import { readsThrough, ROLES, type Store } from './phases';
import { phaseWithoutState } from './phaseWithoutState';
import { MigrationController, type MigrationControllerOptions } from './MigrationController';

const AFTER_FAILURE = { firstMs: 50, maxMs: 2_000 };
/**
 * How often the migration phase is read from the offset metadata in Kafka while ZooKeeper is not connected. The first
 * read is delayed by the same time, to give ZooKeeper a chance to connect. ZooKeeper has more precise information about
 * the phase.
 */
const PHASE_METADATA_INTERVAL_MS = 1_000;

export interface PhaseWatchOptions
  extends Pick<GroupMembershipOptions, 'openSession'>, Pick<MigrationControllerOptions, 'generation'> {
  /** The offset store that this member's settings select. */
  readonly home: Store;
  readonly kafka: KafkaGroup;
  readonly cluster: Cluster;
  /** Called when the phase changes, when a switch is cancelled, and after each failure that sets `PhaseWatch.error`. */
  readonly onChange: () => void;
}

/**
 * Tracks the group's migration phase. It reads the phase from ZooKeeper in a separate session. If ZooKeeper is
 * unreachable, it infers the phase from the metadata of the offsets in Kafka. It also runs the `MigrationController`,
 * which performs the migration's steps, unless another member already does so.
 */
export class PhaseWatch {
  /** The current phase, or null while it is unknown. */
  phase: MigrationPhase | null = null;
  /**
   * The latest failure to read the phase from ZooKeeper or to record a migration step. It is reset to null when the
   * migration state is next read.
   */
  error: ConnectorError | null = null;
  readonly #context: Context;
  readonly #options: PhaseWatchOptions;
  readonly #log: LogDeduplicator;
  readonly #wakeup = new Wakeup();
  #session: ZookeeperSession | null = null;
  /** True once this ZooKeeper session has read the cluster id, and the client accepts only brokers of that cluster. */
  #isTied = false;
  #hasSeenState = false;
  #controller: MigrationController | null = null;
  #calledOff: string | null = null;
  #running: Promise<unknown> = Promise.resolve();

  constructor(context: Context, options: PhaseWatchOptions) {
    this.#context = context;
    this.#options = options;
    this.#log = new LogDeduplicator(context.logger);
  }

  /** Access to the migration's znodes, or null while ZooKeeper is not connected. */
  get nodes(): MigrationNodes | null {
    return this.#session?.state === 'connected' ? this.#nodesOf(this.#session) : null;
  }

  /** Starts tracking the phase, until the context's signal is aborted or the migration is finished. */
  start(): void {
    this.#running = Promise.all([this.#followState(), this.#followPhaseMetadata()]);
  }

  /** Makes the watch read the phase again now, because it may have changed. */
  lookAgain(): void {
    this.#wakeup.wake();
  }

  /**
   * Reads the migration phase afresh, and rejects unless the group consumes through the coordinator.
   *
   * With `orIsMoving`, the phases `joining` and `switching` are accepted too. In those phases, members join at the
   * coordinator, but do not consume through it yet.
   */
  async assertMoved({ orIsMoving = false } = {}): Promise<void> {
    if (this.phase === 'finished') return;
    const state = await this.nodes?.readLatest().catch(() => null);
    const phase = state?.phase ?? phaseInMetadata(await this.#options.kafka.offsets());
    const role = phase === null ? undefined : ROLES[phase].coordinator;
    if (role === 'reads' || (orIsMoving && role === 'waits')) return;
    // The cached phase may say that the group consumes through the coordinator, although Kafka's offsets no longer show
    // that. If ZooKeeper is not connected, forget that phase: the group may have moved back without our noticing.
    if (phase === null && this.nodes === null && readsThrough(this.phase) === 'coordinator')
      this.#enter(null);
    this.lookAgain();
    const text =
      'neither ZooKeeper nor the offsets in Kafka confirm that the group has moved to the coordinator';
    throw new ConnectorError('REBALANCE_FAILED', text);
  }

  /**
   * Cancels the group's switch to the coordinator, if one is in progress. Called when this member cannot join at the
   * coordinator. A failure to cancel is only logged, because the member's next failed join calls this method again.
   */
  async callOff(why: string): Promise<void> {
    const { nodes } = this;
    try {
      const state = await nodes?.read();
      if (state?.goal === 'coordinator' && state.store !== 'kafka')
        await nodes?.update(state, { goal: 'zookeeper', calledOff: why });
    } catch (error) {
      this.#context.logger.debug('the switch could not be called off', { error });
    }
  }

  /** Closes the ZooKeeper session. The context's signal must be aborted first. */
  async close(): Promise<void> {
    await Promise.all([this.#session?.close(), this.#running]);
    // Close again, because a new session may have been opened meanwhile.
    await this.#session?.close();
  }

  async #followState(): Promise<void> {
    const { signal } = this.#context;
    for (let failures = 0; !this.#isOver();) {
      this.#log.beginRound();
      try {
        const pauseMs = await this.#look();
        this.#log.endRound();
        failures = 0;
        if (pauseMs > 0 && !this.#isOver()) await this.#wakeup.wait(signal, pauseMs);
      } catch (cause) {
        if (!this.#isOver()) this.#failed(asRebalanceError(cause));
        await delay(backoff(failures++, AFTER_FAILURE), signal);
      }
    }
    if (this.phase === 'finished') await this.#session?.close();
  }

  /**
   * Reads the phase, and performs a migration step if this member holds the `steward` lock. Returns the time in ms
   * until the next read, unless a watch fires earlier.
   */
  async #look(): Promise<number> {
    const { config, logger, signal } = this.#context;
    const { kafka, cluster, generation, home } = this.#options;
    const nodes = this.#nodesOf(await this.#currentSession());
    await this.#tie(nodes);
    const state = await nodes.read({ watch: true });
    if (state === null) {
      const member = {
        group: config['group.id'],
        hasMoved: this.phase === 'coordinator',
        hasSeenState: this.#hasSeenState,
      };
      if ((await phaseWithoutState({ ...member, nodes, kafka, cluster, signal })) === 'finished')
        this.#enter('finished');
      else await nodes.create(home);
      return 0;
    }
    this.#hasSeenState = true;
    if (!this.#isTied && cluster.id !== null && state.phase !== 'finished') {
      await nodes.recordCluster(cluster.id);
      // Read the cluster id back from ZooKeeper, because another member may have stored a different id before we did.
      await this.#tie(nodes);
    }
    this.error = null;
    // `state.calledOff` says why the last switch was cancelled, and `#enter` reports each new reason in an event. A
    // reason that is already there on this member's first read is not new, so record it as already reported.
    if (this.phase === null) this.#calledOff = state.calledOff;
    this.#enter(state.phase, state.calledOff);
    if (state.phase === 'finished' || !(await nodes.claimController())) return config['metadata.max.age.ms'];
    if (this.#controller !== null) return this.#controller.step(state);
    // This member has just acquired the `steward` lock, so it performs the migration's steps from now on. `state` was
    // read before that, and the lock's previous holder may have changed it since. So take no step yet. Returning 0
    // makes the caller call this method again at once, which reads the current state.
    this.#controller = new MigrationController({ config, logger, signal, nodes, kafka, cluster, generation });
    return 0;
  }

  /**
   * Pins the client to the cluster that ZooKeeper names for this group. Rejects if the brokers belong to a different
   * one.
   */
  async #tie(nodes: MigrationNodes): Promise<void> {
    if (this.#isTied) return;
    const named = await clusterOf(nodes.session, nodes.paths);
    const { config, logger, signal } = this.#context;
    const { cluster } = this.#options;
    // If ZooKeeper has no cluster id, the brokers may be as old as Kafka 0.9. Such brokers never answer the ApiVersions
    // request with which a connection normally starts. So before connecting, read the brokers' registrations in
    // ZooKeeper, from which the client can tell whether they are that old.
    if (named === null)
      await cluster.brokers.all(new ZookeeperRegistry(nodes.session, config['security.protocol'], logger));
    await cluster.choice.tieTo(named, signal);
    this.#isTied = named !== null;
  }

  async #currentSession(): Promise<ZookeeperSession> {
    const last = this.#session;
    if (last?.error === null) return last;
    this.#controller = null;
    this.#isTied = false;
    const { logger, signal } = this.#context;
    const { wake } = this.#wakeup;
    const options = { logger, signal, onWatch: wake, onState: wake };
    return (this.#session = await this.#options.openSession(options, last));
  }

  /**
   * While ZooKeeper is not connected, reads the migration phase periodically from the offset metadata in Kafka. A
   * member that has lost its ZooKeeper connection can thus still follow its group to the coordinator. Once the group
   * has moved, this also lets a member start without ZooKeeper.
   */
  async #followPhaseMetadata(): Promise<void> {
    const { logger, signal } = this.#context;
    const isNeeded = (): boolean => this.nodes === null && readsThrough(this.phase) !== 'coordinator';
    while (!this.#isOver()) {
      await delay(PHASE_METADATA_INTERVAL_MS, signal);
      if (this.#isOver() || !isNeeded()) continue;
      try {
        const phase = phaseInMetadata(await this.#options.kafka.offsets());
        if (phase !== null && isNeeded()) this.#enter(phase);
      } catch (error) {
        logger.debug('the offsets in Kafka could not be read', { error });
      }
    }
  }

  #failed(error: ConnectorError): void {
    this.error = error;
    // Forget the phase if the cluster ids do not match, because it may have been read from the wrong cluster's offsets.
    if (isMismatch(error)) this.#enter(null);
    // Do not warn about a ZooKeeper outage while this member consumes through ZooKeeper. The separate session that it
    // uses for consuming already reports the outage.
    const isReported = readsThrough(this.phase) === 'zookeeper' && kindOfFailure(error) === 'outage';
    // Do not warn about a missing coordinator at startup, which is normal while a new cluster creates its offsets
    // topic. If that takes too long, the start fails anyway.
    const isRoutine = this.phase === null && isElection(error);
    const text =
      this.phase === 'coordinator'
        ? 'this member keeps reading through the coordinator, but cannot follow the ' +
          'migration. If the migration is finished, set group.membership=coordinator'
        : 'the phase of the migration cannot be read; trying again';
    this.#log.logger[isReported || isRoutine ? 'debug' : 'warn'](text, { error });
    this.#options.onChange();
  }

  #enter(phase: MigrationPhase | null, calledOff = this.#calledOff): void {
    const isCalledOff = calledOff !== null && calledOff !== this.#calledOff;
    this.#calledOff = calledOff;
    if (this.phase === 'finished' || (phase === this.phase && !isCalledOff)) return;
    this.phase = phase;
    if (phase !== null)
      this.#context.events.emit('migration:changed', { phase, calledOff: isCalledOff ? calledOff : null });
    this.#options.onChange();
  }

  #isOver(): boolean {
    return this.#context.signal.aborted || this.phase === 'finished';
  }

  #nodesOf(session: ZookeeperSession): MigrationNodes {
    return new MigrationNodes(session, this.#context.config['group.id']);
  }
}
