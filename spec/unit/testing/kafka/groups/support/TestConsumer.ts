import type { PartitionsOfTopic } from '../../../../../../lib/kafka/protocol/consumerGroupHeartbeat';
import type { RequestOf } from '../../../../../../lib/testing/kafka/protocol/Api';
import {
  type consumerGroupHeartbeat,
  consumerGroupHeartbeatHandler,
} from '../../../../../../lib/testing/kafka/requests/consumerGroupHeartbeat';
import type { GroupCluster } from './GroupCluster';

type Changes = Partial<RequestOf<typeof consumerGroupHeartbeat>> & { readonly broker?: number };

interface Answer {
  readonly errorCode: number;
  readonly epoch: number;
  /** Such as "t-0". */
  readonly assignment: readonly string[] | null;
}

/** Leaves out all that a member need not repeat. */
export const SHORT: Changes = { rebalanceTimeoutMs: -1, subscribedTopicNames: null, topicPartitions: null };

/** A member of the group "g" with the protocol of KIP-848. It sends nothing by itself, and owns what it was last assigned. */
export class TestConsumer {
  epoch = 0;
  owned: readonly PartitionsOfTopic[] = [];
  readonly #cluster: GroupCluster;
  readonly #fields: Changes;

  constructor(cluster: GroupCluster, memberId: string, fields: Changes = {}) {
    this.#cluster = cluster;
    this.#fields = { memberId, ...fields };
  }

  /** Sends a full request, and follows the response. */
  async heartbeat(changes: Changes = {}): Promise<Answer> {
    const { errorCode = 0, memberEpoch = 0, assignment } = await this.send(changes);
    const assigned = assignment?.topicPartitions?.map(({ topicId = '', partitions = [] }) => ({
      topicId,
      partitions,
    }));
    if (errorCode === 0) this.epoch = memberEpoch;
    this.owned = assigned ?? this.owned;
    const nameOf = (id: string): string =>
      [...this.#cluster.topics.values()].find(({ topicId }) => topicId === id)?.name ?? 'deleted';
    const names = assigned?.flatMap(({ topicId, partitions }) =>
      partitions.map((n) => `${nameOf(topicId)}-${n}`),
    );
    return { errorCode, epoch: memberEpoch, assignment: names?.sort() ?? null };
  }

  /** The same, but as if the response were lost. */
  send(changes: Changes = {}) {
    const { broker = 1, ...fields } = { ...this.#fields, ...changes };
    const request = {
      ...{ groupId: 'g', memberId: '', memberEpoch: this.epoch, instanceId: null, rackId: null },
      ...{ rebalanceTimeoutMs: 60_000, subscribedTopicNames: ['t'], subscribedTopicRegex: null },
      ...{ serverAssignor: null, topicPartitions: this.owned, ...fields },
    };
    return this.#cluster.request(consumerGroupHeartbeatHandler, request, { version: 1, broker });
  }
}

/** An accepted heartbeat. */
export function answer(epoch: number, assignment: readonly string[] | null): Answer {
  return { errorCode: 0, epoch, assignment };
}
