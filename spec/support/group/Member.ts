import { Receiver, type Delivered } from '../checker/deliveries';
import type { MemberSubscription } from '../members/subscription';

/** Whether ZooKeeper or Kafka's group coordinator manages a group, as in the setting `group.membership`. */
export type GroupKind = 'coordinator' | 'zookeeper';

/** A group member, implemented by any Kafka client. Disposing of it stops it, even if the cluster is gone. */
export interface Member extends Receiver, AsyncDisposable {
  readonly messages: readonly (Delivered & { readonly threadId?: string })[];
  /**
   * The partitions that the member believes it owns, as "topic/partition". If the client reports thread ids, this is a
   * map from each partition to its thread id.
   */
  readonly owned: readonly string[] | ReadonlyMap<string, string>;
  /**
   * The whole group's assignment (thread id by "topic/partition") as this member has computed it. Not every client
   * reports this assignment.
   */
  readonly assigned?: ReadonlyMap<string, string> | null;
  readonly errors: readonly unknown[];
  /** The member's recent activity, for error messages. */
  readonly log: string;
  /** Commits and leaves the group. */
  stop(): Promise<unknown>;
}

/** A member's subscription, plus the details that tell a spec which messages the member should receive. */
export interface Reading extends MemberSubscription {
  /** The topics that match the subscription's topic filter, if it has one. Default: all topics of the group. */
  readonly matches?: readonly string[];
  /**
   * True for a member that claims partitions but cannot fetch from this cluster's brokers, and so receives no messages.
   */
  readonly isSilent?: boolean;
}

/** The number of streams that a member has for a topic. */
export function streamsOf({ topics = {}, filter, matches }: Reading, topic: string): number {
  if (filter === undefined) return topics[topic] ?? 0;
  return (matches?.includes(topic) ?? true) ? (filter.streams ?? 1) : 0;
}

/** Returns each "topic/partition" that a member believes it owns. */
export function ownedBy({ owned }: Member): readonly string[] {
  return 'get' in owned ? [...owned.keys()] : owned;
}
