import { ConnectorError } from '../common/errors';
import { messagesOf, orError, orNull } from '../common/orError';
import { WorkSlice } from '../common/WorkSlice';
import type { ClusterAccess } from './cluster/ClusterAccess';
import { describeAll, type Reading, type Readings } from './describe';
import { readAllGroups, subscribedTopics, type GroupRecord } from './groups/readGroups';
import type { GroupFilter, OffsetsStorage, Verification } from './types';
import { verificationOf } from './verify';

/** Where figures come from: the group's nodes, its coordinator, and the leaders of its partitions. */
export type Source = OffsetsStorage | 'logs';

/** What `describe` and `verify` say about a group. */
export interface GroupReport extends Reading {
  readonly verification: Pick<Verification, 'assignor' | 'findings'>;
  /** Those that it has partitions of or subscribes to, sorted. */
  readonly topics: readonly string[];
  /** The sources that have told something about the group, and those that may only have failed to. */
  readonly sources: readonly Source[];
  readonly silent: readonly Source[];
}

/** All groups in full. */
export interface Survey extends Readings {
  /** When the reading began, in milliseconds since 1970. */
  readonly atMs: number;
  readonly reports: readonly GroupReport[];
  /** Null and empty if the brokers are unreachable. */
  readonly brokers: number | null;
  readonly partitionCounts: ReadonlyMap<string, number>;
}

/** Sends the requests of `listGroups`, and reads the owner nodes. */
export async function surveyGroups(access: ClusterAccess, filter: GroupFilter): Promise<Survey> {
  const atMs = Date.now();
  // The owners can be verified only with all topics of a group.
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
  // Of a deleted topic, the brokers have nothing to tell.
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
