import { ConnectorError } from '../common/errors';
import { messagesOf, orNull } from '../common/orError';
import { keyOf, shortList } from '../common/partitionNames';
import type { NextOffset, TopicPartition } from '../common/types';
import { readsThrough } from '../group/migration/phases';
import { progressOf, type ClusterAccess } from './cluster/ClusterAccess';
import { logBounds, unknownTopic, type LogBounds } from './cluster/logOffsets';
import { messageTimes, type MessageTime } from './cluster/messageTimes';
import { hasMoved, isUnderWay, phaseOf } from './groups/migrationState';
import {
  byPartition,
  kindOf,
  positionsOf,
  storeOf,
  warnOfIgnoredStorage,
  type Position,
} from './groups/positions';
import {
  assertExists,
  membersOf,
  readAllGroups,
  readGroup,
  subscribedTopics,
  type GroupRecord,
} from './groups/readGroups';
import type { GroupDescription, GroupList, GroupSummary, PartitionDescription, PartitionMark } from './types';

/** A partition of a group, with none, one or two positions. The first one counts. */
interface Entry extends TopicPartition {
  readonly positions: readonly Position[];
  /** The brokers do not know it. */
  readonly isGone: boolean;
  /** Its only offset is in ZooKeeper, where the group's members do not look. */
  readonly isLeftover: boolean;
}

/** What the leaders say about the logs. */
interface Logs extends LogBounds {
  readonly timeAt: (at: NextOffset) => MessageTime;
  readonly nowMs: number;
}

type Lag = Pick<PartitionDescription, 'currentOffset' | 'logEndOffset' | 'lag' | 'lagSeconds'>;

/** @param topic - only the groups that read this topic, with their lag in it */
export async function listGroups(access: ClusterAccess, topic: string | undefined): Promise<GroupList> {
  const { records, errors } = await readAllGroups(access, { topic, readsOwners: false });
  const all = records.map((record) => ({
    record,
    entries: entriesOf(access, record).filter((at) => (topic ?? at.topic) === at.topic),
  }));
  const shown = all.filter(({ entries }) => topic === undefined || entries.length > 0);
  if (topic !== undefined && orNull(access.metadata)?.hasTopic(topic) === false)
    access.logger.warn(unknownTopic(topic).message);
  const logs = await readLogs(
    access,
    shown.flatMap(({ entries }) => entries),
  );
  return {
    groups: shown.map(({ record, entries }) => summaryOf(record, entries, logs)).sort(worstFirst),
    errors: messagesOf([...errors, ...all.flatMap(({ record, entries }) => errorsOf(record, entries, logs))]),
  };
}

export async function describeGroup(access: ClusterAccess, group: string): Promise<GroupDescription> {
  const record = await readGroup(access, group);
  assertExists(access, record);
  const entries = entriesOf(access, record).sort(byPartition);
  warnOfIgnoredStorage(access, record);
  if (entries.length === 0 && access.storage !== null)
    access.logger.warn(`the group has no offsets in ${access.storage}, the only store that is shown`);
  return descriptionOf(record, entries, await readLogs(access, entries));
}

/** Reads the logs of all these groups at once. Returns the function that describes one of them. */
export async function describeAll(
  access: ClusterAccess,
  records: readonly GroupRecord[],
): Promise<(record: GroupRecord) => GroupDescription> {
  const entries = new Map(records.map((record) => [record, entriesOf(access, record).sort(byPartition)]));
  const logs = await readLogs(access, [...entries.values()].flat());
  return (record) => descriptionOf(record, entries.get(record) ?? [], logs);
}

function descriptionOf(record: GroupRecord, entries: readonly Entry[], logs: Logs): GroupDescription {
  return {
    ...summaryOf(record, entries, logs),
    consumers: membersOf(record),
    partitions: rowsOf(record, entries, logs),
    errors: messagesOf(errorsOf(record, entries, logs)),
  };
}

