import PQueue from 'p-queue';

import type { Cluster } from '../../../cluster/Cluster';
import { GroupCoordinator, type CoordinatorResponse } from '../../../cluster/GroupCoordinator';
import { thisMoment, type Moment } from '../../../common/lease';
import { CONSUMER_GROUP_HEARTBEAT } from '../../../kafka/protocol/consumerGroupHeartbeat';
import { COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR } from '../../../kafka/protocol/errorCodes';
import type { KafkaRequest } from '../../../kafka/protocol/wire';

/** This member cannot join with `group.protocol=consumer`, for the reason in the message. It may with `classic`. */
export class ProtocolRefusal extends Error {}

export interface TimedResponse<R> extends CoordinatorResponse<R> {
  /** The coordinator counts its timeouts from when the request arrived, which is later. */
  readonly sentAt: Moment;
}

/** The connection of a member to its coordinator. It sends one request at a time, so that none overtakes another. */
export class CoordinatorChannel {
  readonly #coordinator: GroupCoordinator;
  readonly #queue = new PQueue({ concurrency: 1 });
  readonly #closing = new AbortController();

  constructor(cluster: Cluster, group: string) {
    this.#coordinator = new GroupCoordinator(cluster, group);
  }

  /**
   * Rejects like `GroupCoordinator.request`, or with a `ProtocolRefusal` if the coordinator is too old.
   *
   * @param request - called right before the request is sent
   */
  send<R extends { readonly errorCode: number }>(
    request: () => KafkaRequest<R>,
    limitMs: number,
  ): Promise<TimedResponse<R>> {
    return this.#queue.add(async () => {
      let sentAt = thisMoment();
      const { response, broker } = await this.#coordinator.request(
        (versions) => {
          if (versions.of(CONSUMER_GROUP_HEARTBEAT) === null)
            throw new ProtocolRefusal('the group coordinator does not support it, which requires Kafka 4.0');
          sentAt = thisMoment();
          return request();
        },
        { signal: this.#closing.signal, untilMs: performance.now() + limitMs },
      );
      if ([COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR].includes(response.errorCode)) this.#coordinator.drop();
      return { response, broker, sentAt };
    });
  }

  close(): void {
    this.#closing.abort();
    this.#coordinator.close();
  }
}
