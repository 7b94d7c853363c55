import type { Cluster } from '../../../cluster/Cluster';
import { ConnectorError } from '../../../common/errors';
import type { Context } from '../../../config/Context';
import { decodeAssignment, encodeAssignment, NO_CLAIMS } from '../../../kafka/protocol/consumerProtocol';
import type { JoinedMember } from '../../../kafka/protocol/groupRequests';
import { assignToMembers, COOPERATIVE_STICKY, type Partitions, type SubscribedMember } from './assignors';
import type { LedGroup } from './joinGroup';
import type { PartitionReports } from './PartitionReports';
import { readOffer } from './protocols';
import { withhold } from './sticky/withhold';

interface ReportingMember extends SubscribedMember {
  readonly report: Buffer;
}

/**
 * Does the work of the group leader, which is to assign the partitions. It also monitors the topics of all members,
 * because only the leader can start a rebalance when a topic's partitions change.
 */
export class GroupLeader {
  /**
   * True if this member is the leader, and has left partitions unassigned because their owners must release them first.
   */
  hasWithheld = false;
  readonly #context: Pick<Context, 'logger' | 'signal'>;
  readonly #cluster: Pick<Cluster, 'partitionsOf'>;
  readonly #reports: PartitionReports;
  /** The partitions that this member distributed as the leader. Null while it is not the leader. */
  #assigned: Partitions | null = null;

  constructor(
    context: Pick<Context, 'logger' | 'signal'>,
    cluster: Pick<Cluster, 'partitionsOf'>,
    reports: PartitionReports,
  ) {
    this.#context = context;
    this.#cluster = cluster;
    this.#reports = reports;
  }

  /** Clears the leader state. Called before each new generation, which may have a different leader. */
  resign(): void {
    this.#assigned = null;
    this.hasWithheld = false;
  }

  /** Divides the partitions among all members, from fresh metadata. */
  async assign({ members, protocolName, inherited, signal }: LedGroup): Promise<ReadonlyMap<string, Buffer>> {
    const subscribed = members.map((member) => this.#subscriptionOf(member, protocolName));
    const topics = new Set(subscribed.flatMap((member) => [...member.topics]));
    if (inherited !== undefined) {
      this.#assigned = partitionsIn(inherited, topics);
      this.#reports.inherit(this.#assigned);
      return new Map();
    }
    const partitions = await this.#partitionsOf(topics, signal);
    this.#assigned = partitions;
    const reports = new Map(subscribed.map(({ memberId, report }) => [memberId, report]));
    const corrections = await this.#reports.corrections(reports, partitions);
    const plan = await assignToMembers(protocolName, subscribed, partitions);
    const assignments = protocolName === COOPERATIVE_STICKY ? withhold(plan, subscribed) : plan;
    this.hasWithheld = [...plan].some(([id, planned]) => assignments.get(id)?.length !== planned.length);
    return new Map(
      Array.from(assignments, ([memberId, mine]) => [
        memberId,
        encodeAssignment({ partitions: mine, userData: corrections.get(memberId) ?? Buffer.alloc(0) }),
      ]),
    );
  }

  /**
   * Returns true if this member is the leader, and the topics' partitions have changed since it assigned them. A static
   * member's restart causes no rebalance, so partitions that were added meanwhile may go unnoticed until this check
   * runs, up to `metadata.max.age.ms` after the member is back.
   */
  async mustAssignAgain(): Promise<boolean> {
    const assigned = this.#assigned;
    if (assigned === null) return false;
    const partitions = await this.#partitionsOf(assigned.keys(), this.#context.signal);
    return [...assigned].some(([topic, ids]) => ids.join() !== partitions.get(topic)?.join());
  }

  /**
   * Decodes a member's subscription. An invalid one is treated as empty, so that the other members still get
   * partitions.
   */
  #subscriptionOf({ memberId, instanceId, metadata }: JoinedMember, protocolName: string): ReportingMember {
    try {
      const offer = readOffer(protocolName, metadata);
      return { ...offer, memberId, instanceId, topics: new Set(offer.topics) };
    } catch (error) {
      this.#context.logger.warn(
        `the subscription of member ${memberId} cannot be read: it gets no partitions`,
        {
          error,
        },
      );
      return { memberId, instanceId, topics: new Set(), report: Buffer.alloc(0), ...NO_CLAIMS };
    }
  }

  /**
   * Returns the partitions of these topics. If a topic's metadata is unavailable, the result depends on the caller:
   *
   * - `mustAssignAgain` gets the partitions that were last assigned, so the failure does not start a rebalance.
   * - `assign` gets no partitions for the topic, because `resign` has cleared the last assignment by then.
   */
  async #partitionsOf(topics: Iterable<string>, signal: AbortSignal): Promise<Partitions> {
    const partitions = new Map<string, readonly number[]>();
    for (const [topic, found] of await this.#cluster.partitionsOf(topics, signal)) {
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

/** Returns the partitions of these topics that appear in any of the encoded assignments. */
function partitionsIn(assignments: readonly Buffer[], topics: Iterable<string>): Partitions {
  const partitions = new Map(Array.from(topics, (topic): [string, number[]] => [topic, []]));
  for (const { topic, partition } of assignments.flatMap((bytes) => decodeAssignment(bytes).partitions)) {
    partitions.get(topic)?.push(partition);
  }
  for (const ids of partitions.values()) ids.sort((a, b) => a - b);
  return partitions;
}
