import type { LocalSession } from '../../zookeeper/LocalSession';
import { writeControllerNode } from './brokerNodes';
import { type ControlledCluster, Controller } from './Controller';

/** A broker that can become the controller. */
interface Candidate {
  readonly id: number;
  /** The broker's ZooKeeper session, or null while the broker is stopped or isolated. */
  readonly session: LocalSession | null;
}

/** Ensures that a running broker is the controller. An election picks the running broker with the lowest id. */
export class ControllerElection {
  readonly #candidates: readonly Candidate[];
  readonly #cluster: ControlledCluster;
  #controller: Controller | null = null;
  #isSettlingSoon = false;

  /** @param candidates - all brokers, ordered by id */
  constructor(candidates: readonly Candidate[], cluster: ControlledCluster) {
    this.#candidates = candidates;
    this.#cluster = cluster;
  }

  /** The broker id of the controller, or -1 while there is no controller. */
  get controllerId(): number {
    return this.#controller?.isActive === true ? this.#controller.brokerId : -1;
  }

  /**
   * The current controller, which is elected first if necessary.
   * @throws Error if no broker is running
   */
  get controller(): Controller {
    this.settle();
    if (this.#controller === null) throw new Error('No broker is running');
    return this.#controller;
  }

  /** Elects a controller if the cluster has none, and makes the controller process all pending znode changes. */
  settle(): void {
    const session = this.#running()[0]?.session;
    if (session === undefined) {
      this.retire();
      return;
    }
    if (this.#controller?.isActive !== true || session.get('/controller') === null) this.#elect();
    this.#controller?.catchUp();
  }

  /**
   * Calls `settle` in a microtask, to elect a controller if necessary and to process the pending znode changes. The
   * call is deferred because ZooKeeper may be in the middle of reporting a series of changes.
   */
  settleSoon(): void {
    if (this.#isSettlingSoon) return;
    this.#isSettlingSoon = true;
    void Promise.resolve().then(() => {
      this.#isSettlingSoon = false;
      try {
        this.settle();
      } catch (error) {
        this.#cluster.onInternalError(error);
      }
    });
  }

  retire(): void {
    this.#controller?.stop();
    this.#controller = null;
  }

  #elect(): void {
    this.retire();
    const [first] = this.#running();
    // There is no election if no broker is running, or if another ZooKeeper client has created /controller.
    if (first === undefined || first.session.get('/controller') !== null) return;
    const { id, session } = first;
    const data = writeControllerNode(id, this.#cluster.generation, Date.now());
    session.create('/controller', data, { ephemeral: true });
    this.#controller = new Controller(id, session, this.#cluster, () => this.settleSoon());
  }

  #running(): readonly { readonly id: number; readonly session: LocalSession }[] {
    return this.#candidates.flatMap(({ id, session }) => (session?.isOpen === true ? [{ id, session }] : []));
  }
}
