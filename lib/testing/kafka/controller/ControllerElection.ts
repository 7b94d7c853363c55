import type { LocalSession } from '../../zookeeper/LocalSession';
import { writeControllerNode } from './brokerNodes';
import { type ControlledCluster, Controller } from './Controller';

/** A broker that can become the controller. */
interface Candidate {
  readonly id: number;
  /** Null while it is stopped. */
  readonly session: LocalSession | null;
}

/** Makes sure that one of the running brokers is the controller. If there is none, the lowest id wins. */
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

  /** -1 while there is none. */
  get controllerId(): number {
    return this.#controller?.isActive === true ? this.#controller.brokerId : -1;
  }

  /** @throws Error while no broker runs */
  get controller(): Controller {
    this.settle();
    if (this.#controller === null) throw new Error('No broker is running');
    return this.#controller;
  }

  /** Elects a controller if there is none, and lets it process all pending changes. */
  settle(): void {
    const session = this.#running()[0]?.session;
    if (session === undefined) {
      this.retire();
      return;
    }
    if (this.#controller?.isActive !== true || session.get('/controller') === null) this.#elect();
    this.#controller?.catchUp();
  }

  /** The same in a microtask: the change that ZooKeeper is reporting may be one of several. */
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
    // Another client may have created the node.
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