/** All partitions of the topics that the group reads or has offsets in, and offsets of partitions that are gone. */
function entriesOf({ metadata, storage }: ClusterAccess, record: GroupRecord): Entry[] {
  const { zookeeper, kafka } = record;
  const positions = positionsOf(record, storage);
  const readsOnlyKafka =
    storeOf(record, storage) === null && kindOf(record) === 'coordinator' && (kafka?.members.length ?? 0) > 0;
  // A migration also locks partitions that do not exist yet.
  const owned = readsThrough(phaseOf(record) ?? 'zookeeper') === 'zookeeper' ? zookeeper?.owned : [];
  const mentioned = [...Array.from(positions.values(), ([at]) => at), ...(owned ?? [])];
  const topics = new Set([...mentioned.map(({ topic }) => topic), ...subscribedTopics(record)]);
  const existing = [...topics].flatMap((topic) => orNull(metadata)?.partitionsOf(topic) ?? []);
  const partitions = new Map([...mentioned, ...existing].map((at) => [keyOf(at), at]));
  return Array.from(partitions, ([key, { topic, partition }]) => ({
    topic,
    partition,
    positions: positions.get(key) ?? [],
    isLeftover: readsOnlyKafka && positions.get(key)?.[0].store === 'zookeeper',
    isGone: orNull(metadata)?.has({ topic, partition }) === false,
  }));
}

/** Runs after the offsets were read, so that a busy group is never ahead of the end. */
async function readLogs(access: ClusterAccess, entries: readonly Entry[]): Promise<Logs> {
  progressOf(access, 'reading the ends of the logs', 0);
  const bounds = await logBounds(access, entries);
  const nowMs = Date.now();
  const unread = entries.flatMap(({ positions }) => positions.flatMap((at) => firstUnread(at, bounds) ?? []));
  const timeAt = await messageTimes(access, unread);
  // Not an error, because the lag in messages needs no permission to read them.
  const failures = messagesOf(unread.map(timeAt));
  if (failures.length > 0) access.logger.warn(`the lag in seconds is incomplete: ${shortList(failures)}`);
  return { ...bounds, timeAt, nowMs };
}

/** Null if no message is waiting, or that is unknown. Retention may have deleted the message at the committed offset. */
function firstUnread(at: Position, { starts, ends }: LogBounds): NextOffset | null {
  const { topic, partition, offset } = at;
  if (ConnectorError.is(offset)) return null;
  const key = keyOf(at);
  const nextOffset = Math.max(offset, orNull(starts.get(key)) ?? 0);
  return nextOffset < (orNull(ends.get(key)) ?? 0) ? { topic, partition, nextOffset } : null;
}

function lagOf(at: TopicPartition, position: Position | undefined, logs: Logs): Lag {
  const currentOffset = orNull(position?.offset);
  const logEndOffset = orNull(logs.ends.get(keyOf(at)));
  // An offset beyond the end belongs to an earlier topic of this name, or to a log that was truncated.
  if (
    position === undefined ||
    currentOffset === null ||
    logEndOffset === null ||
    currentOffset > logEndOffset
  ) {
    return { currentOffset, logEndOffset, lag: null, lagSeconds: null };
  }
  const unread = firstUnread(position, logs);
  const time = unread === null ? 'no message' : logs.timeAt(unread);
  return {
    currentOffset,
    logEndOffset,
    lag: logEndOffset - currentOffset,
    lagSeconds: ageOf(time, logs.nowMs),
  };
}

function ageOf(time: MessageTime, nowMs: number): number | null {
  if (time === 'no message') return 0;
  return typeof time === 'number' ? Math.max(0, Math.round((nowMs - time) / 1000)) : null;
}

function summaryOf(record: GroupRecord, entries: readonly Entry[], logs: Logs): GroupSummary {
  const known = entries
    .filter(({ isLeftover }) => !isLeftover)
    .map((at) => lagOf(at, at.positions[0], logs))
    .filter(({ lag }) => lag !== null);
  const oldest = known.reduce((max, { lagSeconds }) => Math.max(max, lagSeconds ?? 0), 0);
  // If the waiting messages have no timestamps, the age is unknown, even if other partitions are up to date.
  const hasAge = oldest > 0 || (known.length > 0 && known.every(({ lagSeconds }) => lagSeconds !== null));
  return {
    group: record.group,
    kind: kindOf(record),
    protocol: protocolOf(record),
    migrationPhase: phaseOf(record),
    state: stateOf(record, entries),
    members: membersOf(record).length,
    lag: known.length === 0 ? null : known.reduce((sum, { lag }) => sum + (lag ?? 0), 0),
    lagSeconds: hasAge ? oldest : null,
    trend: null,
    countedPartitions: known.length,
    isLagComplete: known.length === entries.length && record.errors.length === 0,
    storesDiffer: entries.some(({ positions }) => positions.length > 1),
  };
}

