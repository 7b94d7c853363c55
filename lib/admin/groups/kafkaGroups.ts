import { backoff } from '../../common/backoff';
import { Deadline, retry } from '../../common/Deadline';
import { ConnectorError } from '../../common/errors';
import { groupBy, slicesOf } from '../../common/groupBy';
import { inParallel } from '../../common/inParallel';
import { orError, orThrow } from '../../common/orError';
import { isElection } from '../../group/attemptFailures';
import { phaseInMetadata } from '../../group/migration/migrationMetadata';
import type { BrokerEndpoint } from '../../kafka/connection/brokerVersions';
import { NONE, UNKNOWN_TOPIC_OR_PARTITION } from '../../kafka/protocol/errorCodes';
import {
  allOffsetsRequest,
  OFFSET_FETCH,
  offsetFetchRequest,
  type StoredPartition,
} from '../../kafka/protocol/offsetFetch';
import { committedOffsetIn } from '../../offsets/KafkaOffsetStore';
import { isCommittedOffset } from '../../offsets/OffsetStore';
import { progressOf, type ClusterAccess } from '../cluster/ClusterAccess';
import { coordinatedMembers, topicsOfMembers, type CoordinatedMembers } from './coordinatedMembers';
import { groupError, type Coordinators } from './Coordinators';
import type { Scope, StoredOffset } from './zookeeperGroup';

const GROUPS_PER_REQUEST = 200;
/**
 * How many times to retry a request while a newly elected coordinator is not ready yet. The last retry comes late enough
 * to get a new connection if the old one leads to the wrong broker (see `WrongBrokerErrors`).
 */
const RETRIES = 5;
const BACKOFF = { firstMs: 100, maxMs: 800 };
const NO_MEMBERS: CoordinatedMembers = { state: 'Empty', assignor: '', members: [], isManaged: false };

/** The members and offsets of a group, as its coordinator reports them. */
export interface GroupInKafka extends CoordinatedMembers {
  readonly coordinator: BrokerEndpoint;
  readonly offsets: readonly StoredOffset[];
  /**
   * The migration phase that members have recorded in the metadata of their committed offsets, or null if there is
   * none.
   */
  readonly phase: ReturnType<typeof phaseInMetadata>;
}

export interface KafkaScope extends Scope {
  /** Returns the topics that appear in a group's znodes. */
  readonly topicsInZookeeper: (group: string) => readonly string[];
}

/**
 * Reads the members and offsets of the groups, from all coordinators in parallel. A group that the brokers do not know
 * maps to null. So does a stable group that does not read `scope.topic`, if that is set.
 */
export async function readKafkaGroups(
  access: ClusterAccess,
  coordinators: Coordinators,
  groups: readonly string[],
  scope: KafkaScope,
): Promise<ReadonlyMap<string, GroupInKafka | ConnectorError | null>> {
  const results = new Map<string, GroupInKafka | ConnectorError | null>();
  const read = async (
    wanted: readonly string[],
    locate: (group: string) => Promise<BrokerEndpoint | null>,
  ): Promise<void> => {
    const report = progressOf(access, 'reading groups from the brokers', wanted.length);
    const located = await inParallel(wanted, async (group) => ({
      group,
      broker: await orError(locate(group)),
    }));
    const reads = Array.from(
      groupBy(located, ({ broker }) => broker),
      async ([broker, its]) => {
        for (const some of slicesOf(
          its.map(({ group }) => group),
          GROUPS_PER_REQUEST,
        )) {
          const found =
            broker === null || ConnectorError.is(broker)
              ? broker
              : await orError(readAt(access, broker, some, scope));
          some.forEach((group, n) => results.set(group, Array.isArray(found) ? (found[n] ?? null) : found));
          report(some.length);
        }
      },
    );
    await Promise.all(reads);
  };
  const moving = (): string[] =>
    [...results].flatMap(([group, result]) => (ConnectorError.is(result) && isElection(result) ? group : []));
  await retry(
    new Deadline(Infinity, access.signal),
    (retries) =>
      retries === 0
        ? read(groups, (group) => coordinators.of(group))
        : read(moving(), (group) => coordinators.find(group)),
    {
      pauseMs: (_, retries) => {
        const pauseMs = backoff(retries, BACKOFF);
        return moving().length === 0 || retries === RETRIES || pauseMs > access.serverTimeoutMs / 2
          ? null
          : pauseMs;
      },
    },
  );
  return results;
}

async function readAt(
  access: ClusterAccess,
  coordinator: BrokerEndpoint,
  groups: readonly string[],
  scope: KafkaScope,
): Promise<(GroupInKafka | ConnectorError | null)[]> {
  const described = await coordinatedMembers(access.cluster.pool, coordinator, groups);
  const readOne = async (group: string): Promise<GroupInKafka | null> => {
    const members = orThrow(described.get(group) ?? NO_MEMBERS);
    const topics = [...topicsOfMembers(members), ...scope.topicsInZookeeper(group)];
    const readsOthers =
      scope.topic !== undefined && members.state === 'Stable' && !topics.includes(scope.topic);
    if (readsOthers) return null;
    const stored = await readOffsets(access, coordinator, group, likelyTopics(scope, topics));
    return described.has(group) || stored.offsets.length > 0 ? { ...members, coordinator, ...stored } : null;
  };
  return Promise.all(groups.map((group) => orError(readOne(group))));
}

/**
 * Chooses the topics to name in an OffsetFetch request. Brokers before 0.10.2 return offsets only for named topics.
 *
 * - If the caller has selected a topic, only that topic is named.
 * - Otherwise, if a single group is read, every topic in the cluster is named (`'all'`).
 * - If all groups are read, that would be too expensive. Only the topics that the group is known to use are named.
 */
function likelyTopics({ isOverview, topic }: Scope, known: readonly string[]): readonly string[] | 'all' {
  if (topic !== undefined) return [topic];
  return isOverview ? [...new Set(known)] : 'all';
}

async function readOffsets(
  access: ClusterAccess,
  broker: BrokerEndpoint,
  group: string,
  topics: readonly string[] | 'all',
): Promise<Pick<GroupInKafka, 'offsets' | 'phase'>> {
  const { pool } = access.cluster;
  let stored: readonly StoredPartition[] = [];
  if ((await pool.versionsOf(broker)).of(OFFSET_FETCH) !== 1) {
    const { errorCode, partitions } = await pool.request(broker, allOffsetsRequest(group));
    if (errorCode !== NONE) throw groupError(errorCode, 'OffsetFetch', broker, group);
    stored = partitions;
  } else {
    const metadata = orThrow(access.metadata);
    const partitions = (topics === 'all' ? metadata.topics : topics).flatMap((topic) =>
      metadata.partitionsOf(topic),
    );
    if (partitions.length > 0)
      stored = await pool.request(broker, offsetFetchRequest(group, partitions, { requireStable: false }));
  }
  const offsets = stored.flatMap((at) => {
    // Kafka 0.8.2 answers UNKNOWN_TOPIC_OR_PARTITION if the partition has no committed offset.
    if (at.errorCode === UNKNOWN_TOPIC_OR_PARTITION) return [];
    if (at.errorCode !== NONE) throw groupError(at.errorCode, 'OffsetFetch', broker, group);
    const stored = committedOffsetIn(at);
    if (stored === null) return [];
    return {
      topic: at.topic,
      partition: at.partition,
      offset: isCommittedOffset(stored) ? stored.nextOffset : stored,
      isOutdated: false,
    };
  });
  return { offsets, phase: phaseInMetadata(stored) };
}
