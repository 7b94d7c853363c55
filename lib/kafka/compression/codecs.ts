import { shownValue } from '../../common/shownValue';
import { checkedCodec } from './customCodec';
import { gunzip } from './gzip';
import { lz4Frame, withValidHeader } from './lz4';
import type { Allocate } from './outputBuffer';
import { inflateSnappy, inflateSnappyWith, snappyBlock } from './snappy';
import { zstd } from './zstd';

export { isTooLarge } from './damage';

/** Kafka's compression codecs, named as in the producer's `compression.type`. */
export type CodecName = 'gzip' | 'snappy' | 'lz4' | 'zstd';

/**
 * A function that decompresses message data. It must be synchronous and must not return a Promise. It must throw if the
 * data is corrupt or decompresses to more than `maxBytes`. It must not modify its result after returning, because the
 * connector delivers that result without copying it.
 *
 * The function must not modify `compressed` either. What `compressed` contains depends on the codec:
 *
 * - `gzip` and `zstd`: all compressed data of one batch.
 * - `snappy`: one raw block, without snappy-java's framing.
 * - `lz4`: one frame. Its header checksum is correct, even if an old producer originally wrote a wrong checksum.
 */
export type Decompressor = (compressed: Buffer, maxBytes: number) => Uint8Array;

/** A decompression function for each codec. */
export type Codecs = Readonly<Record<CodecName, Decompressor>>;

/**
 * A function that decompresses a message set or the records of a batch. It throws if the data is corrupt or if the
 * output exceeds `maxBytes`; `isTooLarge` tells the two errors apart.
 *
 * The result is never a view of `compressed`. A codec that can write into a given buffer calls `allocate` once with the
 * exact output size, and returns that buffer or its beginning. Other codecs ignore `allocate`.
 *
 * A caller that passes `allocate` manages the memory itself. So a small result (see `isLent`) may then be a view of the
 * decoder's own memory, which the caller must copy before the next call.
 */
export type Inflate = (compressed: Buffer, maxBytes: number, allocate?: Allocate) => Buffer;

/** The codec names, indexed by the codec id in the attributes of messages and record batches. */
const CODEC_NAMES: readonly ('none' | CodecName)[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];

/** The decompression functions that are used unless the application supplies its own. */
export const builtInCodecs: Codecs = Object.freeze({
  gzip: gunzip,
  snappy: snappyBlock,
  lz4: lz4Frame,
  zstd,
});

/** Returns a function for every codec: the application's function if it has supplied one, or else the built-in one. */
export function codecsWith(custom: Partial<Codecs>): Codecs {
  return {
    gzip: custom.gzip ?? builtInCodecs.gzip,
    snappy: custom.snappy ?? builtInCodecs.snappy,
    lz4: custom.lz4 ?? builtInCodecs.lz4,
    zstd: custom.zstd ?? builtInCodecs.zstd,
  };
}

/** Validates the application's `codecs` option, and returns one message for each problem. */
export function codecProblems(given: unknown): string[] {
  if (given === undefined) return [];
  if (typeof given !== 'object' || given === null || Array.isArray(given)) {
    return [`codecs must be an object such as { snappy: decompress }, not ${shownValue(given)}`];
  }
  const problems: string[] = [];
  for (const [name, codec] of Object.entries(given)) {
    if (!Object.hasOwn(builtInCodecs, name)) {
      problems.push(`codecs must be among ${Object.keys(builtInCodecs).join(', ')}, not ${shownValue(name)}`);
    } else if (codec !== undefined && typeof codec !== 'function') {
      problems.push(`codecs.${name} must be a function that decompresses, not ${shownValue(codec)}`);
    }
  }
  return problems;
}

export function codecName(codec: number): string {
  return CODEC_NAMES[codec] ?? `number ${codec}`;
}

/**
 * Returns the decompression function for a codec id (the low three bits of the attributes) and a message format
 * (`magic`). Returns null for an unknown id, and for 0, which means uncompressed.
 */
export function inflaterOf(codecs: Codecs, codec: number, magic: 0 | 1 | 2): Inflate | null {
  const name = CODEC_NAMES[codec];
  if (name === undefined || name === 'none') return null;
  switch (name) {
    case 'gzip':
      return codecs.gzip === gunzip ? gunzip : checkedCodec(name, codecs.gzip);
    case 'zstd':
      return codecs.zstd === zstd ? zstd : checkedCodec(name, codecs.zstd);
    case 'snappy': {
      if (codecs.snappy === snappyBlock) return inflateSnappy;
      const inflateBlock = checkedCodec(name, codecs.snappy);
      return (compressed, maxBytes) => inflateSnappyWith(inflateBlock, compressed, maxBytes);
    }
    case 'lz4': {
      if (codecs.lz4 === lz4Frame && magic !== 0) return lz4Frame;
      const inflateFrame: Inflate = codecs.lz4 === lz4Frame ? lz4Frame : checkedCodec(name, codecs.lz4);
      return (compressed, maxBytes, allocate) =>
        inflateFrame(withValidHeader(compressed, magic), maxBytes, allocate);
    }
  }
}
