import { ConnectorError } from '../common/errors';
import type { BrokerConnection } from '../kafka/connection/BrokerConnection';
import type { BrokerEndpoint, BrokerVersions } from '../kafka/connection/brokerVersions';
import { firstToConnect } from '../kafka/connection/firstToConnect';
import { metadataRequest, type ClusterMetadata } from '../kafka/protocol/metadata';

/** Opens an authenticated connection that is ready for requests. */
export type Connect = (broker: BrokerEndpoint, signal: AbortSignal) => Promise<BrokerConnection>;

/** If a broker has not responded after this time, the next one is asked in parallel. */
const HEAD_START_MS = 1_000;

/**
 * The metadata from the first broker that responds. Brokers are asked in the order of {@link inOrderToTry}.
 *
 * @param topicsFor - the topics to request, given the versions of the broker
 */
export async function metadataFromAnyOf(
  brokers: readonly BrokerEndpoint[],
  topicsFor: (versions: BrokerVersions) => readonly string[] | 'all',
  connect: Connect,
  signal: AbortSignal,
): Promise<ClusterMetadata> {
  if (brokers.length === 0) {
    throw new ConnectorError('BROKER_UNREACHABLE', 'no broker is available to request metadata from');
  }
  return firstToConnect({
    among: inOrderToTry(brokers),
    headStartMs: HEAD_START_MS,
    signal,
    discard: () => undefined,
    attempt: async (broker: BrokerEndpoint, ending) => {
      const connection = await connect(broker, ending);
      try {
        return await connection.request(metadataRequest(topicsFor(connection.versions)), { signal: ending });
      } finally {
        connection.close();
      }
    },
  });
}

/**
 * In random order, but those of `bootstrap.servers`, which have no id, come first: they are reachable from here, and so are the
 * addresses that they advertise.
 */
export function inOrderToTry(brokers: readonly BrokerEndpoint[]): BrokerEndpoint[] {
  return brokers
    .map((broker) => ({ broker, rank: Math.random() + (broker.id === undefined ? 0 : 1) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ broker }) => broker);
}
