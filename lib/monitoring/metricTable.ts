/** The name and meaning of each metric. */
export const METRICS = {
  'records-lag-max': 'The largest number of unread messages in an owned partition.',
  'records-lag-sum': 'The unread messages in all owned partitions.',
  'records-consumed-total': 'Messages that the streams have read.',
  'records-consumed-rate': 'Messages that the streams read per second.',
  'bytes-consumed-total': 'Bytes in the keys and values of these messages, after decompression.',
  'bytes-consumed-rate': 'Bytes of keys and values per second.',
  'failed-call-total':
    'Calls of the work in forEach, forEachBatch, forEachWindow and forEachInThread that have failed.',
  'retry-total': 'Failed calls for which a retry was scheduled.',
  'records-failed-total': 'Messages that were given to onFailure.',
  'fetch-total': 'Fetch requests that got a response.',
  'fetch-rate': 'Fetch requests per second.',
  'fetch-latency-avg': 'The average time of a fetch in ms, including its wait for messages.',
  'fetch-latency-max': 'The longest time of a fetch in ms.',
  'fetch-size-avg': 'The average bytes of messages in a response, as they were sent.',
  'fetch-size-max': 'The most bytes of messages in a response.',
  'fetch-throttle-time-avg': 'The average time in ms by which a quota has delayed a fetch.',
  'fetch-throttle-time-max': 'The longest time in ms by which a quota has delayed a fetch.',
  'commit-total': 'Commits that had offsets to store.',
  'commit-rate': 'Commits per second.',
  'commit-latency-avg': 'The average time of a commit in ms.',
  'commit-latency-max': 'The longest time of a commit in ms.',
  'failed-commit-total': 'Commits that could not store all their offsets.',
  'rebalance-total': 'Completed rebalances.',
  'rebalance-latency-avg': 'The average time of a rebalance in ms, including its failed attempts.',
  'rebalance-latency-max': 'The longest time of a rebalance in ms.',
  'rebalance-latency-total': 'The time of all rebalances in ms.',
  'failed-rebalance-total': 'Failed attempts to rebalance.',
  'last-rebalance-seconds-ago': 'Seconds since the last completed rebalance; -1 before the first.',
  'last-heartbeat-seconds-ago':
    'Seconds since the last heartbeat that ZooKeeper or the coordinator confirmed; -1 before the first.',
  'partitions-added-total': 'Partitions that rebalances have started.',
  'partitions-removed-total': 'Partitions that were released in rebalances, or lost.',
  'partitions-kept-total':
    'Partitions that were read without a break through a rebalance, counted once for each.',
  'assigned-partitions': 'The partitions that this member owns.',
  'fetch-queue-size': 'Fetched chunks that wait in the queues of all streams.',
  'fetch-queue-size-max': 'Fetched chunks that wait in the fullest queue.',
  'records-queued': 'Messages that were fetched and are not processed yet.',
  'bytes-queued': 'Fetched and decompressed bytes that all streams hold.',
};

/**
 * The metrics of a connector. docs/reference/monitoring.md explains them, and says which ones the Java consumer also
 * has.
 *
 * Rates are per second, and cover the last 30 s. Averages and maxima of times and fetch sizes cover the 30 s up to the
 * latest measurement, so they keep their values between rare events such as rebalances. They start at 0, and unlike in
 * Java are never NaN. A rebalance does not count if its `rebalance:finished` event has `changed: false`.
 *
 * After your first call of `metrics()`, the lag is refreshed every few seconds even for a stream that is stuck or paused.
 *
 * @interface
 */
export type ConnectorMetrics = { readonly [Name in keyof typeof METRICS]: number };
