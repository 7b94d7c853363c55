import type { BrokerAddress } from './cluster/clusterFiles';
import { Producer } from './produce/Producer';

/** Long enough for an election. */
const LIMIT_MS = 60_000;

/** Writes one batch. Only the first broker is asked for the leader, as specs cut off others. */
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
