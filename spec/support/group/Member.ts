import { Receiver, type Delivered } from '../checker/deliveries';
import type { MemberSubscription } from '../members/subscription';

/** Who manages a group, as in the setting `group.membership`. */
export type GroupKind = 'coordinator' | 'zookeeper';

/** A member of a group, whatever its client. Disposing of it ends it, even if the cluster is gone. */
export interface Member extends Receiver, AsyncDisposable {
  readonly messages: readonly (Delivered & { readonly threadId?: string })[];
  /** Each "topic/partition" that it believes to own, with the thread id if it reports one. */
  readonly owned: readonly string[] | ReadonlyMap<string, string>;
  /** The thread ids of the whole group by "topic/partition", if it reports what it has computed. */
  readonly assigned?: ReadonlyMap<string, string> | null;
  readonly errors: readonly unknown[];
  /** For error messages. */
  readonly log: string;
  /** Commits and leaves the group. */
  stop(): Promise<unknown>;
}

/** A member's subscription, and what the spec expects from it. */
export interface Reading extends MemberSubscription {
  /** The topics that the filter matches. Default: all topics of the group. */
  readonly matches?: readonly string[];
  /** Whether the member claims partitions, but cannot read from these brokers. */
  readonly isSilent?: boolean;
}

/** The number of streams that a member has for a topic. */
export function streamsOf({ topics = {}, filter, matches }: Reading, topic: string): number {
  if (filter === undefined) return topics[topic] ?? 0;
  return (matches?.includes(topic) ?? true) ? (filter.streams ?? 1) : 0;
}

/** Each "topic/partition" that a member believes to own. */
export function ownedBy({ owned }: Member): readonly string[] {
  return 'get' in owned ? [...owned.keys()] : owned;
}
