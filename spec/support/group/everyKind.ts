/** Members of every kind of group that go through the same fault side by side, each alone in its group. */
import type { ConnectorEvents } from '../../../lib';
import type { LocalMember } from '../members/LocalMember';
import { waitFor } from '../waitFor';
import type { GroupKind } from './Member';
import type { Cluster, JoinOptions, TestGroup } from './TestGroup';

const LIMIT_MS = 60_000;

const COORDINATOR = { 'group.membership': 'coordinator', 'heartbeat.interval.ms': 100 } as const;

export const SETTINGS = {
  zookeeper: { 'group.membership': 'zookeeper' },
  dual: { 'group.membership': 'zookeeper', 'offsets.storage': 'kafka' },
  kafka: { 'group.membership': 'zookeeper', 'offsets.storage': 'kafka', 'dual.commit.enabled': false },
  cooperative: { 'group.membership': 'zookeeper', 'rebalance.protocol': 'cooperative' },
  migrating: { 'group.membership': 'migrating' },
  coordinator: COORDINATOR,
  'cooperative-sticky': { ...COORDINATOR, 'partition.assignment.strategy': 'cooperative-sticky' as 'range' },
  consumer: {
    'group.membership': 'coordinator',
    'group.protocol': 'consumer',
    'rebalance.protocol': 'cooperative',
  },
  groupless: { 'group.membership': 'none' },
} as const;

/** The first three are eager ZooKeeper members, by the place of their offsets. */
export type Kind = keyof typeof SETTINGS;

/** Before Kafka 4, `consumer` falls back to the classic protocol. */
export const EVERY_KIND = Object.keys(SETTINGS) as Kind[];
/** One for each place of the offsets. */
export const EVERY_STORE: readonly Kind[] = ['zookeeper', 'dual', 'kafka', 'coordinator'];
export const BOTH_MEMBERSHIPS: readonly Kind[] = ['zookeeper', 'coordinator'];
export const IN_ZOOKEEPER: readonly Kind[] = ['zookeeper', 'dual', 'kafka'];
export const WITH_OFFSETS_IN_KAFKA: readonly Kind[] = ['dual', 'kafka', 'coordinator'];

/** What a member has received, and what it has said about its positions. */
export interface Outcome {
  readonly values: readonly (string | null)[];
  /** Those that ended a loop. */
  readonly errors: readonly string[];
  readonly outOfRange: readonly { readonly from: number | null; readonly to: number }[];
  readonly truncated: readonly ConnectorEvents['partition:truncated'][];
  readonly recreated: readonly string[];
  readonly replaced: readonly ConnectorEvents['cluster:replaced'][];
}

const UNEVENTFUL = { errors: [], outOfRange: [], truncated: [], recreated: [], replaced: [] };

/** Joins the group "NAME-KIND" for each kind, on the cluster and the topics of `group`, which disposes of the members. */
export function joinEach(
  group: TestGroup,
  kinds: readonly Kind[],
  name: string,
  options: JoinOptions = {},
): Promise<LocalMember[]> {
  return Promise.all(kinds.map((kind) => joinAs(group, kind, name, options)));
}

/** The same for one kind. */
export function joinAs(
  group: TestGroup,
  kind: Kind,
  name: string,
  options: JoinOptions = {},
): Promise<LocalMember> {
  const properties = {
    ...SETTINGS[kind],
    ...(SETTINGS[kind]['group.membership'] !== 'zookeeper' && {
      'bootstrap.servers': group.bootstrapServers,
    }),
    'group.id': `${name}-${kind}`,
    ...options.properties,
  };
  return group.join({ ...options, properties });
}

/** Where a `TestGroup` looks for the owners of such members. */
export function membershipOf(kind: Kind): GroupKind {
  return ['zookeeper', 'migrating'].includes(SETTINGS[kind]['group.membership'])
    ? 'zookeeper'
    : 'coordinator';
}

/** Migrating members need it, although their group is in ZooKeeper. */
export function addressOf({ brokers }: Pick<Cluster, 'brokers'>): { 'bootstrap.servers': string } {
  return { 'bootstrap.servers': brokers.map(({ host, port }) => `${host}:${port}`).join() };
}

export async function stopEach(members: readonly { stop(): Promise<unknown> }[]): Promise<void> {
  await Promise.all(members.map((member) => member.stop()));
}

/** Resolves when the condition holds for each member. */
export async function untilEach(
  members: readonly LocalMember[],
  description: string,
  condition: (member: LocalMember) => boolean,
): Promise<void> {
  const logsOfLate = (): string[] => members.filter((member) => !condition(member)).map(({ log }) => log);
  const details = (): string => logsOfLate().join('\n');
  await waitFor(() => members.every(condition), { timeoutMs: LIMIT_MS, description, details });
}

/** For members that lack the offset of one partition. `createMessageStreams` waits only 5 s for its start position. */
export function untilPositioned(members: readonly LocalMember[]): Promise<void> {
  return untilEach(members, 'the start position', (member) => member.eventsOf('offset:reset').length > 0);
}

/** Resolves when each member has received this value, or an error instead. */
export function untilValue(members: readonly LocalMember[], value: string): Promise<void> {
  return untilEach(members, `the message "${value}"`, ({ messages, errors }) => {
    return errors.length > 0 || messages.some((message) => message.value === value);
  });
}

/** By consumer id, once each member has received the value `last`. Compare them with `alike`. */
export async function outcomesOf(
  members: readonly LocalMember[],
  last: string,
): Promise<Record<string, Outcome>> {
  await untilValue(members, last);
  return Object.fromEntries(members.map((member) => [member.consumerId, outcomeOf(member)]));
}

/** The same outcome for each member. What is not mentioned must not happen. */
export function alike(
  members: readonly LocalMember[],
  outcome: Pick<Outcome, 'values'> & Partial<Outcome>,
): Record<string, Outcome> {
  return Object.fromEntries(members.map(({ consumerId }) => [consumerId, { ...UNEVENTFUL, ...outcome }]));
}

function outcomeOf(member: LocalMember): Outcome {
  const resets = member.eventsOf('offset:reset').filter(({ why }) => why === 'out-of-range');
  return {
    values: member.messages.map(({ value }) => value),
    errors: member.errors.map(String),
    outOfRange: resets.map(({ from, to }) => ({ from, to })),
    truncated: member.eventsOf('partition:truncated'),
    recreated: member.eventsOf('topic:recreated').map(({ topic }) => topic),
    replaced: member.eventsOf('cluster:replaced'),
  };
}
