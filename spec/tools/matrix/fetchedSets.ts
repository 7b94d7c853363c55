import type { ResponseFields } from '../../support/proxy/kafkaFrames';
import { CODECS, type Codec } from './releases';

/** One message, compressed set or record batch in a fetch response. */
export interface FetchedSet {
  readonly topic: string;
  /** The message format (magic byte): 0, 1 or 2. */
  readonly format: number;
  readonly codec: Codec;
}

/**
 * Byte offsets from the start of a message or record batch. The length and the magic byte are at the same offsets in
 * all message formats. In formats 0 and 1, the attributes follow the magic byte.
 */
const LENGTH_AT = 8;
const CONTENT_AT = 12;
const MAGIC_AT = 16;
const ATTRIBUTES_AT = 17;
/** The position of the low byte of a record batch's attributes, which follow the checksum. */
const BATCH_ATTRIBUTES_AT = 22;
const CODEC_BITS = 7;

export function fetchedSets({ responses }: ResponseFields<'Fetch'>): FetchedSet[] {
  return responses.flatMap(({ topic, partitions }) =>
    partitions.flatMap(({ records }) => (records === null ? [] : setsIn(topic, records))),
  );
}

/** Lists the messages or batches that were fetched from one partition. If the last one is truncated, it is omitted. */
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
