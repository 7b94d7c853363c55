import { CODECS, type Codec } from './releases';

/** One message, compressed set or record batch in a fetch response. */
export interface FetchedSet {
  readonly topic: string;
  /** Of its messages: 0, 1 or 2. */
  readonly format: number;
  readonly codec: Codec;
}

/**
 * Positions in an entry: the length after the offset, and the attributes after the magic byte, which all
 * formats have at the same place.
 */
const LENGTH_AT = 8;
const CONTENT_AT = 12;
const MAGIC_AT = 16;
const ATTRIBUTES_AT = 17;
/** In a batch the checksum comes before the attributes, of which the second byte is the lower one. */
const BATCH_ATTRIBUTES_AT = 22;
const CODEC_BITS = 7;

/** The sets in a fetch response of version 0 to 11; `frame` starts with the correlation id. */
export function fetchedSets(version: number, frame: Buffer): FetchedSet[] {
  const response = new Cursor(frame);
  response.skip(4); // correlation id
  if (version >= 1) response.skip(4); // throttle time
  if (version >= 7) response.skip(6); // error and session
  const sets: FetchedSet[] = [];
  for (let topics = response.int32(); topics > 0; topics -= 1) {
    const topic = response.take(response.int16()).toString();
    for (let partitions = response.int32(); partitions > 0; partitions -= 1) {
      sets.push(...setsIn(topic, recordsOf(version, response)));
    }
  }
  return sets;
}

/** The records of a partition in the response. */
function recordsOf(version: number, response: Cursor): Buffer {
  response.skip(14); // partition, error, high watermark
  if (version >= 4) response.skip(8); // last stable offset
  if (version >= 5) response.skip(8); // start of the log
  if (version >= 4) response.skip(16 * Math.max(0, response.int32())); // aborted transactions, or -1
  if (version >= 11) response.skip(4); // replica to read from
  return response.take(Math.max(0, response.int32()));
}

/** Omits a truncated entry at the end. */
function setsIn(topic: string, records: Buffer): FetchedSet[] {
  const sets: FetchedSet[] = [];
  for (let at = 0; at + CONTENT_AT <= records.length;) {
    const end = at + CONTENT_AT + records.readInt32BE(at + LENGTH_AT);
    if (end > records.length || end <= at + BATCH_ATTRIBUTES_AT) break;
    const format = records.readInt8(at + MAGIC_AT);
    const attributes = records.readInt8(at + (format >= 2 ? BATCH_ATTRIBUTES_AT : ATTRIBUTES_AT));
    const codec = CODECS[attributes & CODEC_BITS];
    if (codec === undefined) throw new Error(`unknown codec ${attributes & CODEC_BITS} in ${topic}`);
    sets.push({ topic, format, codec });
    at = end;
  }
  return sets;
}

/** Reads bytes in order; throws at their end. */
class Cursor {
  readonly #bytes: Buffer;
  /** Where the next value begins. */
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  skip(sizeBytes: number): void {
    this.take(sizeBytes);
  }

  int16(): number {
    return this.take(2).readInt16BE();
  }

  int32(): number {
    return this.take(4).readInt32BE();
  }

  take(sizeBytes: number): Buffer {
    const end = this.#at + sizeBytes;
    if (end > this.#bytes.length) throw new Error(`a response of ${this.#bytes.length} bytes is cut off`);
    const taken = this.#bytes.subarray(this.#at, end);
    this.#at = end;
    return taken;
  }
}
