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
 * Decompresses synchronously; it must not return a Promise. It must throw if the data is damaged or decompresses to more than
 * `maxBytes`. The result is delivered without a copy, so it must not be modified afterwards.
 *
 * `compressed` must not be modified. For `gzip` and `zstd`, it is the whole set. For `snappy`, it is one raw block without
 * snappy-java's framing. For `lz4`, it is a frame with a correct header checksum, even if an old producer wrote a wrong one.
 */
export type Decompressor = (compressed: Buffer, maxBytes: number) => Uint8Array;

/** A decompression function for each codec. */
export type Codecs = Readonly<Record<CodecName, Decompressor>>;

/**
 * Decompresses a set. Throws if it is damaged or, with `isTooLarge` true for the error, exceeds `maxBytes`.
 *
 * The result is never a view of `compressed`. A codec that can choose the memory of its result calls `allocate` once, with the exact
 * size, and returns that buffer or its start. The others ignore it.
 */
export type Inflate = (compressed: Buffer, maxBytes: number, allocate?: Allocate) => Buffer;

/** Indexed by the codec number in the attributes of messages and batches. */
const CODEC_NAMES: readonly ('none' | CodecName)[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];

/** The built-in codecs. */
export const builtInCodecs: Codecs = Object.freeze({
  gzip: gunzip,
  snappy: snappyBlock,
  lz4: lz4Frame,
  zstd,
});

/** The built-in codecs, with those of the application in their place. */
export function codecsWith(custom: Partial<Codecs>): Codecs {
  return {
    gzip: custom.gzip ?? builtInCodecs.gzip,
    snappy: custom.snappy ?? builtInCodecs.snappy,
    lz4: custom.lz4 ?? builtInCodecs.lz4,
    zstd: custom.zstd ?? builtInCodecs.zstd,
  };
}

/** Returns the problems in the application's codecs, if it passed any. */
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
 * Returns how to decompress sets with this codec number (the low three bits of the attributes) in a message or batch of this
 * format. Returns null for an unknown number, and for 0, which means uncompressed.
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
