import type { AbortedTransaction, FetchResponse, SpecFetchVersion } from './fetchResponse';
import { SlowReader, Unreadable } from './SlowReader';

function list<T>(reader: SlowReader, isNullable: boolean, read: () => T): T[] | null {
  const count = reader.int(4);
  if (count === -1n && isNullable) return null;
  if (count < 0n) throw new Unreadable(`${count} entries`);
  const entries: T[] = [];
  for (let n = 0n; n < count; n += 1n) entries.push(read());
  return entries;
}

function aborted(reader: SlowReader): AbortedTransaction[] | null {
  return list(reader, true, () => ({ producerId: reader.int(8), firstOffset: reader.int(8) }));
}

/** Decodes the body of a response to Fetch. Throws Unreadable if its layout is wrong. */
export function readResponse(version: SpecFetchVersion, body: Buffer): FetchResponse {
  const reader = new SlowReader(body);
  const throttleMs = version >= 1 ? Number(reader.int(4)) : 0;
  const errorCode = version >= 7 ? Number(reader.int(2)) : 0;
  const sessionId = version >= 7 ? Number(reader.int(4)) : 0;
  const topics = list(reader, false, () => {
    const topic = reader.take(reader.int(2)).toString('utf8');
    const partitions = list(reader, false, () => ({
      partition: Number(reader.int(4)),
      errorCode: Number(reader.int(2)),
      highWatermark: reader.int(8),
      lastStableOffset: version >= 4 ? reader.int(8) : -1n,
      logStartOffset: version >= 5 ? reader.int(8) : -1n,
      aborted: version >= 4 ? aborted(reader) : null,
      records: reader.sized(reader.int(4)),
    }));
    return { topic, partitions: partitions ?? [] };
  });
  return { version, throttleMs, errorCode, sessionId, topics: topics ?? [] };
}
