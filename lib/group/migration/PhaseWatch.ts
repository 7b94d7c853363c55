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
import { markedPhase } from './marks';
import { MigrationNodes } from './MigrationNodes';
import { readsThrough, ROLES, type Store } from './phases';
import { phaseWithoutState } from './phaseWithoutState';
import { Steward, type StewardOptions } from './Steward';

const AFTER_FAILURE = { firstMs: 50, maxMs: 2_000 };
/** ZooKeeper knows more than the marks, so it gets this long to respond before they are read. */
const MARKS_INTERVAL_MS = 1_000;

export interface PhaseWatchOptions
  extends Pick<GroupMembershipOptions, 'openSession'>, Pick<StewardOptions, 'generation'> {
  /** The store that this member's settings select. */
  readonly home: Store;
  readonly kafka: KafkaGroup;
  readonly cluster: Cluster;
  /** Called when the phase or the error has changed. */
  readonly onChange: () => void;
}

/**
 * Knows the phase of the group: from ZooKeeper, in a session of its own, or without ZooKeeper from the marks in Kafka. It
 * also takes the steps of the steward, if no other member does.
 */
export class PhaseWatch {
  /** Null while it is unknown. */
  phase: MigrationPhase | null = null;
  /** Why the last look at ZooKeeper has failed. */
  error: ConnectorError | null = null;
  readonly #context: Context;
  readonly #options: PhaseWatchOptions;
  readonly #log: LogDeduplicator;
  readonly #wakeup = new Wakeup();
  #session: ZookeeperSession | null = null;
  /** Whether ZooKeeper has named the cluster in this session. */
  #isTied = false;
  #hasSeenState = false;
  #steward: Steward | null = null;
  #calledOff: string | null = null;
  #running: Promise<unknown> = Promise.resolve();

  constructor(context: Context, options: PhaseWatchOptions) {
    this.#context = context;
    this.#options = options;
    this.#log = new LogDeduplicator(context.logger);
  }

  /** Null without a connection to ZooKeeper. */
  get nodes(): MigrationNodes | null {
    return this.#session?.state === 'connected' ? this.#nodesOf(this.#session) : null;
  }

  /** Runs until the context's signal is aborted, or the migration is finished. */
  start(): void {
    this.#running = Promise.all([this.#followState(), this.#followMarks()]);
  }

  /** The phase may have changed. */
  lookAgain(): void {
    this.#wakeup.wake();
  }

  /** Rejects unless the group reads through the coordinator at a moment after this call. */
  async assertMoved({ orIsMoving = false } = {}): Promise<void> {
    if (this.phase === 'finished') return;
    const state = await this.nodes?.readLatest().catch(() => null);
    const phase = state?.phase ?? markedPhase(await this.#options.kafka.offsets());
    const role = phase === null ? undefined : ROLES[phase].coordinator;
    if (role === 'reads' || (orIsMoving && role === 'waits')) return;
    // The group may have gone back while this member was away.
    if (phase === null && this.nodes === null && readsThrough(this.phase) === 'coordinator')
      this.#enter(null);
    this.lookAgain();
    const text =
      'neither ZooKeeper nor the offsets in Kafka confirm that the group has moved to the coordinator';
    throw new ConnectorError('REBALANCE_FAILED', text);
  }

  /** Gives up the switch to the coordinator, if it is under way. Never rejects: the caller's problem will come again. */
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

  /** After the context's signal is aborted. */
  async close(): Promise<void> {
    await Promise.all([this.#session?.close(), this.#running]);
    await this.#session?.close(); // one may have been opened meanwhile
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

  /** Returns when to look again, in ms, unless a watch fires. */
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
      await this.#tie(nodes); // another member may have been quicker
    }
    this.error = null;
    // A reason from before this member's time is no news.
    if (this.phase === null) this.#calledOff = state.calledOff;
    this.#enter(state.phase, state.calledOff);
    if (state.phase === 'finished' || !(await nodes.claimSteward())) return config['metadata.max.age.ms'];
    if (this.#steward !== null) return this.#steward.step(state);
    // The last steward may have changed the state since it was read.
    this.#steward = new Steward({ config, logger, signal, nodes, kafka, cluster, generation });
    return 0;
  }

  /** Rejects if the brokers are not those of this group. */
  async #tie(nodes: MigrationNodes): Promise<void> {
    if (this.#isTied) return;
    const named = await clusterOf(nodes.session, nodes.paths);
    const { config, logger, signal } = this.#context;
    const { cluster } = this.#options;
    // Brokers without an id may run Kafka 0.9, which never responds to ApiVersions. Their registrations show that.
    if (named === null)
      await cluster.brokers.all(new ZookeeperRegistry(nodes.session, config['security.protocol'], logger));
    await cluster.tieTo(named, signal);
    this.#isTied = named !== null;
  }

  async #currentSession(): Promise<ZookeeperSession> {
    const last = this.#session;
    if (last?.error === null) return last;
    this.#steward = null;
    this.#isTied = false;
    const { logger, signal } = this.#context;
    const { wake } = this.#wakeup;
    const options = { logger, signal, onWatch: wake, onState: wake };
    return (this.#session = await this.#options.openSession(options, last));
  }

  /** A member that has lost ZooKeeper during the switch still follows the others, and one can start without it. */
  async #followMarks(): Promise<void> {
    const { logger, signal } = this.#context;
    const isNeeded = (): boolean => this.nodes === null && readsThrough(this.phase) !== 'coordinator';
    while (!this.#isOver()) {
      await delay(MARKS_INTERVAL_MS, signal);
      if (this.#isOver() || !isNeeded()) continue;
      try {
        const phase = markedPhase(await this.#options.kafka.offsets());
        if (phase !== null && isNeeded()) this.#enter(phase);
      } catch (error) {
        logger.debug('the offsets in Kafka could not be read', { error });
      }
    }
  }

  #failed(error: ConnectorError): void {
    this.error = error;
    // The marks that this member has followed may be those of another cluster.
    if (isMismatch(error)) this.#enter(null);
    // While the member reads through ZooKeeper, its own session reports an outage.
    const isReported = readsThrough(this.phase) === 'zookeeper' && kindOfFailure(error) === 'outage';
    // The first request in a cluster creates the offsets topic. If that takes too long, the start fails.
    const isRoutine = this.phase === null && isElection(error);
    const text =
      this.phase === 'coordinator'
        ? 'this member reads on through the coordinator, but cannot follow the migration. If that is finished, set group.membership=coordinator'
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
