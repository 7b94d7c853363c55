import { excerpt } from '../../common/excerpt';
import { partitionsGiven } from '../../common/partitionArguments';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import { wrongArguments } from '../../common/wrongArguments';
import type { ResolvedConfig } from '../../config/configTable';
import type { TopicFilter } from '../../topicFilter/TopicFilter';
import { isLegalTopicName } from '../../zookeeper/paths';

/**
 * Validates the option `partitions`. Returns the partitions without duplicates, or null if the option is not given.
 *
 * @param topics - the topic names or the topic filter that the streams are created for
 * @throws ConnectorError CONFIG_INVALID, listing all problems
 */
export function selectedPartitions(
  given: Iterable<TopicPartition> | undefined,
  topics: ReadonlySet<string> | TopicFilter,
  config: ResolvedConfig,
): TopicPartition[] | null {
  if (given === undefined) return null;
  const membership = config['group.membership'];
  if (membership !== 'none') {
    throw wrongArguments([
      `the option partitions needs group.membership=none. With group.membership=${membership}, the group assigns the partitions`,
    ]);
  }
  const listed = partitionsGiven(given, 'the option partitions takes a list of { topic, partition }');
  const named = new Set(listed.map(({ topic }) => topic));
  const problems = listed
    .filter(({ partition }) => !Number.isSafeInteger(partition) || partition < 0)
    .map(
      (at) =>
        `partitions: a partition of ${excerpt(at.topic)} must be a whole number from 0, not ${at.partition}`,
    );
  if (listed.some((at) => 'nextOffset' in at || 'offset' in at))
    problems.push(
      'partitions: it takes no offsets; to start at one, call seek in beforeStartingFetchers of a rebalance listener',
    );
  if (listed.length === 0)
    problems.push('partitions: the list is empty; leave the option out to read all partitions');
  else if ('regex' in topics) problems.push(...filterProblems(named, topics, config));
  else problems.push(...nameProblems(named, topics));
  if (problems.length > 0) throw wrongArguments(problems);
  return [
    ...new Map(
      listed.map(({ topic, partition }) => [keyOf({ topic, partition }), { topic, partition }]),
    ).values(),
  ];
}

function nameProblems(named: ReadonlySet<string>, subscribed: ReadonlySet<string>): string[] {
  const unsubscribed = [...named].filter((topic) => !subscribed.has(topic));
  const unread = [...subscribed].filter((topic) => !named.has(topic));
  return [
    ...unsubscribed.map(
      (topic) => `partitions: topic ${excerpt(topic)} has no streams; add it to topicCountMap`,
    ),
    ...unread.map(
      (topic) =>
        `partitions: none is of topic ${excerpt(topic)}, so its streams would stay empty; add some, or remove it from topicCountMap`,
    ),
  ];
}

function filterProblems(named: ReadonlySet<string>, filter: TopicFilter, config: ResolvedConfig): string[] {
  return [...named]
    .filter(
      (topic) => !isLegalTopicName(topic) || !filter.isTopicAllowed(topic, config['exclude.internal.topics']),
    )
    .map(
      (topic) => `partitions: the filter ${excerpt(filter.regex)} does not select topic ${excerpt(topic)}`,
    );
}
