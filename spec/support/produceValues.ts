import type { BrokerAddress } from './cluster/clusterFiles';
import { Producer } from './produce/Producer';

/** The produce timeout, which is long enough for a leader election. */
const LIMIT_MS = 60_000;

/**
 * Produces `values` to one partition as a single batch. Only the first broker is asked for metadata, because a spec may
 * have made the other brokers unreachable.
 */
export async function produceValues(
  { brokers }: { readonly brokers: readonly BrokerAddress[] },
  topic: string,
  values: readonly string[],
  partition = 0,
): Promise<void> {
  await using producer = new Producer({ brokers: brokers.slice(0, 1), magic: 2, timeoutMs: LIMIT_MS });
  await producer.send(
    topic,
    partition,
    values.map((value) => ({ value })),
  );
}
