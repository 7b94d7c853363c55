/**
 * Embedded brokers support neither transactions nor compaction. This file imitates the offset gaps that these features
 * leave in a log, and the way in which an open transaction hides the rest of a log.
 */
import { delay } from '../../../../lib/common/delay';
import { splitEntries } from '../../../../lib/testing/kafka/log/entryLayout';
import type { PartitionLog } from '../../../../lib/testing/kafka/log/PartitionLog';
import { readBatchHeader } from '../../../../lib/testing/kafka/log/recordBatch';
import { encodeRecords, type OutgoingMessage } from '../../../../lib/testing/kafka/log/writeEntries';
import { fetchHandler } from '../../../../lib/testing/kafka/requests/fetch';
import { listOffsetsHandler } from '../../../../lib/testing/kafka/requests/listOffsets';
import type { RequestContext } from '../../../../lib/testing/kafka/requests/RequestHandler';
import { crc32c } from '../../../../lib/kafka/records/crc32c';
import type { GapKind } from '../plan/Schedule';

/** Byte positions of fields in the header of a record batch. */
const [CRC_AT, ATTRIBUTES_AT, FLAGS_AT, PRODUCER_ID_AT] = [17, 21, 22, 43];
const [TRANSACTIONAL, CONTROL] = [0x10, 0x20];
const [ABORT, COMMIT] = [0, 1];
const PRODUCE_VERSION = 7;
/** One producer commits all its transactions, and the other aborts all. So a batch's producer id shows the outcome. */
const [COMMITTING_PRODUCER, ABORTING_PRODUCER] = [1, 2];
const COMPACTED_MESSAGES = 3;
const ABORTED: OutgoingMessage = { key: null, value: Buffer.from('aborted') };
const READ_COMMITTED = 1;
const LATEST = -1;

/** The first offset of the open transaction, for each log that has one. */
const lastStableOffsets = new WeakMap<PartitionLog, number>();

/**
 * Appends a range of offsets from which a consumer gets no message. After a `compacted` gap, the caller must append a
 * message at once.
 */
export function appendGap(log: PartitionLog, kind: GapKind): void {
  // Truncating to an offset beyond the end of the log removes nothing, and only advances the end offset.
  if (kind === 'compacted') log.truncate(log.endOffset + COMPACTED_MESSAGES);
  if (kind === 'marker') append(log, [markerOf(COMMIT)], COMMITTING_PRODUCER, TRANSACTIONAL | CONTROL);
  if (kind === 'opened' || kind === 'aborted') {
    lastStableOffsets.set(log, log.endOffset);
    append(log, [ABORTED, ABORTED], ABORTING_PRODUCER, TRANSACTIONAL);
  }
  if (kind === 'abort marker' || kind === 'aborted') {
    append(log, [markerOf(ABORT)], ABORTING_PRODUCER, TRANSACTIONAL | CONTROL);
    lastStableOffsets.delete(log);
  }
}

function markerOf(type: number): OutgoingMessage {
  return { key: Buffer.from([0, 0, 0, type]), value: Buffer.alloc(6) };
}

/**
 * Appends a transactional batch. `PartitionLog` refuses such batches, so this function stores an ordinary batch and
 * then patches its header.
 */
function append(log: PartitionLog, messages: OutgoingMessage[], producerId: number, flags: number): void {
  const records = encodeRecords(messages, { format: 2, codec: 'none', timestampMs: Date.now() });
  const { baseOffset } = log.append(records, PRODUCE_VERSION);
  const batch = log.read(baseOffset, { maxBytes: 0, isFirstWhole: true }, 2).records;
  batch.writeUInt8(flags, FLAGS_AT);
  batch.writeBigInt64BE(BigInt(producerId), PRODUCER_ID_AT);
  batch.writeInt32BE(
    crc32c(new DataView(batch.buffer, batch.byteOffset), ATTRIBUTES_AT, batch.length),
    CRC_AT,
  );
}

/** Makes all embedded brokers of this process list the aborted transactions for consumers with `read_committed`. */
export function reportAbortedTransactions(): void {
  const respond = fetchHandler.respond.bind(fetchHandler);
  fetchHandler.respond = async (request, context) => {
    const response = await respond(request, context);
    for (const partition of response?.responses?.flatMap(({ partitions = [] }) => partitions) ?? []) {
      const { abortedTransactions, records } = partition;
      if (abortedTransactions && records)
        Object.assign(partition, { abortedTransactions: abortedIn(records) });
    }
    return response;
  };
}

/** Makes all embedded brokers of this process stop consumers with `read_committed` at an open transaction. */
export function hideOpenTransactions(): void {
  const fetch = fetchHandler.respond.bind(fetchHandler);
  fetchHandler.respond = async (request, context) => {
    const response = await fetch(request, context);
    if (request.isolationLevel !== READ_COMMITTED) return response;
    let [hasHidden, hasRecords] = [false, false];
    for (const { topic, partitions = [] } of response?.responses ?? [])
      for (const partition of partitions) {
        const lastStableOffset = lastStableOffsetOf(topic, partition.partitionIndex, context);
        if (lastStableOffset !== undefined && partition.records) {
          const batches = splitEntries(partition.records);
          const stable = batches.filter((batch) => readBatchHeader(batch).baseOffset < lastStableOffset);
          Object.assign(partition, { lastStableOffset, records: Buffer.concat(stable) });
          hasHidden ||= stable.length < batches.length;
        }
        hasRecords ||= (partition.records?.length ?? 0) > 0;
      }
    // The broker has responded at once because of the hidden records. A real one would have waited.
    if (hasHidden && !hasRecords) await delay(request.maxWaitMs, context.signal);
    return response;
  };

  const listOffsets = listOffsetsHandler.respond.bind(listOffsetsHandler);
  listOffsetsHandler.respond = async (request, context) => {
    const response = await listOffsets(request, context);
    if (request.isolationLevel !== READ_COMMITTED) return response;
    for (const { name, partitions } of request.topics)
      for (const { partitionIndex, timestamp } of partitions) {
        const offset = lastStableOffsetOf(name, partitionIndex, context);
        const found = response?.topics
          ?.find((one) => one.name === name)
          ?.partitions?.find((one) => one.partitionIndex === partitionIndex);
        if (timestamp === LATEST && offset !== undefined && found?.offset !== undefined)
          Object.assign(found, { offset });
      }
    return response;
  };
}

function lastStableOffsetOf(topic = '', partition = 0, { cluster }: RequestContext): number | undefined {
  const log = cluster.topics.get(topic)?.partitions[partition]?.log;
  return log && lastStableOffsets.get(log);
}

function abortedIn(records: Buffer): { producerId: number; firstOffset: number }[] {
  return splitEntries(records)
    .map(readBatchHeader)
    .filter(({ producerId, isControl }) => producerId === ABORTING_PRODUCER && !isControl)
    .map(({ producerId, baseOffset }) => ({ producerId, firstOffset: baseOffset }));
}
