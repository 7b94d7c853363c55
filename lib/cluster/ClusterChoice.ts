import { Deadline } from '../common/Deadline';
import type { MonotonicMs } from '../common/delay';
import { assertBootstrap, isMismatch } from './assertBootstrap';
import type { BrokerPool } from './BrokerPool';
import type { ClusterIdentity, NamedCluster } from './ClusterIdentity';
import type { KnownBrokers } from './KnownBrokers';
import type { ZookeeperRegistry } from './ZookeeperRegistry';

/**
 * The timeout for checking that the brokers registered in ZooKeeper belong to our cluster. It includes the DNS look-up.
 */
const PROOF_LIMIT_MS = 10_000;

interface Parts {
  readonly pool: BrokerPool;
  readonly brokers: KnownBrokers;
  readonly identity: ClusterIdentity;
  /** Called when the client has switched to a different cluster, and must forget the old one. */
  readonly onReplaced: (ids: { readonly from: string; readonly to: string }) => void;
}

/**
 * Decides which Kafka cluster the client belongs to if ZooKeeper and the brokers name different ones, and when a
 * different cluster has replaced it. {@link ClusterIdentity} holds the result, and checks each broker against it.
 */
export class ClusterChoice {
  readonly #parts: Parts;
  #tiedTo: NamedCluster | null = null;
  /** The cluster id that ZooKeeper had at the start of the latest session. */
  #idInZookeeper: string | null = null;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /**
   * Pins the client to one cluster, so that it rejects brokers of other clusters even while ZooKeeper is unavailable.
   *
   * @param named - the cluster id that was read from ZooKeeper. With null, nothing is pinned, and the method only
   *   learns the cluster id from the brokers.
   * @throws ConnectorError CONFIG_INVALID if `bootstrap.servers` belong to a different cluster. Bootstrap servers that
   *   do not respond cause no error.
   */
  async tieTo(named: NamedCluster | null, signal: AbortSignal): Promise<void> {
    const { identity } = this.#parts;
    if (named === null ? identity.id !== null : named.id === this.#tiedTo?.id) return;
    if (named !== null && identity.id === null) identity.adopt(named.id);
    await assertBootstrap(this.#parts, named, signal).catch((error: unknown) => {
      if (signal.aborted || isMismatch(error)) throw error;
    });
    if (named !== null) this.#replaceBy(named.id);
    this.#tiedTo = named;
  }

  /** Rejects unless one of `bootstrap.servers` responds and belongs to the cluster that `tieTo` has pinned. */
  assertBootstrap(signal: AbortSignal): Promise<void> {
    return assertBootstrap(this.#parts, this.#tiedTo, signal);
  }

  /**
   * Checks whether a new ZooKeeper session shows a different cluster than the previous session did.
   *
   * @param registry - null if the brokers no longer register in ZooKeeper
   */
  async followSession(
    id: string | null,
    registry: ZookeeperRegistry | null,
    signal: AbortSignal,
  ): Promise<void> {
    const { identity } = this.#parts;
    if (id !== null && id !== this.#idInZookeeper && id !== identity.id) {
      if (identity.id === null) identity.adopt(id);
      // A new cluster id in ZooKeeper does not prove that the cluster was replaced: if ZooKeeper loses its data, the
      // same brokers get a new id. So check whether the registered brokers are still ours.
      else if (registry !== null && !(await this.#hasOurBrokers(registry, signal))) this.#replaceBy(id);
    }
    this.#idInZookeeper = id;
  }

  /**
   * Checks whether a different cluster has replaced ours, after a metadata request has failed.
   *
   * @param askedMs - when that request began
   */
  async followFailure(askedMs: MonotonicMs, registry: ZookeeperRegistry | null): Promise<void> {
    const { identity, brokers } = this.#parts;
    if (!identity.hasOnlyForeign(askedMs)) return;
    // If ZooKeeper names a cluster, choose that one, because the offsets in ZooKeeper are valid only for it.
    const named = (await registry?.clusterId()) ?? this.#tiedTo?.id;
    const successor = named ?? identity.successorAt(brokers.advertised, askedMs);
    if (successor !== null) this.#replaceBy(successor);
  }

  /** Returns true if at least one broker in this registry belongs to our cluster. */
  async #hasOurBrokers(registry: ZookeeperRegistry, signal: AbortSignal): Promise<boolean> {
    const { pool } = this.#parts;
    const registered = await registry.brokers({ mayBeNone: true });
    return new Deadline(PROOF_LIMIT_MS, signal)
      .run((ending) =>
        Promise.any(registered.map(async (broker) => (await pool.take(broker, ending)).close())),
      )
      .then(
        () => true,
        () => false,
      )
      .finally(() => signal.throwIfAborted());
  }

  #replaceBy(to: string): void {
    const { identity, onReplaced } = this.#parts;
    const from = identity.id;
    if (from === null || from === to) return;
    identity.adopt(to);
    this.#tiedTo = null;
    onReplaced({ from, to });
  }
}
