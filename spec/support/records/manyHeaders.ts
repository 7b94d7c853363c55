import { gzipSync } from 'node:zlib';

import { GZIP } from './compress';
import { BATCH_ATTRIBUTES_AT, BATCH_RECORDS_AT, encodeBatch, finishBatch, varint } from './encodeBatch';

/**
 * Encodes a gzip batch with one record for each number in `headerCounts`. Its headers have neither name nor value, and
 * no object is made for them, so there may be millions.
 */
export function batchWithHeaders(baseOffset: number, headerCounts: readonly number[]): Buffer {
  const emptyHeader = Buffer.concat([varint(0), varint(-1)]);
  const records = headerCounts.flatMap((count, offsetDelta) => {
    // The attributes, the timestamp, the offset, no key, and no value.
    const fields = [0, 0, offsetDelta, -1, -1, count].map(varint);
    const record = Buffer.concat([...fields, Buffer.alloc(count * emptyHeader.length, emptyHeader)]);
    return [varint(record.length), record];
  });
  const plain = encodeBatch({ baseOffset, records: headerCounts.map((_, offsetDelta) => ({ offsetDelta })) });
  plain.writeInt16BE(GZIP, BATCH_ATTRIBUTES_AT);
  return finishBatch(Buffer.concat([plain.subarray(0, BATCH_RECORDS_AT), gzipSync(Buffer.concat(records))]));
}
