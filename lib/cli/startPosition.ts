import type { GroupStart } from '../admin/groupStart';
import { ConnectorError } from '../common/errors';
import { groupBy } from '../common/groupBy';
import { keyOf } from '../common/partitionNames';
import type { SeekTarget } from '../common/positionTypes';
import type { Message, TopicPartition } from '../common/types';
import type { ZookeeperConsumerConnector } from '../ZookeeperConsumerConnector';
import type { Start } from './optionValues';

/** A start from the command line, or that of a group. */
type AnyStart = Start | { readonly ofGroup: GroupStart };

/**
 * Seeks the initially assigned partitions to `start` before they are fetched. Partitions that are created later are
 * read from their first message, even with `-o end` or `-o -10`. Only a fixed start, such as `-o 500` or a time, applies
 * to them too, through `fromStart`.
 *
 * An offset before the log's start means the oldest message. For one beyond the end, `consume` waits until the log has
 * reached it, or with `-e` prints nothing.
 *
 * @param onFailure - called with an error that is not retriable
 */
export function seekAtStart(
  connector: ZookeeperConsumerConnector,
  start: AnyStart,
  onFailure: (error: unknown) => void,
): void {
  let pending: ReadonlySet<string> | undefined;
  connector.setConsumerRebalanceListener({
    async beforeStartingFetchers(_consumerId, all) {
      const starting = [...all].flatMap(([topic, owners]) =>
        Array.from(owners.keys(), (partition) => ({ topic, partition })),
      );
      const keys = (pending ??= new Set(starting.map(keyOf)));
      const partitions = starting.filter((at) => keys.has(keyOf(at)));
      if (partitions.length === 0) return;
      try {
        await seekAll(connector, partitions, start);
        pending = new Set();
      } catch (error) {
        if (connector.state === 'closing' || connector.state === 'closed') return;
        if (ConnectorError.is(error) && error.retriable) throw error;
        onFailure(error);
      }
    },
  });
}

/**
 * Returns a filter that drops each partition's messages until `start` is reached. The filter must see a partition's
 * messages in offset order.
 *
 * Seeking to `start` is not enough if that offset or time lies beyond the current end of the log. The seek then stops
 * at the end, and the next messages to arrive may still be before `start`.
 */
export function fromStart(start: Start): (message: Message) => boolean {
  if (typeof start === 'string' || 'last' in start) return () => true;
  const started = new Set<string>();
  return (message) => {
    const isReached =
      'offset' in start ? message.offset >= start.offset : (message.timestamp ?? Infinity) >= start.timeMs;
    if (isReached) started.add(keyOf(message));
    return isReached || started.has(keyOf(message));
  };
}

async function seekAll(
  connector: ZookeeperConsumerConnector,
  partitions: readonly TopicPartition[],
  start: AnyStart,
): Promise<void> {
  // Seek in two batches: first one partition of each topic, then the rest. The first seek in a topic looks up the
  // leaders of all its partitions. If all seeks ran at once, each would repeat that lookup.
  const topics = [...groupBy(partitions, ({ topic }) => topic).values()];
  const rounds = [topics.map(([first]) => first), topics.flatMap((all) => all.slice(1))];
  /**
   * Seeks all partitions for which `to` has a target, and resolves with their new positions. It waits for all running
   * seeks to settle before it rejects, so that none is still in flight during a retry.
   */
  const seekTo = async (
    to: (key: string) => SeekTarget['nextOffset'] | undefined,
  ): Promise<Map<string, number>> => {
    for (const round of rounds) {
      const seeks = round.flatMap((at) => {
        const nextOffset = to(keyOf(at));
        return nextOffset === undefined ? [] : [connector.seek({ ...at, nextOffset })];
      });
      await Promise.allSettled(seeks);
      await Promise.all(seeks);
    }
    return new Map(connector.ownedPartitions().map((at) => [keyOf(at), at.nextOffset]));
  };
  if (typeof start === 'string') await seekTo(() => start);
  else if ('ofGroup' in start) await seekTo((key) => start.ofGroup.get(key));
  else if ('timeMs' in start) await seekTo(() => new Date(start.timeMs));
  else {
    const firsts = await seekTo(() => 'smallest');
    const ends = await seekTo(() => 'largest');
    await seekTo((key) => {
      const [first = 0, end = 0] = [firsts.get(key), ends.get(key)];
      return Math.min(Math.max('last' in start ? end - start.last : start.offset, first), end);
    });
  }
}
