import { ConnectorError } from '../../common/errors';
import { orError, orNull } from '../../common/orError';
import type { TopicPartition } from '../../common/types';
import { consumerOfThread } from '../../group/consumerId';
import { GroupSubscriptions } from '../../group/GroupSubscriptions';
import {
  MigrationNodes,
  type RecordedState,
  type RegisteredMember,
} from '../../group/migration/MigrationNodes';
import type { Registration } from '../../group/subscription';
import { NO_SESSION } from '../../group/zookeeper/ConsumerRegistry';
import { LOCK_OWNER } from '../../group/zookeeper/PartitionOwnership';
import { decodeRegistration } from '../../group/zookeeper/registration';
import { positionIn } from '../../offsets/ZookeeperOffsetStore';
import { internalTopics } from '../../topicFilter/topicPattern';
import { GroupPaths, illegalPathCharacter, partitionsNamed } from '../../zookeeper/paths';
import type { ClusterAccess } from '../cluster/ClusterAccess';
import type { ZookeeperReader } from '../cluster/ZookeeperReader';

/** A committed offset, or why it cannot be read. */
export interface StoredOffset extends TopicPartition {
  readonly offset: number | ConnectorError;
}

export interface RegistrationNode {
  readonly consumerId: string;
  readonly path: string;
  /** False for a persistent node, which belongs to no process. */
  readonly isLive: boolean;
  readonly data: Buffer;
}

export interface OwnerNode extends TopicPartition {
  readonly path: string;
  readonly threadId: string;
  /** Whether a migration has created it, to keep members in ZooKeeper from the partition. */
  readonly isLock: boolean;
  /** Why neither a live member nor a migration is behind it; null if one is. */
  readonly staleness: string | null;
}

/** What ZooKeeper holds of a group. */
export interface ZookeeperGroup {
  readonly registrations: readonly RegistrationNode[];
  readonly subscribed: Subscribed | ConnectorError;
  /** The topics that it has ever owned or committed. */
  readonly topicsWithNodes: readonly string[];
  /** The partitions that have owner nodes. */
  readonly owned: readonly TopicPartition[];
  /** The content of these nodes; empty unless the scope has `readsOwners`. */
  readonly owners: readonly OwnerNode[];
  readonly offsets: readonly StoredOffset[];
  /** Null before the first migrating member has started. */
  readonly migration: Migration | null;
}

interface Migration {
  readonly state: RecordedState;
  readonly members: readonly RegisteredMember[];
}

interface Subscribed {
  readonly subscriptions: GroupSubscriptions;
  readonly topics: readonly string[];
}

/** How much of a group is needed. */
export interface Scope {
  /** Whether all groups are read. */
  readonly isOverview: boolean;
  /** It doubles the requests to ZooKeeper. */
  readonly readsOwners: boolean;
  /** Only this topic. */
  readonly topic?: string | undefined;
}

/** Coordinator groups may have any name. With a slash, it would lead to the nodes of another group. */
export function isNodeName(group: string): boolean {
  return !/^\.{0,2}$|\//.test(group) && illegalPathCharacter(group) === undefined;
}

/** Null if ZooKeeper does not know the group. */
export async function readZookeeperGroup(
  access: ClusterAccess,
  zookeeper: ZookeeperReader,
  group: string,
  { readsOwners, topic }: Scope,
): Promise<ZookeeperGroup | null> {
  const paths = new GroupPaths(group);
  const folders = isNodeName(group) ? await zookeeper.children(paths.root) : null;
  if (folders === null) return null;
  const topicsIn = async (folder: 'owners' | 'offsets'): Promise<string[]> => {
    const names = folders.includes(folder) ? await zookeeper.children(paths[folder]) : null;
    return names?.filter((name) => (topic ?? name) === name) ?? [];
  };
  const [migration, registrations, ownedTopics, committedTopics] = await Promise.all([
    folders.includes('migration')
      ? zookeeper.run((session) => readMigration(new MigrationNodes(session, group)))
      : null,
    folders.includes('ids') ? readRegistrations(zookeeper, paths) : [],
    topicsIn('owners'),
    topicsIn('offsets'),
  ]);
  const [owned, committed] = await Promise.all([
    partitionsBelow(zookeeper, paths.owners, ownedTopics),
    partitionsBelow(zookeeper, paths.offsets, committedTopics),
  ]);
  const live = new Set(registrations.filter(({ isLive }) => isLive).map(({ consumerId }) => consumerId));
  // A switch may have locked them since the state was read.
  const needsLocks =
    migration !== null && (migration.state.phase !== 'zookeeper' || migration.state.goal !== 'zookeeper');
  const [subscribed, owners, offsets] = await Promise.all([
    orError(subscribedBy(access, registrations, owned)),
    existing(readsOwners ? owned.map((at) => readOwner(zookeeper, paths, at, { live, needsLocks })) : []),
    existing(committed.map((at) => readOffset(zookeeper, paths, at))),
  ]);
  return {
    registrations,
    subscribed,
    topicsWithNodes: [...ownedTopics, ...committedTopics],
    owned,
    owners,
    offsets,
    migration,
  };
}

