/**
 * A script that specs run as a child process (`SubjectProcess`). It sends requests to a broker through a proxy that
 * corrupts the responses, and decodes the fetched messages.
 */
import { setTimeout as delay } from 'node:timers/promises';

import { ConnectorError } from '../../../lib';
import { BrokerConnection, type BrokerEndpoint } from '../../../lib/kafka/connection/BrokerConnection';
import { fetchRequest, type FetchedPartition } from '../../../lib/kafka/protocol/fetch';
import { findCoordinatorRequest } from '../../../lib/kafka/protocol/findCoordinator';
import { listOffsetsRequest } from '../../../lib/kafka/protocol/listOffsets';
import { metadataRequest } from '../../../lib/kafka/protocol/metadata';
import { offsetCommitRequest } from '../../../lib/kafka/protocol/offsetCommit';
import { offsetFetchRequest } from '../../../lib/kafka/protocol/offsetFetch';
import type { KafkaRequest } from '../../../lib/kafka/protocol/wire';
import { MessageCursor } from '../../../lib/kafka/records/MessageCursor';
import { scanMessageSet } from '../../../lib/kafka/records/messageSet';
import { BUSY_MS } from '../waitFor';
import { reportFailure, runSubject, settled, type Outcomes } from './subject';

/**
 * The maximum decompressed size of a message set. Some corrupted responses contain a valid set that is huge when
 * decompressed. Decompressing all of it would fail the spec, which limits the size of any buffer that this process
 * allocates.
 */
const MAX_INFLATED_BYTES = 1024 * 1024;

/** The options of this script, passed as JSON in its first argument. */
export interface BrokerSubjectOptions {
  readonly broker: BrokerEndpoint;
  readonly topic: string;
  readonly partitions: number;
  readonly maxFrameBytes: number;
  /** The number of simultaneous connections. */
  readonly slots: number;
}

/**
 * The timeout for connections and requests. With a shorter one, most connections on a busy machine time out before
 * their first response.
 */
const TIMEOUT_MS = 600;
const WAIT_MS = 30;
const MAX_BYTES = 100_000;
const ROUNDS = 5;
const GROUP = 'subject';
/** A response of `MAX_BYTES` cannot hold this many messages, so a cursor that returns more is in an endless loop. */
const MAX_MESSAGES = 100_000;

/** The error codes that `MessageCursor` may throw for a damaged message. */
const CURSOR_CODES = ['MESSAGE_CORRUPT', 'MESSAGE_TOO_LARGE', 'CODEC_UNSUPPORTED', 'FORMAT_UNSUPPORTED'];

const options = JSON.parse(process.argv[2] ?? '{}') as BrokerSubjectOptions;
const outcomes: Outcomes = {};
let isStopping = false;
/**
 * When the proxy was last seen to keep up with the load: a connection ended less than `TIMEOUT_MS` after its start,
 * successfully or not. The longer ago that was, the longer the function `live` pauses between connections.
 */
let keptUpAtMs = performance.now();

/** Scans and decodes the fetched records of a partition, as the connector does. Returns the number of messages. */
function readAll(
  { topic, partition, records, abortedTransactions }: FetchedPartition,
  fromOffset = 0,
): number {
  const { validBytes, nextOffset } = scanMessageSet(records);
  if (validBytes > records.length || !Number.isSafeInteger(nextOffset))
    reportFailure('a set was scanned wrongly');
  const cursor = new MessageCursor(records, fromOffset, topic, partition, {
    abortedTransactions,
    maxInflatedBytes: MAX_INFLATED_BYTES,
  });
  let count = 0;
  try {
    for (let last = -1; cursor.advance(); last = cursor.offset) {
      count += 1;
      if (cursor.offset <= last || !Number.isSafeInteger(cursor.offset))
        reportFailure(`offset ${cursor.offset}`);
      if (count > MAX_MESSAGES) {
        reportFailure('endless messages');
        break;
      }
    }
  } catch (error) {
    if (!ConnectorError.is(error) || !CURSOR_CODES.includes(error.code))
      reportFailure('the cursor threw', error);
    else outcomes[error.code] = (outcomes[error.code] ?? 0) + 1;
  }
  return count;
}

