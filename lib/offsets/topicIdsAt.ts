import { setMaxListeners } from 'node:events';

import type { Cluster } from '../cluster/Cluster';
import { NotKnownYet } from './OffsetStore';

/** The ids that topics have on brokers in KRaft mode. Other brokers have topic znodes, which show a recreation. */
export interface BrokerTopicIds {
  /** Returns the id from the latest metadata. Null if it is unknown, or the brokers do not run in KRaft mode. */
  readonly cached: (topic: string) => string | null;
  /** Like `cached`, but null unless a broker has just confirmed the topic. It waits only briefly, and never rejects. */
  readonly recent: (topic: string) => Promise<string | null>;
  /** Like `cached`, but asks the brokers first. Resolves with an error if they lack the topic or disagree about it. */
  readonly confirmed: (topic: string, signal: AbortSignal) => Promise<string | null | NotKnownYet>;
}

export function topicIdsAt(cluster: Cluster): BrokerTopicIds {
  const { metadata } = cluster;
  const cached = (topic: string): string | null =>
    metadata.versions?.isKraft === true ? metadata.topic(topic).identity.id : null;
  return {
    cached,
    recent: async (topic) => {
      const { identity } = metadata.topic(topic);
      await cluster.confirmTopics(new Map([[topic, identity]]));
      return identity.isConfirmed ? cached(topic) : null;
    },
    confirmed: async (topic, signal) => {
      setMaxListeners(Infinity, signal); // Each topic adds a listener, which is not a leak.
      await cluster.refresh([{ name: topic, state: 'assumed' }], { signal, thorough: true });
      if (metadata.topic(topic).identity.isConfirmed) return cached(topic);
      return new NotKnownYet(
        `the offsets in ZooKeeper may belong to a deleted topic "${topic}", and the brokers have not confirmed its current id`,
      );
    },
  };
}
