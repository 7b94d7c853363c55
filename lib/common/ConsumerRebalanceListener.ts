import { shownValue } from './shownValue';
import { nearestName } from './unknownNames';
import { unknownNameProblems, wrongArguments } from './wrongArguments';

/** The owner of a partition. */
export interface PartitionOwner {
  /** The consumer id of the member. */
  readonly consumer: string;
  /** The id of the consumer thread, in the form `<consumer id>-<n>`. */
  readonly threadId: string;
}

/**
 * Callbacks for each rebalance. This corresponds to kafka.javaapi.consumer.ConsumerRebalanceListener (KAFKA-1891).
 *
 * The rebalance waits for each callback, but for at most `rebalance.drain.timeout.ms`, because the other members of the
 * group are waiting too. If a callback throws, the rebalance attempt fails, and the next attempt calls the callback
 * again, as in the Scala client. A callback that takes longer keeps running in the background. If it then seeks a
 * partition that has moved, the `seek` rejects with NOT_OWNED, which is harmless.
 *
 * In a cooperative rebalance, the callbacks receive only the partitions that this member gives up or gains, and a
 * callback is skipped if there are none. The member's other partitions keep delivering messages.
 */
export interface ConsumerRebalanceListener {
  /**
   * Called before this member releases its partitions. Fetching has stopped, and with `auto.commit.enable`, the
   * connector has tried to commit the offsets. No other member owns the partitions yet, so `commitOffsets` can still
   * commit offsets. But while a commit or seek from outside the listener is waiting for the rebalance, the rebalance
   * does not wait for this callback, which may then finish after its partitions have moved.
   *
   * The callback runs in every rebalance that changes something. In a ZooKeeper group, it is skipped if the rebalance
   * was caused by a topic that this member does not consume, and this member's partitions stay the same.
   *
   * `shutdown()` calls it too, if the member owns partitions for which an interrupted rebalance has not just called it.
   * If the callback throws then, the error is logged, and the shutdown continues.
   *
   * @param owned - the member's partitions, by topic. The map is empty in the first rebalance and after a lost session.
   *   For a connector without a group, the map has only the partitions that are being released.
   */
  beforeReleasingPartitions?(owned: ReadonlyMap<string, ReadonlySet<number>>): void | Promise<void>;
  /**
   * Called after this member has taken ownership of its new partitions and read their offsets, but before it fetches
   * from them. The callback can call `seek` to change where reading starts. These partitions deliver no messages until
   * the callback has finished, even if it exceeds `rebalance.drain.timeout.ms`.
   *
   * The argument `all` has different contents, depending on the kind of group:
   *
   * - In a ZooKeeper group with the strategy `range`: all partitions of this member's topics.
   * - In a ZooKeeper group with the strategy `roundrobin`: all partitions of the group's topics.
   * - In a coordinator group: only this member's partitions, because the member does not know the rest.
   * - Without a group: only the partitions that are being started, which may be none. Such a connector rebalances when
   *   it starts, and when partitions appear or disappear.
   *
   * @param consumerId - the consumer id of this member
   * @param all - the assignment, as a map from topic to partition to owner
   */
  beforeStartingFetchers?(
    consumerId: string,
    all: ReadonlyMap<string, ReadonlyMap<number, PartitionOwner>>,
  ): void | Promise<void>;
}

const NAMES = ['beforeReleasingPartitions', 'beforeStartingFetchers'] as const;

/** Throws CONFIG_INVALID for a listener whose callbacks are not functions, are misspelt, or are both missing. */
export function assertRebalanceListener(listener: ConsumerRebalanceListener): void {
  const given: unknown = listener;
  if (typeof given !== 'object' || given === null) {
    throw wrongArguments([`the rebalance listener must be an object, not ${shownValue(given)}`]);
  }
  const problems: string[] = [];
  const methods = given as Readonly<Record<string, unknown>>;
  for (const name of NAMES) {
    const method = methods[name];
    if (method === undefined || typeof method === 'function') continue;
    problems.push(`${name} of the rebalance listener must be a function, not ${shownValue(method)}`);
  }
  const hasNone = NAMES.every((name) => methods[name] === undefined);
  // The listener may have unrelated methods. Report a name only if it looks like a misspelt callback, or if the
  // listener has no valid callback at all.
  const meant = Object.keys(methods).filter((name) => hasNone || nearestName(name, NAMES) !== undefined);
  const named = Object.fromEntries(meant.map((name) => [name, methods[name]]));
  problems.push(...unknownNameProblems(named, NAMES, 'the methods of a rebalance listener'));
  if (hasNone && meant.length === 0)
    problems.push(`the rebalance listener has neither ${NAMES.join(' nor ')}`);
  if (problems.length > 0) throw wrongArguments(problems);
}
