import type { MetadataCache } from '../../../cluster/MetadataCache';
import { Deadline } from '../../../common/Deadline';
import type { TopicPartition } from '../../../common/types';
import type { Context } from '../../../config/Context';
import { decodeAssignment, decodeSubscription } from '../../../kafka/protocol/consumerProtocol';
import type { DescribedGroup } from '../../../kafka/protocol/describeGroups';
import type { ClassicSession } from './ClassicSession';
import { isOfInstance } from './joinGroup';

/**
 * Forces a rebalance if a restarted static member has inherited an outdated assignment. When a static member restarts,
 * the coordinator gives it the assignment of the previous process with the same instance id. The coordinator does so
 * even if the new process subscribes to different topics.
 */
export class InheritedAssignment {
  /**
   * The subscription version to send. It is toggled to force a rebalance, because a follower's JoinGroup starts one
   * only if its subscription bytes have changed. The version has no other effect.
   */
  subscriptionVersion: 0 | 1 = 0;
  readonly #context: Context;
  readonly #session: ClassicSession;
  readonly #metadata: MetadataCache;
  /**
   * True if the assignment that this member will inherit is outdated. Either the previous process with this
   * `group.instance.id` subscribed to different topics, or one of our topics is assigned to no member.
   *
   * The flag stays true when a join fails and is retried. The failed join may have overwritten the old subscription at
   * the coordinator, so a second comparison would find no difference.
   */
  #hasOtherTopics = false;
  /** The member id under which the last assignment was received. */
  #memberId = '';

  constructor(context: Context, session: ClassicSession, metadata: MetadataCache) {
    this.#context = context;
    this.#session = session;
    this.#metadata = metadata;
  }

  /**
   * Checks whether the previous process with this `group.instance.id` subscribed to different topics. Reads the old
   * subscription from the coordinator, so it must be called before the join overwrites that subscription.
   *
   * Looking at the inherited assignment would not be enough. A topic can be missing from it simply because all the
   * topic's partitions went to other members.
   */
  async compareWithPredecessor(topics: readonly string[]): Promise<void> {
    const { config, signal } = this.#context;
    const { instanceId, memberId } = this.#session.identity;
    if (instanceId === null || memberId !== '' || this.#hasOtherTopics) return;
    const described = await this.#session.describe(new Deadline(config['socket.timeout.ms'], signal));
    if (described === null) return;
    const { response } = described;
    const predecessor = response.members.find((member) => isOfInstance(member.memberId, instanceId));
    if (response.state !== 'Stable' || predecessor === undefined) return;
    try {
      const before = decodeSubscription(predecessor.metadata).topics;
      this.#hasOtherTopics = before.toSorted().join() !== topics.join() || !this.#areRead(topics, response);
    } catch {
      // The old subscription or an assignment cannot be decoded, so force a rebalance to replace it.
      this.#hasOtherTopics = true;
    }
  }

  /**
   * Returns true if this static member must join again, because it has inherited an assignment that was made for
   * different topics.
   *
   * The result is true at most once per member id. Otherwise the member would rejoin forever if the group leader runs
   * kafkajs. That client assigns all topics to all members, so every assignment looks outdated.
   */
  refuse(
    assigned: { readonly memberId: string; readonly partitions: readonly TopicPartition[] },
    topics: ReadonlySet<string>,
  ): boolean {
    const mayBeInherited = this.#session.identity.instanceId !== null && assigned.memberId !== this.#memberId;
    const isOutdated = this.#hasOtherTopics || assigned.partitions.some(({ topic }) => !topics.has(topic));
    this.#memberId = assigned.memberId;
    this.#hasOtherTopics = false;
    if (!mayBeInherited || !isOutdated) return false;
    this.#context.logger.info(
      'the assignment of this static member was made for other topics: it starts a rebalance',
    );
    this.subscriptionVersion = this.subscriptionVersion === 0 ? 1 : 0;
    return true;
  }

  /**
   * Returns true if each of these topics is assigned to some member, or does not exist. A subscribed topic can be
   * unassigned if a static member was restarted with that topic added, because such a restart need not cause a
   * rebalance.
   */
  #areRead(topics: readonly string[], { members }: DescribedGroup): boolean {
    const assigned = members.flatMap(({ assignment }) => decodeAssignment(assignment).partitions);
    const read = new Set(assigned.map(({ topic }) => topic));
    return topics.every((topic) => read.has(topic) || !this.#metadata.hasTopic(topic));
  }
}
