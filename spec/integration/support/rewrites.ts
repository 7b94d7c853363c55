import { UNKNOWN_TOPIC_OR_PARTITION } from '../../../lib/kafka/protocol/errorCodes';
import type { ResponseFields } from '../../support/proxy/kafkaFrames';
import type { KafkaTap, Rewrite } from '../../support/proxy/KafkaTap';

type Fetched = ResponseFields<'Fetch'>['responses'][number]['partitions'][number];
type Stored = ResponseFields<'OffsetFetch'>['topics'][number]['partitions'][number];

/** Changes each partition in the responses to Fetch. */
export function changeFetched(tap: KafkaTap, change: (partition: Fetched) => Fetched): Rewrite {
  return tap.rewrite('Fetch', (response) => {
    if (response.responses.length === 0) return undefined;
    return {
      ...response,
      responses: response.responses.map((topic) => ({ ...topic, partitions: topic.partitions.map(change) })),
    };
  });
}

/** Changes each partition in the responses to OffsetFetch. */
export function changeStored(tap: KafkaTap, change: (partition: Stored) => Stored): Rewrite {
  return tap.rewrite('OffsetFetch', (response) => ({
    ...response,
    topics: response.topics.map((topic) => ({ ...topic, partitions: topic.partitions.map(change) })),
  }));
}

/** How a broker that has just started describes the cluster. */
export const EMPTY_METADATA = [
  { knows: 'nothing', keepBrokers: false },
  { knows: 'brokers, but no topics', keepBrokers: true },
] as const;

/**
 * Lets the broker respond to Metadata like one that has just started, until it was asked about topics that often.
 * Requests that only check the cluster id do not count.
 */
export function emptyMetadata(tap: KafkaTap, keepBrokers: boolean, times: number): Pick<Rewrite, 'count'> {
  const empty = { count: 0 };
  tap.rewrite('Metadata', (response, request) => {
    if (empty.count >= times) return undefined;
    const named = request.as('Metadata')?.topics;
    if (named?.length !== 0) empty.count += 1;
    const topics = (named ?? []).map(({ name }) => ({ name, errorCode: UNKNOWN_TOPIC_OR_PARTITION }));
    return keepBrokers ? { ...response, topics } : { brokers: [], topics };
  });
  return empty;
}
