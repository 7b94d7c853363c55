import type { Capture, FetchVersion } from './captured';

export interface WalkedResponse extends Pick<Capture, 'errorCode' | 'highWatermark' | 'endsAt' | 'isCut'> {
  readonly recordsBytes: number;
}

/**
 * Extracts the error code, the high watermark and the extent of the records from a raw Fetch response for one
 * partition. Reads only the response's header and the offset and size of each message or batch.
 */
export function walkResponse(body: Buffer, fetchVersion: FetchVersion): WalkedResponse {
  let at = 0;
  const skip = (sizeBytes: number): number => (at += sizeBytes) - sizeBytes;
  if (fetchVersion >= 1) skip(4); // throttle time
  if (fetchVersion >= 7) skip(6); // error code and fetch session id
  skip(4); // topic count, always 1
  skip(2 + body.readInt16BE(at));
  skip(8); // partition count, always 1, and partition index
  const errorCode = body.readInt16BE(skip(2));
  const highWatermark = Number(body.readBigInt64BE(skip(8)));
  if (fetchVersion >= 4) skip(8); // last stable offset
  if (fetchVersion >= 5) skip(8); // log start offset
  if (fetchVersion >= 4) skip(16 * Math.max(body.readInt32BE(skip(4)), 0)); // aborted transactions
  const recordsBytes = Math.max(body.readInt32BE(skip(4)), 0);
  const end = at + recordsBytes;
  if (end !== body.length)
    throw new Error(`the response has ${body.length} bytes, but its layout ends at ${end}`);
  let endsAt: number | null = null;
  while (end - at >= 12 && at + 12 + body.readInt32BE(at + 8) <= end) {
    const format = body.readInt8(at + 16);
    const offset = Number(body.readBigInt64BE(at));
    endsAt = offset + 1 + (format === 2 ? body.readInt32BE(at + 23) : 0);
    at += 12 + body.readInt32BE(at + 8);
  }
  return { errorCode, highWatermark, endsAt, isCut: at < end, recordsBytes };
}
