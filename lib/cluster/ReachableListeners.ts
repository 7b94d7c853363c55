import type { BrokerConnection } from '../kafka/connection/BrokerConnection';
import { brokerAddress, type BrokerEndpoint } from '../kafka/connection/brokerVersions';
import { firstToConnect } from '../kafka/connection/firstToConnect';
import type { Connect } from './connectWith';
import { isSameAddress } from './sameBroker';

/** How long to wait for a connection to one listener before trying the broker's next listener in parallel. */
const HEAD_START_MS = 1_000;

/** Connects to a broker through whichever listener is reachable, and tries that one first next time. */
export class ReachableListeners {
  readonly #connect: Connect;
  /** The listener addresses that have accepted a connection before. */
  readonly #reached = new Set<string>();

  constructor(connect: Connect) {
    this.#connect = connect;
  }

  readonly connect: Connect = async ({ others = [], ...broker }, signal, onResponse) => {
    const listeners = [broker, ...others.filter((other) => !isSameAddress(other, broker))];
    if (listeners.length === 1) return this.#connect(broker, signal, onResponse);
    const hasWorked = (listener: BrokerEndpoint): boolean => this.#reached.has(brokerAddress(listener));
    const connection = await firstToConnect<BrokerEndpoint, BrokerConnection>({
      among: [...listeners.filter(hasWorked), ...listeners.filter((listener) => !hasWorked(listener))],
      attempt: (listener, ending) => this.#connect({ ...broker, ...listener }, ending, onResponse),
      headStartMs: HEAD_START_MS,
      signal,
      discard: (surplus) => surplus.close(),
    });
    this.#reached.add(brokerAddress(connection.broker));
    return connection;
  };
}
