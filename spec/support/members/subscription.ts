import {
  Blacklist,
  Whitelist,
  type KafkaStream,
  type StreamOptions,
  type ZookeeperConsumerConnector,
} from '../../../lib';

/** A filter for topics: a Java regex, and the number of streams (default 1) that share all matching topics. */
export type MemberFilter = { readonly streams?: number } & (
  | { readonly whitelist: string; readonly blacklist?: undefined }
  | { readonly blacklist: string; readonly whitelist?: undefined }
);

/** What a member reads: topics, or a filter. */
export interface MemberSubscription {
  /** Number of streams per topic. */
  readonly topics?: Readonly<Record<string, number>>;
  readonly filter?: MemberFilter;
}

/** Extracts the subscription from a member's options. */
export function subscriptionOf({ topics = {}, filter }: MemberSubscription): MemberSubscription {
  return filter === undefined ? { topics } : { filter };
}

/** Creates the streams of a subscription, and returns them by topic, or by the regex of the filter. */
export async function subscribe<K = Buffer, V = Buffer>(
  connector: ZookeeperConsumerConnector,
  { topics = {}, filter }: MemberSubscription,
  options: StreamOptions<K, V> = {},
): Promise<ReadonlyMap<string, readonly KafkaStream<K, V>[]>> {
  if (filter === undefined) return connector.createMessageStreams(topics, options);
  const { whitelist, blacklist, streams = 1 } = filter;
  const topicFilter = whitelist === undefined ? new Blacklist(blacklist) : new Whitelist(whitelist);
  const ofFilter = await connector.createMessageStreamsByFilter(topicFilter, streams, options);
  return new Map([[whitelist ?? blacklist, ofFilter]]);
}
