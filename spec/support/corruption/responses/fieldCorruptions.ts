import type { Chance } from '../corruption';
import type { AbortedTransaction, FetchResponse, PartitionResponse } from '../../records/fetchResponse';
import type { FieldCorruption } from './corruption';
import { wrongInt64 } from './wrongNumbers';

/**
 * Returns a copy of `response` with `change` applied to one random partition. Returns null if the response has no
 * partitions, or if `change` returns null.
 */
function ofPartition(
  response: FetchResponse,
  chance: Chance,
  change: (one: PartitionResponse) => PartitionResponse | null,
): FetchResponse | null {
  const places = response.topics.flatMap(({ partitions }, topic) =>
    partitions.map((one, index) => ({ one, topic, index })),
  );
  if (places.length === 0) return null;
  const { one, topic, index } = chance.of(places);
  const damaged = change(one);
  const before = response.topics[topic];
  if (damaged === null || before === undefined) return null;
  const partitions = before.partitions.with(index, damaged);
  return { ...response, topics: response.topics.with(topic, { ...before, partitions }) };
}

function damagedList(list: readonly AbortedTransaction[], chance: Chance): AbortedTransaction[] {
  const more = { producerId: BigInt(chance.of([7, 8, -1])), firstOffset: BigInt(chance.below(300)) };
  const at = chance.below(list.length + 1);
  const one = list[at];
  if (one === undefined) return [...list, more];
  return chance.of([
    () => list.toSpliced(at, 1),
    () => [...list, ...list].reverse(),
    () => list.with(at, { ...one, firstOffset: wrongInt64(one.firstOffset, chance) }),
    () => list.with(at, { ...one, producerId: wrongInt64(one.producerId, chance) }),
    () => [...list, more],
  ])();
}

/** Corruptions of a Fetch response outside the records, such as in its lists of partitions and aborted transactions. */
export const fieldCorruptions: readonly FieldCorruption[] = [
  {
    kind: 'other aborted transactions',
    weight: 3,
    ofFields: (response, { chance }) =>
      response.version < 4
        ? null
        : ofPartition(response, chance, (one) => ({
            ...one,
            aborted: damagedList(one.aborted ?? [], chance),
          })),
  },
  {
    kind: 'records of another partition',
    ofFields: (response, { chance, otherRecords }) =>
      ofPartition(response, chance, (one) => ({ ...one, records: otherRecords })),
  },
  {
    kind: 'a repeated partition',
    ofFields: (response, { chance }) => {
      const [topic] = response.topics;
      if (topic === undefined || topic.partitions.length === 0) return null;
      const partitions = [...topic.partitions, chance.of(topic.partitions)];
      return { ...response, topics: response.topics.with(0, { ...topic, partitions }) };
    },
  },
];
