import { fetch } from '../../../../../lib/testing/kafka/requests/fetch';
import type { BrokerClient } from './BrokerClient';
import type { fetchOf } from './records';
import type { TestBrokers } from './TestBrokers';

/** Appends to a log without a request. */
export function append(brokers: TestBrokers, topic: string, records: Buffer, partition = 0): void {
  const version = brokers.kafka.generation === '0.8' ? 0 : 3;
  const result = brokers.kafka.topics.get(topic)?.partitions[partition]?.log.append(records, version);
  expect(result?.errorCode).toBe(0);
}

/** The only partition of a response to Fetch. */
export async function fetchOne(client: BrokerClient, version: number, request: ReturnType<typeof fetchOf>) {
  const response = await client.request(fetch, version, request);
  const [partition] = response.responses[0]?.partitions ?? [];
  if (partition === undefined) throw new Error('a response without a partition');
  return partition;
}
