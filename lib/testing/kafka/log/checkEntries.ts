import { type Generation, isSince } from '../protocol/Generation';
import { AppendRefusal, RequestRefusal } from './AppendRefusal';
import { ZSTD } from './codecs';
import { MAGIC_AT, type MessageFormat, readInt64, splitEntries } from './entryLayout';
import { hasValidMessageCrc } from './messageEntry';
import { codecOfEntry } from './readEntry';
import { type BatchHeader, hasValidBatchCrc } from './recordBatch';

/** The first Produce version that requires exactly one record batch per partition. */
const ONE_BATCH_SINCE = 3;
const ZSTD_SINCE = 7;

/**
 * Splits the `records` field of a Produce request into messages or record batches.
 *
 * @throws AppendRefusal if the data is malformed
 * @throws RequestRefusal from Produce version 3 on, unless the field contains exactly one valid record batch
 * @throws RangeError instead of either error, if the broker imitates Kafka 1.1 and the Produce version is 3 or later.
 *   This error closes the connection, as a real 1.1 broker does when it cannot parse a request.
 */
export function producedEntries(records: Buffer, generation: Generation, produceVersion: number): Buffer[] {
  if (produceVersion < ONE_BATCH_SINCE) return splitEntries(records);
  try {
    const entries = splitEntries(records);
    checkOneBatch(entries, generation, produceVersion);
    return entries;
  } catch (error) {
    if (error instanceof AppendRefusal && !isSince(generation, '3.9'))
      throw new RangeError(error.message, { cause: error });
    throw error;
  }
}

function checkOneBatch(entries: readonly Buffer[], generation: Generation, produceVersion: number): void {
  const [first] = entries;
  if (first === undefined) throw new RequestRefusal('INVALID_RECORD', 'no batch');
  const format = first.readInt8(MAGIC_AT);
  if (format !== 2) throw new RequestRefusal('INVALID_RECORD', `a batch of format ${format}`);
  if (isSince(generation, '3.9') && produceVersion < ZSTD_SINCE && codecOfEntry(first) === ZSTD) {
    throw new RequestRefusal('UNSUPPORTED_COMPRESSION_TYPE', `zstd in version ${produceVersion}`);
  }
  if (entries.length > 1) throw new RequestRefusal('INVALID_RECORD', `${entries.length} batches`);
}

const NEWEST_FORMAT: Readonly<Record<Generation, MessageFormat>> = {
  '0.8': 1, // Kafka 0.8 never checks the magic byte, so it stores format 1 without understanding it.
  '0.9': 1,
  '0.10.2': 1,
  '1.1': 2,
  '3.9': 2,
  '4': 2,
};

/**
 * Validates the format, size, checksum and codec of each produced message or batch, without decoding its contents.
 * Throws an AppendRefusal for the first violation.
 */
export function checkEntries(
  entries: readonly Buffer[],
  { generation, maxMessageBytes }: { readonly generation: Generation; readonly maxMessageBytes: number },
): void {
  for (const entry of entries) {
    const format = entry.readInt8(MAGIC_AT);
    if (format < 0 || format > NEWEST_FORMAT[generation]) {
      throw new AppendRefusal('CORRUPT_MESSAGE', `an entry of format ${format}`);
    }
    if (format === 2 && readInt64(entry, 0) !== 0) {
      throw new AppendRefusal('INVALID_RECORD', 'a batch that does not start at offset 0');
    }
    checkSize(entry, maxMessageBytes);
    if (!(format === 2 ? hasValidBatchCrc(entry) : hasValidMessageCrc(entry))) {
      throw new AppendRefusal('CORRUPT_MESSAGE', 'a wrong checksum');
    }
    const codec = codecOfEntry(entry);
    if (codec === ZSTD && format < 2 && isSince(generation, '3.9')) {
      throw new AppendRefusal('INVALID_RECORD', 'old formats do not support zstd');
    }
    if (codec > ZSTD || (codec === ZSTD && !isSince(generation, '3.9'))) {
      throw new AppendRefusal('UNKNOWN_SERVER_ERROR', `unknown codec ${codec}`);
    }
  }
}

/** Throws an AppendRefusal if a message or batch, including its offset and size fields, exceeds max.message.bytes. */
export function checkSize(entry: Buffer, maxMessageBytes: number): void {
  if (entry.length > maxMessageBytes) {
    throw new AppendRefusal(
      'MESSAGE_TOO_LARGE',
      `${entry.length} bytes, but the limit is ${maxMessageBytes}`,
    );
  }
}

/**
 * Validates the header of a produced record batch, and throws an AppendRefusal if it is invalid. Transactional batches
 * are rejected with INVALID_TXN_STATE, because embedded brokers do not support transactions.
 */
export function checkBatch(header: BatchHeader, logFormat: MessageFormat): void {
  const { baseOffset, lastOffset, count, producerId, baseSequence } = header;
  if (count <= 0 || lastOffset - baseOffset + 1 !== count) {
    throw new AppendRefusal('INVALID_RECORD', `${count} records for offsets ${baseOffset} to ${lastOffset}`);
  }
  const hasProducer = producerId >= 0;
  if (hasProducer && baseSequence < 0) throw new AppendRefusal('INVALID_RECORD', `sequence ${baseSequence}`);
  if (header.isControl) throw new AppendRefusal('INVALID_RECORD', 'clients may not write control records');
  if (logFormat < 2 && (header.isTransactional || hasProducer)) {
    throw new AppendRefusal('UNSUPPORTED_FOR_MESSAGE_FORMAT', 'idempotence needs format 2');
  }
  if (header.isTransactional) throw new AppendRefusal('INVALID_TXN_STATE', 'transactions are not supported');
}
