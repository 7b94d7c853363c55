import { CELLS, isMainCell } from '../cells';
import type { Settings } from '../clients/job';
import type { ClientName } from '../clientTable';

/**
 * The workloads of the "peers" benchmark, which compares this package with other Kafka clients. Some Node clients need
 * minutes per topic, so compressed topics are left out to keep the run short.
 */
export const PEER_CELLS = CELLS.filter((cell) => isMainCell(cell) && cell.codec === 'none');

export interface NodePeer {
  readonly name: 'platformatic' | 'kafkajs' | 'confluent';
  readonly label: string;
  readonly candidates: readonly Settings[];
}

const FETCH_BYTES = [64, 256, 1024, 4096].map((kib) => kib * 1024);
/**
 * The commit interval for kafkajs and @platformatic/kafka. Without an interval, both clients commit after each fetch,
 * which penalizes small fetch sizes.
 */
export const COMMIT_MS = 5000;

export const NODE_PEERS: readonly NodePeer[] = [
  {
    name: 'platformatic',
    label: '@platformatic/kafka',
    candidates: FETCH_BYTES.map((maxBytes) => ({ maxBytes, autocommit: COMMIT_MS })),
  },
  {
    name: 'kafkajs',
    label: 'kafkajs',
    candidates: FETCH_BYTES.map((maxBytes) => ({ maxBytes, autoCommitInterval: COMMIT_MS })),
  },
  {
    name: 'confluent',
    label: 'Confluent (Node)',
    // By default, Confluent's client passes 1.5 s worth of messages from librdkafka to JavaScript at once, and stops
    // fetching for 1 s when its queue is full. These settings shorten both times.
    candidates: [64, 256, 1024, 4096].map((messages) => ({
      'js.consumer.max.batch.size': messages,
      'js.consumer.max.cache.size.per.worker.ms': 1,
      'fetch.queue.backoff.ms': 10,
    })),
  },
];

export const OURS = 'connector-batches';

/** All clients of the "peers" benchmark, each with the label that it has in that benchmark's table and chart. */
export const LABELS: readonly (readonly [ClientName, string])[] = [
  [OURS, 'this package'],
  ['franz-go', 'franz-go'],
  ['java', 'Java'],
  ...NODE_PEERS.flatMap(({ name, label }) => [
    [`${name}-tuned`, `${label}, tuned`] as const,
    [name, `${label}, defaults`] as const,
  ]),
];
