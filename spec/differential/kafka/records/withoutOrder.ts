import { withoutIndices } from '../../Comparison';
import type { Part } from '../definitions/PartReader';
import type { Release } from '../releases';
import { sortedEntries } from './sortedEntries';

type Key = readonly [array: string, by: string];

/** Arrays that real brokers build from hash tables. Their order differs between releases. */
const ORDERLESS: Readonly<Record<string, readonly Key[]>> = {
  Metadata: [
    ['brokers', 'nodeId'],
    ['topics', 'name'],
    ['topics[].partitions', 'partitionIndex'],
  ],
  Produce: [
    ['responses', 'name'],
    ['responses[].partitionResponses', 'index'],
  ],
  ListOffsets: [
    ['topics', 'name'],
    ['topics[].partitions', 'partitionIndex'],
  ],
  OffsetCommit: [
    ['topics', 'name'],
    ['topics[].partitions', 'partitionIndex'],
  ],
  OffsetFetch: [
    ['topics', 'name'],
    ['topics[].partitions', 'partitionIndex'],
    ['groups[].topics', 'name'],
    ['groups[].topics[].partitions', 'partitionIndex'],
  ],
  JoinGroup: [['members', 'metadata']],
  DescribeGroups: [['groups[].members', 'memberMetadata']],
  ListGroups: [['groups', 'groupId']],
};

/** Only for 0.8. Later brokers keep the requested order, which decides which partition is read first. */
const FETCH_OF_OLD: readonly Key[] = [
  ['responses', 'topic'],
  ['responses[].partitions', 'partitionIndex'],
];

/** Records that an order was not compared. */
const ORDER: Part = { field: 'order (of a hash table)', bytes: Buffer.alloc(0), isInside: true };

/** Sorts the arrays whose order does not matter. */
export function withoutOrder(api: string, release: Release, parts: readonly Part[]): readonly Part[] {
  const keys = keysOf(api, release);
  const hasOrder = parts.some(({ field }) => keys.some(([array]) => isSecondOf(field, array)));
  if (!hasOrder) return parts;
  const sorted = keys.reduce<readonly Part[]>(
    (before, [array, by]) => sortedEntries(before, array, by),
    parts,
  );
  return [...sorted, ORDER];
}

function keysOf(api: string, { format, generation }: Release): readonly Key[] {
  if (api === 'Fetch' && format === 0) return FETCH_OF_OLD;
  const keys = ORDERLESS[api] ?? [];
  // Kafka 4 collects the groups by their partitions of the offsets topic.
  return api === 'DescribeGroups' && generation === '4' ? [['groups', 'groupId'], ...keys] : keys;
}

function isSecondOf(field: string, array: string): boolean {
  return field.includes('[1].') && withoutIndices(field).startsWith(`${array}[].`);
}