function protocolOf(record: GroupRecord): GroupSummary['protocol'] {
  if (kindOf(record) === 'zookeeper' || record.kafka?.isManaged !== true) return null;
  return record.kafka.isConverted ? 'consumer' : 'classic';
}

function stateOf(record: GroupRecord, entries: readonly Entry[]): GroupSummary['state'] {
  const { zookeeper, kafka, errors } = record;
  const phase = phaseOf(record);
  const hasMembers = membersOf(record).length > 0;
  if (isUnderWay(phase) && readsThrough(phase) === null && hasMembers) return 'Rebalancing';
  if (kafka !== null && kafka.members.length > 0 && kindOf(record) !== 'zookeeper')
    return kafka.state === 'Stable' ? 'Stable' : 'Rebalancing';
  if (zookeeper === null || !hasMembers || hasMoved(phase)) return errors.length === 0 ? 'Empty' : 'Unknown';
  if (ConnectorError.is(zookeeper.subscribed)) return 'Unknown';
  const owned = new Set(zookeeper.owned.map(keyOf));
  const topics = new Set(zookeeper.subscribed.topics);
  return entries.every((at) => at.isGone || !topics.has(at.topic) || owned.has(keyOf(at)))
    ? 'Stable'
    : 'Rebalancing';
}

function rowsOf(record: GroupRecord, entries: readonly Entry[], logs: Logs): PartitionDescription[] {
  const { group, zookeeper } = record;
  // Migrating members have partitions at the coordinator before they read through it.
  const kafka = kindOf(record) === 'zookeeper' ? null : record.kafka;
  const nodes = new Map(zookeeper?.owners.map((node) => [keyOf(node), node]));
  const members = new Map(
    kafka?.members.flatMap(({ memberId, partitions }) =>
      partitions.map((at) => [keyOf(at), memberId] as const),
    ),
  );
  return entries.flatMap((at) => {
    const { topic, partition, positions, isGone } = at;
    const key = keyOf(at);
    const node = nodes.get(key);
    const owner = members.get(key) ?? (node?.isLock === false ? node.threadId : null);
    return (positions.length === 0 ? [undefined] : positions).map((position) => {
      const lag = lagOf(at, position, logs);
      const { currentOffset: offset, logEndOffset } = lag;
      const marks: PartitionMark[] = [];
      if (owner === null && !isGone) marks.push('unowned');
      if (node !== undefined && node.staleness !== null) marks.push('stale-owner');
      if ((isGone || at.isLeftover) && position !== undefined) marks.push('stale-offset');
      const start = orNull(logs.starts.get(key)) ?? 0;
      if (offset !== null && (offset < start || offset > (logEndOffset ?? Infinity)))
        marks.push('out-of-range');
      if (positions.length > 1) marks.push('stores-differ');
      const [error = null] = messagesOf([position?.offset, logs.ends.get(key)]);
      return {
        group,
        topic,
        partition,
        ...lag,
        owner,
        store: position?.store ?? null,
        trend: null,
        stillSeconds: null,
        marks,
        error,
      };
    });
  });
}

function errorsOf(
  { errors, zookeeper }: GroupRecord,
  entries: readonly Entry[],
  { ends }: Logs,
): ConnectorError[] {
  const ofPartitions = entries.flatMap((at) => [
    ends.get(keyOf(at)),
    ...at.positions.map(({ offset }) => offset),
  ]);
  return [...errors, zookeeper?.subscribed, ...ofPartitions].filter((one) => ConnectorError.is(one));
}

/** By the lag in messages, which all groups have. One that could not be read may be the worst of all. */
export function worstFirst(a: GroupSummary, b: GroupSummary): number {
  const rankOf = ({ lag, state }: GroupSummary): number =>
    lag ?? (state === 'Unknown' ? Number.MAX_VALUE : -1);
  return rankOf(b) - rankOf(a) || (b.lagSeconds ?? 0) - (a.lagSeconds ?? 0) || (a.group < b.group ? -1 : 1);
}
