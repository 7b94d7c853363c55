import type { CoordinatorResponse, GroupCoordinator } from '../../../cluster/GroupCoordinator';
import type { Deadline } from '../../../common/Deadline';
import { untilAborted, withGracePeriod } from '../../../common/signals';
import type { BrokerEndpoint, BrokerVersions } from '../../../kafka/connection/brokerVersions';
import { CONSUMER_GROUP_HEARTBEAT } from '../../../kafka/protocol/consumerGroupHeartbeat';
import type { KafkaRequest } from '../../../kafka/protocol/wire';

/** How long a request may go on when nobody waits for it any more. A leave should come after it, but must not miss its own time. */
const GRACE_MS = 1_000;

/** This member cannot join with `group.protocol=consumer`, for the reason in the message. It may with `classic`. */
export class ProtocolRefusal extends Error {}

/**
 * Sends a request of a KIP-848 member after its earlier ones. Rejects like `CoordinatorTurn.send`, or with a
 * `ProtocolRefusal` if the coordinator is too old.
 *
 * @param deadline - starts again when it is the request's turn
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
  const sending = coordinator.inTurn(async (turn) => {
    signal.throwIfAborted();
    return withGracePeriod(signal, GRACE_MS, (abandoned) =>
      turn.send(checked, deadline.restarted(abandoned)),
    );
  });
  return untilAborted(sending, signal);
}
