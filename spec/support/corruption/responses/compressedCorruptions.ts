import { changed } from '../corruption';
import { CODECS, compress, GZIP, LZ4, SNAPPY, ZSTD } from '../../records/compress';
import { lz4HeaderChecksum } from '../../records/writeLz4';
import { BLIND_CHANGES } from './byteCorruptions';
import type { RecordCorruption, CorruptionContext } from './corruption';
import { isBatch, fixChecksums, openedPayload, payloadOf, type Payload } from './entries';
import { ofEntry } from './entryCorruptions';
import { flipBit, wrongInt32 } from './wrongNumbers';

const XERIAL_HEADER_BYTES = 16;
const XERIAL_FIRST = 0x82;
/**
 * The size to which a compression bomb (a tiny, highly compressed payload) expands. It exceeds both the decompression
 * limit that the fuzz specs set and the size of every message set in their uncorrupted responses.
 */
const BOMB_BYTES = 3_000_000;

/**
 * Caches the results of `bomb`, which compresses `BOMB_BYTES` identical bytes. The key is the codec and `style`, a
 * number that selects one of the codec's encoding variants.
 */
const BOMBS = new Map<string, Buffer>();

function bomb(codec: number, style: number): Buffer {
  const name = `${codec} ${style}`;
  const made = BOMBS.get(name) ?? compress(codec, Buffer.alloc(BOMB_BYTES, 'a'), style);
  BOMBS.set(name, made);
  return made;
}

/** Whether the payload is compressed with a known codec. */
function isCompressed({ codec }: Payload): boolean {
  return codec >= GZIP && codec <= ZSTD;
}

/**
 * Creates a corruption that damages the compressed payload of one message or record batch, and updates the size fields
 * of that message or batch to match.
 */
function ofCompressed(
  kind: string,
  change: (payload: Payload, context: CorruptionContext) => Buffer | null,
  weight = 1,
): RecordCorruption {
  return ofEntry(
    kind,
    (entry, context) => {
      const payload = payloadOf(entry);
      if (payload === null || !isCompressed(payload)) return null;
      const damaged = change(payload, context);
      return damaged === null ? null : payload.with(damaged);
    },
    weight,
  );
}

/** Flips a bit in the header of an lz4 frame. In most cases, the header checksum is then recomputed to match. */
function damagedLz4Header(bytes: Buffer, { chance }: CorruptionContext): Buffer {
  return changed(bytes, (copy) => {
    const headerBytes = (copy.readUInt8(4) & 0x08) === 0 ? 6 : 14;
    flipBit(copy, chance.between(4, headerBytes), chance);
    const nowBytes = (copy.readUInt8(4) & 0x08) === 0 ? 6 : 14;
    if (copy.length <= nowBytes || chance.isTrue(0.1)) return;
    copy.writeUInt8(lz4HeaderChecksum(copy.subarray(0, nowBytes), chance.isTrue(0.3)), nowBytes);
  });
}

/** Damages a length field in compressed data, such as a block size or the total size, or a nearby header byte. */
function damagedLength({ codec, bytes }: Payload, context: CorruptionContext): Buffer | null {
  const { chance } = context;
  if (codec === SNAPPY && bytes.length > 4) {
    const isXerial = bytes[0] === XERIAL_FIRST && bytes.length > XERIAL_HEADER_BYTES + 4;
    const at = isXerial ? XERIAL_HEADER_BYTES : 0;
    return changed(bytes, (copy) => {
      if (isXerial && chance.isTrue(0.5)) copy.writeInt32BE(wrongInt32(copy.readInt32BE(at), chance), at);
      else
        copy.writeUInt8(
          chance.below(256),
          Math.min(copy.length - 1, (isXerial ? at + 4 : at) + chance.below(3)),
        );
    });
  }
  if (codec === LZ4 && bytes.length > 15) {
    if (chance.isTrue(0.4)) return damagedLz4Header(bytes, context);
    const sizeAt = (bytes.readUInt8(4) & 0x08) === 0 ? 7 : 15;
    if (bytes.length < sizeAt + 8) return null;
    return changed(bytes, (copy) => {
      // Damage the size of the first block, or one of that block's first four bytes.
      if (chance.isTrue(0.5)) copy.writeInt32LE(wrongInt32(copy.readInt32LE(sizeAt), chance), sizeAt);
      else copy.writeUInt8(chance.below(256), sizeAt + 4 + chance.below(4));
    });
  }
  if (codec === ZSTD && bytes.length > 10) {
    return changed(bytes, (copy) => copy.writeUInt8(chance.below(256), chance.between(4, 10)));
  }
  if (codec === GZIP && bytes.length > 18) {
    // Damage the size in the gzip trailer, which is only a hint, or the flags in the header.
    return changed(bytes, (copy) => flipBit(copy, chance.isTrue(0.5) ? copy.length - 1 : 3, chance));
  }
  return null;
}

/** Corruptions that damage or replace the compressed payload of a message or record batch. */
export const compressedCorruptions: readonly RecordCorruption[] = [
  ofCompressed(
    'compressed bytes',
    ({ bytes }, context) => context.chance.of(BLIND_CHANGES)(bytes, context),
    2,
  ),
  ofCompressed('a length inside compressed bytes', damagedLength, 4),
  ofCompressed('extra bytes after the compressed ones', ({ bytes }, { chance }) =>
    Buffer.concat([bytes, chance.isTrue(0.3) ? bytes : chance.bytes(chance.between(1, 12))]),
  ),
  ofCompressed('content above the limit', ({ codec }, { chance }) => bomb(codec, chance.below(2))),
  ofCompressed('empty content', ({ codec }, { chance }) =>
    chance.isTrue(0.5) ? Buffer.alloc(0) : compress(codec, Buffer.alloc(0), chance.below(5)),
  ),
  ofEntry('compressed with another codec', (entry, { chance }) => {
    const payload = payloadOf(entry);
    const opened = payload?.codec === 0 && isBatch(entry) ? payload.bytes : payload && openedPayload(payload);
    if (!payload || !opened) return null;
    const codec = chance.of(CODECS);
    return payload.with(compress(codec, opened, chance.below(5)), codec);
  }),
];

/**
 * Creates a corruption that decompresses a message set, applies one of the `inner` corruptions to it, usually repairs
 * the checksums, and compresses the set again.
 */
export function insideCorruption(inner: readonly RecordCorruption[]): RecordCorruption {
  return ofCompressed(
    'damage inside a compressed set',
    (payload, context) => {
      const { chance } = context;
      const opened = openedPayload(payload);
      const damaged = opened && chance.of(inner).ofRecords(opened, context);
      if (!damaged) return null;
      const withFixedChecksum = Buffer.from(damaged);
      if (chance.isTrue(0.85)) fixChecksums(withFixedChecksum);
      return compress(payload.codec, withFixedChecksum, chance.below(5));
    },
    6,
  );
}

/**
 * Wraps a compressed message set of format 0 or 1 in one to five further layers of compression, each with the same
 * format and codec.
 */
export const nestedCorruption: RecordCorruption = ofEntry('nested sets', (entry, { chance }) => {
  const payload = isBatch(entry) ? null : payloadOf(entry);
  if (payload === null || !isCompressed(payload)) return null;
  let nested = entry;
  for (let left = chance.between(1, 6); left > 0; left -= 1) {
    const inner = Buffer.from(nested);
    fixChecksums(inner);
    nested = payload.with(compress(payload.codec, inner, chance.below(4)));
  }
  return nested;
});
