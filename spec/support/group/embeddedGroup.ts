/** A group `g` with an embedded cluster of its own, whose messages the spec produces itself. */
import { EmbeddedCluster, type EmbeddedClusterOptions } from '../../../lib/testing';
import type { LocalMember } from '../members/LocalMember';
import { KafkaTap } from '../proxy/KafkaTap';
import { waitFor } from '../waitFor';
import type { GroupKind } from './Member';
import { TestGroup, type Topics } from './TestGroup';

export type EmbeddedGroup = TestGroup<EmbeddedCluster>;

/** The options of a coordinator group `g` whose members quickly notice a rebalance. */
export const GROUP_G = {
  name: 'g',
  membership: 'coordinator',
  properties: { 'heartbeat.interval.ms': 100 },
} as const;

interface Options extends Omit<EmbeddedClusterOptions, 'topics' | 'brokerProperties'> {
  readonly topics: Topics;
  readonly brokerProperties?: Readonly<Record<string, string>>;
  /** Default: 'coordinator'. */
  readonly membership?: GroupKind;
}

export function embeddedGroup(options: Options): Promise<EmbeddedGroup> {
  return start(options);
}

/** With one broker whose requests and responses the spec can see and hold back. */
export async function tappedGroup(options: Options): Promise<EmbeddedGroup & { readonly tap: KafkaTap }> {
  const tap = await KafkaTap.start();
  const advertised = { 'advertised.listeners': `PLAINTEXT://${tap.proxy.address}` };
  const brokerProperties = { ...options.brokerProperties, ...advertised };
  const group = await start({ ...options, brokerProperties }, tap.proxy.address);
  tap.proxy.target = group.cluster.brokers[0] ?? tap.proxy.target;
  return Object.assign(
    group.defer(() => tap[Symbol.asyncDispose]()),
    { tap },
  );
}

async function start(
  { topics, membership = 'coordinator', ...options }: Options,
  bootstrapServers?: string,
): Promise<EmbeddedGroup> {
  const cluster = await EmbeddedCluster.start(options);
  const properties = {
    'bootstrap.servers': bootstrapServers ?? cluster.bootstrapServers,
    'heartbeat.interval.ms': 100,
  };
  const group = await TestGroup.on(cluster, { name: 'g', membership, topics, properties });
  return group.defer(() => cluster.stop());
}

/** The committed offset of each partition of a topic. */
export function committedOf({ cluster, name }: EmbeddedGroup, topic = 't'): (number | undefined)[] {
  const offsets = cluster.committedOffsets(name).get(topic);
  return cluster.describeTopic(topic).map(({ partition }) => offsets?.get(partition)?.offset);
}

export function generationOf({ cluster, name }: EmbeddedGroup): number {
  return cluster.describeGroup(name).generation;
}

export function memberIdsOf({ cluster, name }: EmbeddedGroup): string[] {
  return cluster.describeGroup(name).members.map(({ memberId }) => memberId);
}

/** Waits until the members have received as many different values as these, in any order. */
export async function untilReceived(
  members: readonly LocalMember[],
  values: readonly string[],
): Promise<void> {
  await waitFor(() => new Set(valuesOf(members)).size >= new Set(values).size, {
    description: `${values.length} messages`,
    details: () => members.map(({ log }) => log).join('\n'),
  });
}

export function valuesOf(members: readonly LocalMember[]): (string | null)[] {
  return members.flatMap(({ messages }) => messages.map(({ value }) => value));
}

/** "0" to "count - 1", with a prefix. */
export function numbered(count: number, prefix = ''): string[] {
  return Array.from({ length: count }, (_, n) => `${prefix}${n}`);
}
