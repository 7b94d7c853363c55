/**
 * Helpers for specs that expose several kinds of member (the configurations in `SETTINGS`) to the same fault at the
 * same time. Each member has its own group.
 */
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

/**
 * The name of a member configuration in `SETTINGS`. The kinds `zookeeper`, `kafka` and `dual` all use a ZooKeeper group
 * with eager rebalancing. They commit offsets to ZooKeeper, to Kafka, and to both, respectively.
 */
export type Kind = keyof typeof SETTINGS;

/** All kinds of member. Before Kafka 4, the kind `consumer` falls back to the classic group protocol. */
export const EVERY_KIND = Object.keys(SETTINGS) as Kind[];
/** The kinds of member that together cover every way to store offsets. */
export const EVERY_STORE: readonly Kind[] = ['zookeeper', 'dual', 'kafka', 'coordinator'];
export const BOTH_MEMBERSHIPS: readonly Kind[] = ['zookeeper', 'coordinator'];
export const IN_ZOOKEEPER: readonly Kind[] = ['zookeeper', 'dual', 'kafka'];
export const WITH_OFFSETS_IN_KAFKA: readonly Kind[] = ['dual', 'kafka', 'coordinator'];

/** What a member has seen during a test: message values, errors, and events such as offset resets or log truncation. */
export interface Outcome {
  readonly values: readonly (string | null)[];
  /** The errors that the member's message streams threw while it was iterating over them. */
  readonly errors: readonly string[];
  readonly outOfRange: readonly { readonly from: number | null; readonly to: number }[];
  readonly truncated: readonly ConnectorEvents['partition:truncated'][];
  readonly recreated: readonly string[];
  readonly replaced: readonly ConnectorEvents['cluster:replaced'][];
}

const UNEVENTFUL = { errors: [], outOfRange: [], truncated: [], recreated: [], replaced: [] };

/**
 * Starts one member of each kind, each in a separate consumer group with the id `${name}-${kind}`. The `group` argument
 * only supplies the cluster and the topics, and stops the members when it is disposed of.
 */
export function joinEach(
  group: TestGroup,
  kinds: readonly Kind[],
  name: string,
  options: JoinOptions = {},
): Promise<LocalMember[]> {
  return Promise.all(kinds.map((kind) => joinAs(group, kind, name, options)));
}

/**
 * Starts one member with the configuration `SETTINGS[kind]` in the consumer group `${name}-${kind}`. The `group`
 * argument only supplies the cluster and the topics, and stops the member when it is disposed of.
 */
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

/** Returns whether a `TestGroup` with members of the given `kind` starts out in ZooKeeper or with the coordinator. */
export function membershipOf(kind: Kind): GroupKind {
  return ['zookeeper', 'migrating'].includes(SETTINGS[kind]['group.membership'])
    ? 'zookeeper'
    : 'coordinator';
}

/** Returns the `bootstrap.servers` setting. Migrating members need it even while their group is in ZooKeeper. */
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

/**
 * Waits until each member has emitted `offset:reset`, which shows that it has looked up where to start in a partition
 * without a committed offset. Awaiting `createMessageStreams` is not enough, because that call waits at most 5 s for
 * the look-up.
 */
export function untilPositioned(members: readonly LocalMember[]): Promise<void> {
  return untilEach(members, 'the start position', (member) => member.eventsOf('offset:reset').length > 0);
}

/** Resolves when each member has either received a message with the given `value` or reported an error. */
export function untilValue(members: readonly LocalMember[], value: string): Promise<void> {
  return untilEach(members, `the message "${value}"`, ({ messages, errors }) => {
    return errors.length > 0 || messages.some((message) => message.value === value);
  });
}

/**
 * Waits until each member has received a message with the value `last`, or has reported an error. Returns each member's
 * `Outcome` (message values, errors and events) by consumer id. `alike` builds the expected result.
 */
export async function outcomesOf(
  members: readonly LocalMember[],
  last: string,
): Promise<Record<string, Outcome>> {
  await untilValue(members, last);
  return Object.fromEntries(members.map((member) => [member.consumerId, outcomeOf(member)]));
}

/**
 * Builds the expected result of `outcomesOf`: the same `outcome` for each member, by consumer id. Fields that `outcome`
 * omits default to empty lists.
 */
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
