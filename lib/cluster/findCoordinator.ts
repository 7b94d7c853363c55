import { ConnectorError } from '../common/errors';
import { brokerAddress, type BrokerEndpoint } from '../kafka/connection/brokerVersions';
import { NONE } from '../kafka/protocol/errorCodes';
import { findCoordinatorRequest } from '../kafka/protocol/findCoordinator';
import type { Cluster } from './Cluster';
import { coordinatorFailure, isFinal } from './coordinatorErrors';
import type { AnyBrokerOptions } from './KnownBrokers';

/** Asks brokers until one of them names the coordinator of the group. The first request creates the offsets topic. */
export async function findCoordinator(
  { pool, brokers }: Pick<Cluster, 'pool' | 'brokers'>,
  group: string,
  options: AnyBrokerOptions,
): Promise<BrokerEndpoint> {
  let temporary: ConnectorError | undefined;
  const asking = brokers.askAny(async (broker, signal) => {
    const { legacy } = await pool.versionsOf(broker, signal);
    const { errorCode, coordinator } = await pool
      .request(broker, findCoordinatorRequest(group), { signal })
      .catch((error: unknown) => {
        const isLost = ConnectorError.is(error) && error.code === 'BROKER_UNREACHABLE' && !signal.aborted;
        throw legacy === '0.8' && isLost ? tooOld(error) : error;
      });
    if (errorCode === NONE) return brokers.at(coordinator);
    const failure = coordinatorFailure(errorCode, 'FindCoordinator', group, brokerAddress(broker));
    // If one broker rejects the group for good, all of them do.
    if (isFinal(errorCode)) return failure;
    temporary = failure;
    throw failure;
  }, options);
  const found = await asking.catch((error: unknown) => {
    // A broker that does not know yet counts for more than a server that never will, such as a controller.
    const isPermanent = ConnectorError.is(error) && error.code === 'BROKER_ERROR';
    throw isPermanent ? (temporary ?? error) : error;
  });
  if (ConnectorError.is(found)) throw found;
  return found;
}

/** 0.8.1 and 0.8.2 have the same registration. Neither supports TLS, which would otherwise be the likely cause. */
function tooOld(cause: ConnectorError): ConnectorError {
  const { broker } = cause.context;
  const text =
    `broker ${broker} closed the connection when it was asked for the group coordinator. If this always happens, it runs ` +
    'Kafka 0.8.1, which has no group coordinators: offsets.storage=kafka needs 0.8.2 or later';
  return new ConnectorError('BROKER_UNREACHABLE', text, { ...cause.context, cause });
}
