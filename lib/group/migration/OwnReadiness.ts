import type { Cluster } from '../../cluster/Cluster';
import { backoff } from '../../common/backoff';
import { delay } from '../../common/delay';
import type { MigrationPhase } from '../../common/events';
import { LogDeduplicator } from '../../common/LogDeduplicator';
import type { Logger } from '../../common/logger';
import type { Context } from '../../config/Context';
import { asRebalanceError, kindOfFailure } from '../attemptFailures';
import type { KafkaGroup } from './KafkaGroup';
import type { MigrationNodes, Readiness } from './MigrationNodes';
import { obstaclesAtCoordinator } from './obstacles';
import { readsThrough, type Store } from './phases';

/** How often the readiness check is repeated, because permissions can be granted or revoked at any time. */
const INTERVAL_MS = 10_000;
const UNTIL_READY = { firstMs: 100, maxMs: 2_000 };

/**
 * Checks whether this member could use the coordinator, and publishes the result in ZooKeeper for the rest of the
 * group.
 */
export class OwnReadiness {
  readonly #context: Context;
  readonly #cluster: Cluster;
  readonly #kafka: KafkaGroup;
  #hasBootstrapped = false;
  #readiness: Readiness;
  /**
   * Access to the migration's znodes through the session in which this member is registered. Null before it first
   * registers.
   */
  #nodes: MigrationNodes | null = null;
  #announced: Readiness | null = null;

  constructor(context: Context, cluster: Cluster, kafka: KafkaGroup, store: Store) {
    this.#context = context;
    this.#cluster = cluster;
    this.#kafka = kafka;
    this.#readiness = { store, problem: 'it has not reached the coordinator yet', isPermanent: false };
  }

  /**
   * Publishes in ZooKeeper whether this member is ready to switch to the coordinator. Must be called each time before
   * the member registers in ZooKeeper, and `nodes` must use the same session as the registration.
   */
  async announceIn(nodes: MigrationNodes): Promise<void> {
    const readiness = this.#readiness;
    await nodes.announce(readiness);
    this.#nodes = nodes;
    this.#announced = readiness;
    await this.#update();
  }

  /**
   * Periodically checks whether this member could use the coordinator. The check is skipped while the group consumes
   * through the coordinator. Runs until the context's signal is aborted, and never rejects.
   */
  async run(phase: () => MigrationPhase | null): Promise<void> {
    const { signal } = this.#context;
    const log = new LogDeduplicator(this.#context.logger);
    const isNeeded = (): boolean => readsThrough(phase()) !== 'coordinator';
    for (let failures = 0; !signal.aborted;) {
      log.beginRound();
      if (isNeeded()) await this.#check(log.logger);
      const isReady = this.#readiness.problem === null || !isNeeded();
      if (isReady) {
        if (phase() === 'zookeeper') await this.#warnOfStrangers(log.logger);
        log.endRound();
        failures = 0;
      }
      await delay(isReady ? INTERVAL_MS : backoff(failures++, UNTIL_READY), signal);
    }
  }

  async #check(logger: Logger): Promise<void> {
    const error = await this.#assertServed().then(() => null, asRebalanceError);
    if (this.#context.signal.aborted) return;
    const isPermanent = error !== null && kindOfFailure(error) === 'permanent';
    if (isPermanent) logger.warn('this member is not ready to switch to the coordinator', { error });
    this.#readiness = { ...this.#readiness, problem: error?.message ?? null, isPermanent };
    // Ignore a failure, because the next check or the next session publishes the readiness again.
    await this.#update().catch(() => undefined);
  }

  /**
   * Rejects unless this member can use the coordinator. The check includes connecting to one of `bootstrap.servers`. A
   * mistake in that setting would otherwise stay hidden until the member restarts after the migration, because until
   * then the member finds the brokers through ZooKeeper.
   */
  async #assertServed(): Promise<void> {
    if (!this.#hasBootstrapped) await this.#cluster.choice.assertBootstrap(this.#context.signal);
    this.#hasBootstrapped = true;
    await this.#kafka.assertServed();
  }

  async #warnOfStrangers(logger: Logger): Promise<void> {
    const strangers = await this.#kafka.describe().then(obstaclesAtCoordinator, () => []);
    for (const text of strangers)
      logger.warn(`${text}. This group is in ZooKeeper, so they read its messages a second time`);
  }

  async #update(): Promise<void> {
    const readiness = this.#readiness;
    if (this.#nodes === null || readiness.problem === this.#announced?.problem) return;
    await this.#nodes.announce(readiness);
    this.#announced = readiness;
  }
}
