/** Helpers for specs that run a consumer group on an embedded cluster, without a background producer. */
import type { EmbeddedCluster } from '../../../lib/testing';
import type { LocalMember } from '../members/LocalMember';
import { waitFor } from '../waitFor';
import type { TestGroup } from './TestGroup';

export type EmbeddedGroup = TestGroup<EmbeddedCluster>;

/** The options of a coordinator group `g` whose members quickly notice a rebalance. */
export const GROUP_G = {
  name: 'g',
  membership: 'coordinator',
  properties: { 'heartbeat.interval.ms': 100 },
} as const;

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

/**
 * Waits until `members` together have received at least as many distinct message values as there are in `values`. The
 * values themselves are not compared.
 */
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

/** Returns the numbers from 0 to `count` - 1 as strings, each with the prefix. */
export function numbered(count: number, prefix = ''): string[] {
  return Array.from({ length: count }, (_, n) => `${prefix}${n}`);
}
