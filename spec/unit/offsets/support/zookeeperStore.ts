import { StoredTopicIds } from '../../../../lib/offsets/StoredTopicIds';
import type { BrokerTopicIds } from '../../../../lib/offsets/topicIdsAt';
import {
  ZookeeperOffsetStore,
  type AssertOwned,
  type OutdatedOffsets,
} from '../../../../lib/offsets/ZookeeperOffsetStore';
import { GroupPaths } from '../../../../lib/zookeeper/paths';
import type { FakeSession } from '../../zookeeper/support/FakeSession';

export const paths = new GroupPaths('g');
export const { signal } = new AbortController();

interface Options {
  /** By default, the brokers do not run in KRaft mode. */
  readonly brokers?: BrokerTopicIds;
  readonly outdated?: OutdatedOffsets;
  readonly assertOwned?: AssertOwned;
}

/** Returns brokers that agree on the id of every topic. */
export function reporting(id: string | null): BrokerTopicIds {
  return { cached: () => id, recent: () => Promise.resolve(id), confirmed: () => Promise.resolve(id) };
}

/** Creates a store for the group `g`. */
export function zookeeperStore(
  { session }: FakeSession,
  { brokers = reporting(null), outdated, assertOwned }: Options = {},
): { store: ZookeeperOffsetStore; topicIds: StoredTopicIds } {
  const topicIds = new StoredTopicIds(session, paths, brokers);
  return { store: new ZookeeperOffsetStore(session, paths, topicIds, outdated, assertOwned), topicIds };
}
