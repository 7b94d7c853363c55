import type { Network } from '../common/socketFactory';
import type { ResolvedConfig } from '../config/configTable';
import { BrokerConnection } from '../kafka/connection/BrokerConnection';
import type { BrokerEndpoint } from '../kafka/connection/brokerVersions';
import { BrokerVersionsMemory } from '../kafka/connection/BrokerVersionsMemory';
import type { BrokerSecurity } from '../security/connectionSecurity';

/**
 * Opens an authenticated connection that is ready for requests.
 *
 * @param onResponse - called once the address has led to a broker, even if the login then fails
 */
export type Connect = (
  broker: BrokerEndpoint,
  signal: AbortSignal,
  onResponse?: () => void,
) => Promise<BrokerConnection>;

/**
 * The limit on the size of a response is never lower than this, because a single message may exceed `fetch.max.bytes`.
 */
const MIN_FRAME_LIMIT_BYTES = 128 * 1024 * 1024;
/** The minimum idle timeout. With a shorter one, a new connection could be closed before its first request. */
const MIN_IDLE_MS = 1_000;

/** Returns a function that opens broker connections with the connector's settings. */
export function connectWith(config: ResolvedConfig, security: BrokerSecurity, network: Network): Connect {
  const memory = new BrokerVersionsMemory();
  const idleMs = config['connections.max.idle.ms'];
  return (broker, signal, onResponse) =>
    BrokerConnection.connect(broker, {
      clientId: config['client.id'],
      timeoutMs: config['socket.timeout.ms'],
      maxIdleMs: idleMs > 0 ? Math.max(idleMs, MIN_IDLE_MS) : undefined,
      maxFrameBytes: Math.max(MIN_FRAME_LIMIT_BYTES, 2 * config['fetch.max.bytes']),
      memory,
      security,
      ...network,
      signal,
      onResponse,
    });
}
