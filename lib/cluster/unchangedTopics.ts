import { ConnectorError } from '../common/errors';
import { inParallel } from '../common/inParallel';
import { orError } from '../common/orError';
import { BROKER_IDS_PATH, topicPath } from '../zookeeper/paths';
import type { LostSession } from '../zookeeper/SessionCloser';
import { KnownBrokers } from './KnownBrokers';
import type { MetadataCache } from './MetadataCache';
import { requestMetadata, type MetadataSources } from './requestMetadata';
import type { TopicIdentity } from './TopicIdentity';

/** How long to wait for a silent broker. The whole commit through a lost session has only 3 s. */
const HEAD_START_MS = 250;

interface Sources extends Pick<MetadataSources, 'pool' | 'brokers' | 'identity'> {
  readonly metadata: MetadataCache;
}

/**
 * Returns the identities of those topics that fresh responses prove to be the ones that this client knows. Unlike
 * `Cluster.confirmTopics`, it gives no topic the benefit of the doubt. It also leaves the cache alone, because a
 * recreation must be discovered in a session that can record it in ZooKeeper.
 */
export async function unchangedTopics(
  sources: Sources,
  topics: readonly string[],
  session: LostSession,
): Promise<ReadonlySet<TopicIdentity>> {
  // Brokers in KRaft mode do not register, and any topic znodes are leftovers.
  const registered = (await session.requests.children(BROKER_IDS_PATH, false)) ?? [];
  const select = registered.length > 0 ? withSameNode : withSameId;
  return new Set(await select(sources, topics, session));
}

async function withSameNode(
  { metadata }: Sources,
  topics: readonly string[],
  { requests }: LostSession,
): Promise<TopicIdentity[]> {
  const found = await inParallel(topics, async (name) => {
    const { identity, createdBy } = metadata.topic(name);
    const node = await orError(requests.exists(topicPath(name), false));
    return !ConnectorError.is(node) && node?.createdBy === createdBy ? identity : [];
  });
  return found.flat();
}

async function withSameId(
  sources: Sources,
  topics: readonly string[],
  { signal }: LostSession,
): Promise<TopicIdentity[]> {
  // The cluster's own list of brokers would read ZooKeeper through the session that has ended.
  const brokers = new KnownBrokers(sources.pool, sources.brokers.advertised, () => null);
  const { views } = await requestMetadata(
    { ...sources, brokers, startingMs: 0, headStartMs: HEAD_START_MS },
    // Two brokers are asked, because one may be cut off from its controller.
    { topics, mayBeAbsent: true, isFirst: false, wanted: () => 2, signal },
  );
  const reported = views.map((view) => new Set(view.topics.map(({ id }) => id)));
  return topics
    .map((name) => sources.metadata.topic(name).identity)
    .filter(({ id }) => id !== null && reported.every((ids) => ids.has(id)));
}
