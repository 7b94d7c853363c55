const FETCH = 1;
/* Places in a request. Its length comes first. */
const API_AT = 4;
const VERSION_AT = 6;
const CLIENT_ID_AT = 12;
/** After the length and the correlation id. */
const BODY_AT = 8;
/** The producer id and the first offset. */
const ABORTED_BYTES = 16;

/** Where the parts of one partition are in a response to Fetch. */
export interface FetchedPart {
  readonly errorAt: number;
  /** Where the count of aborted transactions is; null before version 4. */
  readonly abortedAt: number | null;
  readonly sizeAt: number;
  readonly recordsAt: number;
  readonly end: number;
}

export function apiOf(request: Buffer | null): number | null {
  return request === null ? null : request.readInt16BE(API_AT);
}

/** The client id of a request; null if it has none. */
export function clientIdOf(request: Buffer | null): string | null {
  if (request === null) return null;
  const sizeBytes = request.readInt16BE(CLIENT_ID_AT);
  return sizeBytes < 0 ? null : request.toString('utf8', CLIENT_ID_AT + 2, CLIENT_ID_AT + 2 + sizeBytes);
}

/** Both arguments include their lengths. The result is empty for other responses. */
export function fetchedParts(frame: Buffer, request: Buffer | null): FetchedPart[] {
  if (request === null || apiOf(request) !== FETCH) return [];
  const version = request.readInt16BE(VERSION_AT);
  const since = (first: number, sizeBytes: number): number => (version >= first ? sizeBytes : 0);
  const parts: FetchedPart[] = [];
  // The throttle time, then the error and the session.
  let at = BODY_AT + since(1, 4) + since(7, 6);
  const count = (): number => {
    at += 4;
    return frame.readInt32BE(at - 4);
  };
  for (let topics = count(); topics > 0; topics -= 1) {
    at += 2 + frame.readInt16BE(at);
    for (let partitions = count(); partitions > 0; partitions -= 1) {
      const errorAt = at + 4;
      // The partition number, the error and the high watermark, then the last stable offset, then the start of the log.
      at += 14 + since(4, 8) + since(5, 8);
      const abortedAt = version >= 4 ? at : null;
      const abortedCount = version >= 4 ? count() : 0;
      at += ABORTED_BYTES * Math.max(0, abortedCount);
      const [sizeAt, recordsAt] = [at, at + 4];
      at = recordsAt + Math.max(0, frame.readInt32BE(sizeAt));
      parts.push({ errorAt, abortedAt, sizeAt, recordsAt, end: at });
    }
  }
  return parts;
}