async function readMigration(nodes: MigrationNodes): Promise<Migration | null> {
  const [state, members] = await Promise.all([nodes.read(), nodes.members()]);
  return state && { state, members };
}

async function existing<T>(reads: readonly Promise<T | null>[]): Promise<T[]> {
  return (await Promise.all(reads)).filter((result) => result !== null);
}

async function readRegistrations(zookeeper: ZookeeperReader, paths: GroupPaths): Promise<RegistrationNode[]> {
  const ids = (await zookeeper.children(paths.ids)) ?? [];
  return existing(
    ids.sort().map(async (consumerId) => {
      const path = paths.id(consumerId);
      const node = await zookeeper.read(path);
      return node && { consumerId, path, isLive: node.ephemeralOwner !== NO_SESSION, data: node.data };
    }),
  );
}

async function partitionsBelow(
  zookeeper: ZookeeperReader,
  path: string,
  topics: readonly string[],
): Promise<TopicPartition[]> {
  const lists = topics.map(async (topic) =>
    partitionsNamed(topic, (await zookeeper.children(`${path}/${topic}`)) ?? []),
  );
  return (await Promise.all(lists)).flat();
}

async function readOwner(
  zookeeper: ZookeeperReader,
  paths: GroupPaths,
  at: TopicPartition,
  { live, needsLocks }: { readonly live: ReadonlySet<string>; readonly needsLocks: boolean },
): Promise<OwnerNode | null> {
  const path = paths.owner(at.topic, at.partition);
  const node = await zookeeper.read(path);
  if (node === null) return null;
  const threadId = node.data.toString();
  const isPersistent = node.ephemeralOwner === NO_SESSION;
  const owner = { ...at, path, threadId, isLock: isPersistent && threadId === LOCK_OWNER };
  if (owner.isLock)
    return { ...owner, staleness: needsLocks ? null : 'it is a lock, but the group has not switched' };
  if (isPersistent) return { ...owner, staleness: 'it belongs to no session' };
  // kafka-node writes the id without a thread number.
  const isMember = live.has(consumerOfThread(threadId)) || live.has(threadId);
  return { ...owner, staleness: isMember ? null : 'its owner is not a member of the group' };
}

async function readOffset(
  zookeeper: ZookeeperReader,
  paths: GroupPaths,
  { topic, partition }: TopicPartition,
): Promise<StoredOffset | null> {
  const path = paths.offset(topic, partition);
  const node = await zookeeper.read(path);
  const offset = node && positionIn(node.data, path);
  return offset === null ? null : { topic, partition, offset };
}

/** Includes stale registrations, because the members assign partitions to them, too. */
async function subscribedBy(
  { metadata, signal }: ClusterAccess,
  nodes: readonly RegistrationNode[],
  owned: readonly TopicPartition[],
): Promise<Subscribed> {
  const registrations = new Map<string, Registration>(
    nodes.map(({ consumerId, data, path }) => [consumerId, decodeRegistration(data, path)]),
  );
  // Only owner nodes show whether the members exclude internal topics.
  const excluded = internalTopics.filter((name) => !owned.some(({ topic }) => topic === name));
  const subscriptions = new GroupSubscriptions(registrations, excluded, signal);
  const topics = await subscriptions.topics(subscriptions.hasFilters ? (orNull(metadata)?.topics ?? []) : []);
  return { subscriptions, topics: [...topics] };
}
