import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import type { ResolvedConfig } from '../../config/configTable';
import { isPosition, type StoredPositions } from '../../offsets/OffsetStore';
import { consumerOfThread } from '../consumerId';
import type { GroupMember, Plan } from './GroupMember';

const NONE: ReadonlySet<string> = new Set();

/** When this member began to read a topic, or those of its filter. */
interface Start {
  /** The transaction id of its first registration for it. */
  readonly registeredBy: bigint | null;
  /** The partitions that existed at the first check. Brokers in KRaft mode do not report which partitions are older. */
  readonly existing: ReadonlySet<string>;
}

type StartOf = (topic: string) => Start | undefined;

/**
 * Finds partitions that were created while the group was running. Members notice such a partition some time after its
 * first messages. With `auto.offset.reset=largest` nobody would read these, so it is read from its first message
 * instead.
 *
 * The group has been running since the oldest registration of a member that subscribes to the topic, and at the latest
 * since the first registration of this member that includes it. If it stored offsets for the topic before that, it has been running
 * since then: it continues at these offsets, and has missed nothing of the other partitions either.
 *
 * ZooKeeper's transaction ids show which node is newer, so all members, including new ones, reach the same result
 * without remembering anything. One instance lasts for all sessions.
 */
export class AddedPartitions {
  readonly #consumerId: string;
  /** Then all partitions start at their first message anyway. */
  readonly #isSmallest: boolean;
  /** By the keys of the subscription: topics, or the regex of a filter. */
  readonly #starts = new Map<string, Start>();

  constructor(config: ResolvedConfig, consumerId: string) {
    this.#consumerId = consumerId;
    this.#isSmallest = config['auto.offset.reset'] === 'smallest';
  }

  /**
   * Those of this member's partitions that were created while the group was running, by {@link keyOf}.
   *
   * @param offsets - the stored offsets; a partition that has one continues there
   */
  async among(
    plan: Plan,
    offsets: StoredPositions,
    member: Pick<GroupMember, 'cluster' | 'storesSince'>,
  ): Promise<ReadonlySet<string>> {
    if (this.#isSmallest) return NONE;
    const startOf = this.#follow(plan);
    // For some of them the stored offset is not known yet.
    const unread = plan.mine.filter((at) => !isPosition(offsets.get(keyOf(at))));
    if (unread.length === 0) return NONE;
    const topics = new Set(unread.map(({ topic }) => topic));
    const createdBy = await member.cluster.partitionsCreatedBy(unread);
    const isAdded =
      createdBy === null
        ? (at: TopicPartition) => startOf(at.topic)?.existing.has(keyOf(at)) === false
        : this.#isNewer(
            plan,
            createdBy,
            await member.storesSince(plan.topics.filter(({ topic }) => topics.has(topic))),
            startOf,
          );
    return new Set(unread.filter(isAdded).map(keyOf));
  }

  /** Notes the start of what this member subscribes to for the first time. */
  #follow({ subscription: { pattern, subscription }, members, topics }: Plan): StartOf {
    let now: Start | undefined;
    const startNow = (): Start =>
      (now ??= {
        registeredBy: members.get(this.#consumerId)?.registeredBy ?? null,
        existing: new Set(
          topics.flatMap(({ topic, partitions }) =>
            partitions.map((partition) => keyOf({ topic, partition })),
          ),
        ),
      });
    const starts = this.#starts;
    for (const key of subscription.keys()) if (!starts.has(key)) starts.set(key, startNow());
    const [ofFilter] = starts.values();
    return (topic) => (pattern === 'static' ? starts.get(topic) : ofFilter);
  }

  #isNewer(
    { topics, members }: Plan,
    createdBy: ReadonlyMap<string, bigint | null>,
    storesSince: ReadonlyMap<string, bigint | null>,
    startOf: StartOf,
  ): (at: TopicPartition) => boolean {
    const threadsOf = new Map(topics.map(({ topic, subscribers }) => [topic, subscribers]));
    // Topics with the same subscribers share their list of threads, which may be long.
    const known = new Map<readonly string[], bigint | null>();
    const runsSince = (subscribers: readonly string[]): bigint | null => {
      const found = known.get(subscribers);
      if (found !== undefined) return found;
      let since: bigint | null = null;
      for (const consumer of new Set(subscribers.map(consumerOfThread))) {
        since = earlierOf(since, members.get(consumer)?.registeredBy ?? null);
      }
      known.set(subscribers, since);
      return since;
    };
    return (at) => {
      const since = [
        storesSince.get(at.topic) ?? null,
        startOf(at.topic)?.registeredBy ?? null,
        runsSince(threadsOf.get(at.topic) ?? []),
      ].reduce(earlierOf);
      const made = createdBy.get(keyOf(at)) ?? null;
      // A partition that has never had a leader has no messages yet.
      return made === null || (since !== null && made > since);
    };
  }
}

function earlierOf(one: bigint | null, other: bigint | null): bigint | null {
  if (one === null || other === null) return one ?? other;
  return one < other ? one : other;
}
