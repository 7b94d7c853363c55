import { ConnectorError } from '../common/errors';
import { messagesOf, orError, orNull } from '../common/orError';
import { WorkSlice } from '../common/WorkSlice';
import type { ClusterAccess } from './cluster/ClusterAccess';
import { describeAll, worstFirst } from './describe';
import { readAllGroups, subscribedTopics, type GroupRecord } from './groups/readGroups';
import type { GroupDescription, GroupSummary, OffsetsStorage, Verification } from './types';
import { verificationOf } from './verify';

/** Where figures come from: the group's nodes, its coordinator, and the leaders of its partitions. */
export type Source = OffsetsStorage | 'logs';

/** What `describe` and `verify` say about a group. */
export interface GroupReport {
  readonly description: GroupDescription;
  readonly verification: Pick<Verification, 'assignor' | 'findings'>;
  /** Those that it has partitions of or subscribes to, sorted. */
  readonly topics: readonly string[];
  /** Those of them that no member subscribes to. Null unless the group is stable, and so shows all subscriptions. */
  readonly unsubscribed: readonly string[] | null;
  /** The sources that have told something about the group, and those that may only have failed to. */
  readonly sources: readonly Source[];
  readonly silent: readonly Source[];
}

/** All groups in full. */
export interface Survey {
  /** When the reading began, in milliseconds since 1970. */
  readonly atMs: number;
  /** The worst first. */
  readonly reports: readonly GroupReport[];
  /** The sides whose groups may be missing. */
  readonly unlisted: readonly Source[];
  /** Why something is missing, in any group or in the list. */
  readonly errors: readonly string[];
  /** Null and empty if the brokers are unreachable. */
  readonly brokers: number | null;
  readonly partitionCounts: ReadonlyMap<string, number>;
}

/** Sends the requests of `listGroups`, and reads the owner nodes. */
export async function surveyGroups(access: ClusterAccess): Promise<Survey> {
  const atMs = Date.now();
  const { records, unlisted, errors } = await readAllGroups(access, { readsOwners: true });
  const describe = await describeAll(access, records);
  const reports: GroupReport[] = [];
  const slice = new WorkSlice();
  for (const record of records) {
    if (slice.isOver) await slice.next();
    reports.push(
      await reportOf(access, record, describe(record), [...new Set([...unlisted, ...record.unread])]),
    );
  }
  const metadata = orNull(access.metadata);
  return {
    atMs,
    reports: reports.sort((a, b) => worstFirst(a.description, b.description)),
    unlisted,
    errors: [
      ...new Set([...messagesOf(errors), ...reports.flatMap(({ description }) => description.errors)]),
    ],
    brokers: metadata && access.cluster.brokers.advertised.length,
    partitionCounts: new Map(metadata?.topics.map((topic) => [topic, metadata.partitionsOf(topic).length])),
  };
}

/** What `listGroups` would say about the group. */
export function summaryOf(description: GroupDescription): GroupSummary {
  const { group, kind, protocol, migrationPhase, state, members, lag, lagSeconds, trend } = description;
  const { countedPartitions, isLagComplete, storesDiffer } = description;
  return {
    group,
    kind,
    protocol,
    migrationPhase,
    state,
    members,
    lag,
    lagSeconds,
    trend,
    countedPartitions,
    isLagComplete,
    storesDiffer,
  };
}

async function reportOf(
  access: ClusterAccess,
  record: GroupRecord,
  description: GroupDescription,
  failed: readonly Source[],
): Promise<GroupReport> {
  const { partitions, errors } = description;
  const sources: Source[] = [];
  if (record.zookeeper !== null) sources.push('zookeeper');
  if (record.kafka !== null) sources.push('kafka');
  if (partitions.some(({ logEndOffset }) => logEndOffset !== null)) sources.push('logs');
  // Of a deleted topic, the brokers have nothing to tell.
  const hasLogs = partitions.some((at) => orNull(access.metadata)?.has(at) !== false);
  const verification = await orError(verificationOf(access, record));
  const subscribed = new Set(subscribedTopics(record));
  const topics = [...new Set([...partitions.map(({ topic }) => topic), ...subscribed])].sort();
  return {
    description: { ...description, errors: [...new Set([...errors, ...messagesOf([verification])])] },
    verification: ConnectorError.is(verification) ? { assignor: null, findings: [] } : verification,
    topics,
    unsubscribed: description.state === 'Stable' ? topics.filter((topic) => !subscribed.has(topic)) : null,
    sources,
    silent: [...failed, ...(hasLogs ? (['logs'] as const) : [])].filter((one) => !sources.includes(one)),
  };
}
