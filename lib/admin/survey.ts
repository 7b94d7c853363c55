import { ConnectorError } from '../common/errors';
import { messagesOf, orError, orNull } from '../common/orError';
import { WorkSlice } from '../common/WorkSlice';
import type { ClusterAccess } from './cluster/ClusterAccess';
import { describeAll, type Reading, type Readings } from './describe';
import { readAllGroups, subscribedTopics, type GroupRecord } from './groups/readGroups';
import type { GroupFilter, OffsetsStorage, Verification } from './types';
import { verificationOf } from './verify';

/**
 * A source of data about a group: its znodes (`zookeeper`), its coordinator (`kafka`), or its partitions' leaders
 * (`logs`).
 */
export type Source = OffsetsStorage | 'logs';

/** The combined results of describing and verifying a group. */
export interface GroupReport extends Reading {
  readonly verification: Pick<Verification, 'assignor' | 'findings'>;
  /** The topics that the group has offsets or partitions in, or subscribes to, sorted. */
  readonly topics: readonly string[];
  /**
   * `sources` lists the servers that returned data about the group: ZooKeeper, the coordinator or the partition
   * leaders. `silent` lists the servers whose data is missing, probably because a request failed.
   */
  readonly sources: readonly Source[];
  readonly silent: readonly Source[];
}

/** The result of one poll of the monitor: a full report on every group. */
export interface Survey extends Readings {
  /** When the poll began, in milliseconds since the Unix epoch. */
  readonly atMs: number;
  readonly reports: readonly GroupReport[];
  /** The number of brokers. If the brokers are unreachable, this is null and `partitionCounts` is empty. */
  readonly brokers: number | null;
  readonly partitionCounts: ReadonlyMap<string, number>;
}

/**
 * Describes and verifies all groups that match the filter. It sends the same requests as `listGroups`, and also reads
 * the owner znodes.
 */
export async function surveyGroups(access: ClusterAccess, filter: GroupFilter): Promise<Survey> {
  const atMs = Date.now();
  // Read the groups without the topic filter, because verifying a group's partition owners needs all of its topics.
  // `describeAll` applies the filter afterwards.
  const all = await readAllGroups(access, { group: filter.group, readsOwners: true });
  const { records, describe, unlisted, errors } = await describeAll(access, all, filter);
  const reports: GroupReport[] = [];
  const slice = new WorkSlice();
  for (const record of records) {
    if (slice.isOver) await slice.next();
    reports.push(
      await reportOf(access, record, describe(record), [...new Set([...all.unlisted, ...record.unread])]),
    );
  }
  const metadata = orNull(access.metadata);
  return {
    atMs,
    reports,
    unlisted,
    errors: [...new Set([...errors, ...reports.flatMap(({ description }) => description.errors)])],
    brokers: metadata && access.cluster.brokers.advertised.length,
    partitionCounts: new Map(metadata?.topics.map((topic) => [topic, metadata.partitionsOf(topic).length])),
  };
}

async function reportOf(
  access: ClusterAccess,
  record: GroupRecord,
  reading: Reading,
  failed: readonly Source[],
): Promise<GroupReport> {
  const { description } = reading;
  const { partitions, errors } = description;
  const sources: Source[] = [];
  if (record.zookeeper !== null) sources.push('zookeeper');
  if (record.kafka !== null) sources.push('kafka');
  if (partitions.some(({ logEndOffset }) => logEndOffset !== null)) sources.push('logs');
  // Check whether any of the group's partitions still exists. If one does and no end offset was returned, the partition
  // leaders have probably failed to answer.
  const hasLogs = partitions.some((at) => orNull(access.metadata)?.has(at) !== false);
  const verification = await orError(verificationOf(access, record));
  const topics = [...new Set([...partitions.map(({ topic }) => topic), ...subscribedTopics(record)])].sort();
  return {
    ...reading,
    description: { ...description, errors: [...new Set([...errors, ...messagesOf([verification])])] },
    verification: ConnectorError.is(verification) ? { assignor: null, findings: [] } : verification,
    topics,
    sources,
    silent: [...failed, ...(hasLogs ? (['logs'] as const) : [])].filter((one) => !sources.includes(one)),
  };
}