const offsets = (time: 'smallest' | 'largest'): ReturnType<typeof listOffsetsRequest> =>
  listOffsetsRequest(
    Array.from({ length: options.partitions }, (_, partition) => ({ topic: options.topic, partition, time })),
    'read_committed',
  );

const fetching = (maxWaitMs: number, from: readonly number[] = []): ReturnType<typeof fetchRequest> =>
  fetchRequest({
    maxWaitMs,
    minBytes: 1,
    maxBytes: MAX_BYTES,
    isolationLevel: 'read_committed',
    partitions: Array.from({ length: options.partitions }, (_, partition) => ({
      topic: options.topic,
      partition,
      offset: from[partition] ?? 0,
      maxBytes: MAX_BYTES,
    })),
  });

/** Builds the requests that find a group's coordinator, and commit and fetch its offsets. */
function ofGroup(): KafkaRequest<unknown>[] {
  const positions = [{ topic: options.topic, partition: 0, nextOffset: 5 }];
  return [
    findCoordinatorRequest(GROUP),
    offsetCommitRequest(GROUP, positions),
    offsetFetchRequest(GROUP, positions, { requireStable: true }),
  ];
}

function open(): Promise<BrokerConnection> {
  const { broker, maxFrameBytes } = options;
  return BrokerConnection.connect(broker, { clientId: 'subject', timeoutMs: TIMEOUT_MS, maxFrameBytes });
}

/** Sends several requests at once, waits for all of them to settle, and decodes the fetched messages. */
async function round(connection: BrokerConnection): Promise<void> {
  const call = <T>(request: KafkaRequest<T>): Promise<T | undefined> =>
    settled(request.api.name, TIMEOUT_MS + BUSY_MS, () => connection.request(request), { outcomes });
  const [first, , , second] = await Promise.all([
    call(fetching(WAIT_MS)),
    call(metadataRequest([options.topic])),
    call(offsets('smallest')),
    call(fetching(WAIT_MS)),
    call(offsets('largest')),
    ...ofGroup().map((request) => call(request)),
  ]);
  for (const response of [first, second])
    for (const partition of response?.partitions ?? []) readAll(partition);
}

async function live(): Promise<void> {
  while (!isStopping) {
    const startedMs = performance.now();
    // Allow three timeouts: one to connect, one for the ApiVersions request, and one to reconnect if the broker is too
    // old to support ApiVersions.
    const connection = await settled('connect', 3 * TIMEOUT_MS + BUSY_MS, open, { outcomes });
    for (let n = 0; n < ROUNDS && connection?.closed === false; n += 1) await round(connection);
    connection?.close();
    if (performance.now() - startedMs < TIMEOUT_MS) keptUpAtMs = performance.now();
    // Back off while the proxy is slow. Otherwise, new connections would queue up behind those that have already timed
    // out, and the proxy would never catch up.
    await delay((performance.now() - keptUpAtMs) / 2);
  }
}

async function checkHealthy(): Promise<unknown> {
  const connection = await open();
  const { topics } = await connection.request(metadataRequest([options.topic]));
  let count = 0;
  const nexts = Array.from({ length: options.partitions }, () => 0);
  // Fetch several times, because newer brokers down-convert only a part of a partition per fetch.
  for (let left = ROUNDS; left > 0; left -= 1) {
    const { partitions } = await connection.request(fetching(WAIT_MS, nexts));
    for (const part of partitions) {
      count += readAll(part, nexts[part.partition]);
      nexts[part.partition] = Math.max(nexts[part.partition] ?? 0, scanMessageSet(part.records).nextOffset);
    }
  }
  const smallest = await connection.request(offsets('smallest'));
  connection.close();
  return [topics[0]?.partitions.length, count, smallest.map(({ offset }) => offset)];
}

let living: Promise<unknown> = Promise.resolve();

runSubject({
  start: () => {
    living = Promise.all(Array.from({ length: options.slots }, live));
    return Promise.resolve();
  },
  stop: async () => {
    isStopping = true;
    await living;
    return outcomes;
  },
  sound: checkHealthy,
});
