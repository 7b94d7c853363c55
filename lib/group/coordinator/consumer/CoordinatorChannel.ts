import PQueue from 'p-queue';

import type { Cluster } from '../../../cluster/Cluster';
import { GroupCoordinator, type CoordinatorResponse } from '../../../cluster/GroupCoordinator';
import { thisMoment, type Moment } from '../../../common/lease';
import { untilAborted, withGracePeriod } from '../../../common/withinTime';
import type { BrokerEndpoint } from '../../../kafka/connection/brokerVersions';
import { CONSUMER_GROUP_HEARTBEAT } from '../../../kafka/protocol/consumerGroupHeartbeat';
import { COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR } from '../../../kafka/protocol/errorCodes';
import type { KafkaRequest } from '../../../kafka/protocol/wire';

/** How long a request may go on when nobody waits for it any more. A leave should come after it, but must not miss its own time. */
const GRACE_MS = 1_000;

/** This member cannot join with `group.protocol=consumer`, for the reason in the message. It may with `classic`. */
export class ProtocolRefusal extends Error {}

export interface TimedResponse<R> extends CoordinatorResponse<R> {
  /** The coordinator counts its timeouts from when the request arrived, which is later. */
  readonly sentAt: Moment;
}

export interface Limits {
  /** For the response. */
  readonly limitMs: number;
  /** Ends the wait. */
  readonly signal: AbortSignal;
}

/** The connection of a member to its coordinator. It sends one request at a time, so that none overtakes another. */
export class CoordinatorChannel {
  readonly #coordinator: GroupCoordinator;
  readonly #queue = new PQueue({ concurrency: 1 });

  constructor(cluster: Cluster, group: string) {
    this.#coordinator = new GroupCoordinator(cluster, group);
  }

  /**
   * Rejects like `GroupCoordinator.request`, or with a `ProtocolRefusal` if the coordinator is too old.
   *
   * @param request - called right before the request is sent
   */
  send<R extends { readonly errorCode: number }>(
    request: (coordinator: BrokerEndpoint) => KafkaRequest<R>,
    { limitMs, signal }: Limits,
  ): Promise<TimedResponse<R>> {
    const send = async (abandoned: AbortSignal): Promise<TimedResponse<R>> => {
      signal.throwIfAborted();
      let sentAt = thisMoment();
      const { response, broker } = await this.#coordinator.request(
        (versions, coordinator) => {
          signal.throwIfAborted();
          if (versions.of(CONSUMER_GROUP_HEARTBEAT) === null)
            throw new ProtocolRefusal('the group coordinator does not support it, which requires Kafka 4.0');
          sentAt = thisMoment();
          return request(coordinator);
        },
        { signal: abandoned, untilMs: performance.now() + limitMs },
      );
      if ([COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR].includes(response.errorCode)) this.#coordinator.drop();
      return { response, broker, sentAt };
    };
    return untilAborted(
      this.#queue.add(() => withGracePeriod(signal, GRACE_MS, send)),
      signal,
    );
  }

  /** Cancels the running request. */
  close(): void {
    this.#coordinator.close();
  }
}
