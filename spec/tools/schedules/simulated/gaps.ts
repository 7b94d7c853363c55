/**
 * Embedded brokers support neither transactions nor compaction. This file imitates the offset gaps that these features
 * leave in a log.
 */
import { splitEntries } from '../../../../lib/testing/kafka/log/entryLayout';
import type { PartitionLog } from '../../../../lib/testing/kafka/log/PartitionLog';
import { readBatchHeader } from '../../../../lib/testing/kafka/log/recordBatch';
import { encodeRecords, type OutgoingMessage } from '../../../../lib/testing/kafka/log/writeEntries';
import { fetchHandler } from '../../../../lib/testing/kafka/requests/fetch';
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

/**
 * Appends a range of offsets from which a consumer gets no message. After a `compacted` gap, the caller must append a
 * message at once.
 */
export function appendGap(log: PartitionLog, kind: GapKind): void {
  // Truncating to an offset beyond the end of the log removes nothing, and only advances the end offset.
  if (kind === 'compacted') log.truncate(log.endOffset + COMPACTED_MESSAGES);
  else if (kind === 'marker') append(log, [markerOf(COMMIT)], COMMITTING_PRODUCER, TRANSACTIONAL | CONTROL);
  else {
    append(log, [ABORTED, ABORTED], ABORTING_PRODUCER, TRANSACTIONAL);
    append(log, [markerOf(ABORT)], ABORTING_PRODUCER, TRANSACTIONAL | CONTROL);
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

function abortedIn(records: Buffer): { producerId: number; firstOffset: number }[] {
  return splitEntries(records)
    .map(readBatchHeader)
    .filter(({ producerId, isControl }) => producerId === ABORTING_PRODUCER && !isControl)
    .map(({ producerId, baseOffset }) => ({ producerId, firstOffset: baseOffset }));
}
