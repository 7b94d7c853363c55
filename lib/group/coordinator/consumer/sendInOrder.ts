import type { CoordinatorResponse, GroupCoordinator } from '../../../cluster/GroupCoordinator';
import type { Deadline } from '../../../common/Deadline';
import { untilAborted, withGracePeriod } from '../../../common/signals';
import type { BrokerEndpoint, BrokerVersions } from '../../../kafka/connection/brokerVersions';
import { CONSUMER_GROUP_HEARTBEAT } from '../../../kafka/protocol/consumerGroupHeartbeat';
import type { KafkaRequest } from '../../../kafka/protocol/wire';

/**
 * How long a request may stay in flight after its caller has aborted it. The member often leaves the group next, and
 * the request should reach the coordinator before the leave request does. The time is short, because the leave request
 * waits behind it and could time out.
 */
const GRACE_MS = 1_000;

/**
 * Thrown if this member cannot join with `group.protocol=consumer`. The message says why. The classic protocol may
 * still work.
 */
export class ProtocolRefusal extends Error {}

/**
 * Sends a KIP-848 member's request once its earlier requests have finished. Rejects with the errors of
 * `ExclusiveConnection.send`, or with a `ProtocolRefusal` if the coordinator is too old.
 *
 * @param deadline - restarts when the request reaches the front of the queue
 */
export function sendInOrder<R extends { readonly errorCode: number }>(
  coordinator: GroupCoordinator,
  request: (coordinator: BrokerEndpoint) => KafkaRequest<R>,
  deadline: Deadline,
): Promise<CoordinatorResponse<R>> {
  const { signal } = deadline;
  const checked = (versions: BrokerVersions, broker: BrokerEndpoint): KafkaRequest<R> => {
    signal.throwIfAborted();
    if (versions.of(CONSUMER_GROUP_HEARTBEAT) !== null) return request(broker);
    throw new ProtocolRefusal('the group coordinator does not support it, which requires Kafka 4.0');
  };
  const sending = coordinator.exclusively(async (connection) => {
    signal.throwIfAborted();
    return withGracePeriod(signal, GRACE_MS, (abandoned) =>
      connection.send(checked, deadline.restarted(abandoned)),
    );
  });
  return untilAborted(sending, signal);
}
