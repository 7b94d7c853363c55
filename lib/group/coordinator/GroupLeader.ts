import type { Cluster } from '../../cluster/Cluster';
import { ConnectorError } from '../../common/errors';
import type { Context } from '../../config/Context';
import {
  decodeAssignment,
  decodeSubscription,
  encodeAssignment,
} from '../../kafka/protocol/consumerProtocol';
import type { JoinedMember } from '../../kafka/protocol/groupRequests';
import { assignToMembers, type Partitions, type SubscribedMember } from './assignors';
import type { LedGroup } from './joinGroup';
import type { NewPartitions } from './NewPartitions';

interface ReportingMember extends SubscribedMember {
  readonly report: Buffer;
}

/**
 * The work of the member that leads its group. It assigns the partitions, and watches the topics of all members: if they change, only
 * the leader can start a rebalance.
 */
export class GroupLeader {
  readonly #context: Pick<Context, 'logger' | 'signal'>;
  readonly #cluster: Pick<Cluster, 'partitionsOf'>;
  readonly #newPartitions: NewPartitions;
  /** What this member has assigned to the group; null while it does not lead. */
  #assigned: Partitions | null = null;

  constructor(
    context: Pick<Context, 'logger' | 'signal'>,
    cluster: Pick<Cluster, 'partitionsOf'>,
    newPartitions: NewPartitions,
  ) {
    this.#context = context;
    this.#cluster = cluster;
    this.#newPartitions = newPartitions;
  }

  /** A new generation begins, and may have another leader. */
  resign(): void {
    this.#assigned = null;
  }

  /** Divides the partitions among all members, from fresh metadata. */
  async assign({ members, protocolName, inherited }: LedGroup): Promise<ReadonlyMap<string, Buffer>> {
    const subscribed = members.map((member) => this.#subscriptionOf(member));
    const topics = new Set(subscribed.flatMap((member) => [...member.topics]));
    if (inherited !== undefined) {
      this.#assigned = partitionsIn(inherited, topics);
      this.#newPartitions.inherit(this.#assigned);
      return new Map();
    }
    const partitions = await this.#partitionsOf(topics);
    this.#assigned = partitions;
    const reports = new Map(subscribed.map(({ memberId, report }) => [memberId, report]));
    const corrections = await this.#newPartitions.corrections(reports, partitions);
    return new Map(
      Array.from(assignToMembers(protocolName, subscribed, partitions), ([memberId, mine]) => [
        memberId,
        encodeAssignment({ partitions: mine, userData: corrections.get(memberId) ?? Buffer.alloc(0) }),
      ]),
    );
  }

  /** Whether this member leads the group, and the partitions have changed since it assigned them. */
  async mustAssignAgain(): Promise<boolean> {
    const assigned = this.#assigned;
    if (assigned === null) return false;
    const partitions = await this.#partitionsOf(assigned.keys());
    return [...assigned].some(([topic, ids]) => ids.join() !== partitions.get(topic)?.join());
  }

  /** A subscription that cannot be read must not keep the others from their partitions. */
  #subscriptionOf({ memberId, instanceId, metadata }: JoinedMember): ReportingMember {
    try {
      const { topics, userData } = decodeSubscription(metadata);
      return { memberId, instanceId, topics: new Set(topics), report: userData };
    } catch (error) {
      this.#context.logger.warn(
        `the subscription of member ${memberId} cannot be read: it gets no partitions`,
        {
          error,
        },
      );
      return { memberId, instanceId, topics: new Set(), report: Buffer.alloc(0) };
    }
  }

  /** Of all these topics. A topic that cannot be described keeps the partitions that it had. */
  async #partitionsOf(topics: Iterable<string>): Promise<Partitions> {
    const partitions = new Map<string, readonly number[]>();
    for (const [topic, found] of await this.#cluster.partitionsOf(topics, this.#context.signal)) {
      if (!ConnectorError.is(found)) partitions.set(topic, found);
      else {
        this.#context.logger.warn(
          `${found.message}. Its partitions are not reassigned until that is corrected`,
        );
        partitions.set(topic, this.#assigned?.get(topic) ?? []);
      }
    }
    return partitions;
  }
}

/** The partitions of these topics that are assigned to any member. */
function partitionsIn(assignments: readonly Buffer[], topics: Iterable<string>): Partitions {
  const partitions = new Map(Array.from(topics, (topic): [string, number[]] => [topic, []]));
  for (const { topic, partition } of assignments.flatMap((bytes) => decodeAssignment(bytes).partitions)) {
    partitions.get(topic)?.push(partition);
  }
  for (const ids of partitions.values()) ids.sort((a, b) => a - b);
  return partitions;
}
