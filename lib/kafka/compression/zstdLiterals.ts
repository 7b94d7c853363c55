import { DamagedError } from './damage';
import { decodeHuffmanStream, endOfHuffmanTable, type HuffmanTable, readHuffmanTable } from './zstdHuffman';

const MAX_LITERALS = 128 * 1024;
/** Padding at the end of the literals buffer, because `copyLiterals` reads whole words, even past the last literal. */
const ROOM_FOR_WORDS = 16;
const STORED = 0;
const RLE = 1;
const WITH_TABLE = 2;
/** The size of the jump table that precedes four Huffman streams. It holds three stream sizes of two bytes each. */
const JUMP_TABLE_BYTES = 6;

/** The buffer for decoded literals. It is reused for every block, and never becomes part of a decompression result. */
let scratch: Buffer | null = null;

/**
 * Reads the literals section of each block in a zstd frame. It keeps the last Huffman table, which later blocks may
 * reuse.
 */
export class ZstdLiterals {
  /**
   * The current block's literals are `bytes[start..end)`. `bytes` is the input buffer if the literals are stored
   * uncompressed, and the scratch buffer otherwise.
   */
  bytes: Buffer;
  start = 0;
  end = 0;

  readonly #input: Buffer;
  /** A DataView of `#input`. */
  readonly #view: DataView;
  /** The most recent Huffman table in this frame, or null if there has been none. */
  #table: HuffmanTable | null = null;

  constructor(input: Buffer, view: DataView) {
    this.#input = input;
    this.#view = view;
    this.bytes = input;
  }

  /** Reads the literals of the block in `input[start..blockEnd)`. Returns the position of the sequences. */
  read(start: number, blockEnd: number, maxBytes: number): number {
    const kind = this.#byte(start, blockEnd) & 3;
    const sizeFormat = (this.#byte(start, blockEnd) >>> 2) & 3;
    return kind === STORED || kind === RLE
      ? this.#readPlain(kind, sizeFormat, start, blockEnd, maxBytes)
      : this.#readCompressed(kind, sizeFormat, start, blockEnd, maxBytes);
  }

  #readPlain(kind: number, sizeFormat: number, start: number, blockEnd: number, maxBytes: number): number {
    const headerBytes = sizeFormat === 1 ? 2 : sizeFormat === 3 ? 3 : 1;
    const size = this.#header(start, headerBytes, blockEnd) >>> (headerBytes === 1 ? 3 : 4);
    const at = start + headerBytes;
    const nextAt = at + (kind === STORED ? size : 1);
    checkSizes(size, maxBytes, nextAt, blockEnd, start);
    if (kind === STORED) {
      this.bytes = this.#input;
      this.start = at;
      this.end = nextAt;
    } else {
      this.#own(size).fill(this.#byte(at, blockEnd), 0, size);
    }
    return nextAt;
  }

  #readCompressed(
    kind: number,
    sizeFormat: number,
    start: number,
    blockEnd: number,
    maxBytes: number,
  ): number {
    const headerBytes = sizeFormat < 2 ? 3 : sizeFormat + 2;
    const sizeBits = sizeFormat < 2 ? 10 : 4 * sizeFormat + 6;
    // Use division instead of bit operators, because a 5-byte header does not fit into 32 bits.
    const header = Math.floor(this.#header(start, headerBytes, blockEnd) / 16);
    const size = header % (1 << sizeBits);
    let at = start + headerBytes;
    const nextAt = at + Math.floor(header / (1 << sizeBits));
    checkSizes(size, maxBytes, nextAt, blockEnd, start);
    if (kind === WITH_TABLE) {
      this.#table = readHuffmanTable(this.#input, this.#view, at, nextAt);
      at = endOfHuffmanTable();
    }
    if (this.#table === null) throw new DamagedError('a zstd block reuses a missing Huffman table', start);
    const output = this.#own(size);
    if (sizeFormat === 0) {
      decodeHuffmanStream(this.#input, this.#view, at, nextAt, output, 0, size, this.#table);
    } else {
      this.#decodeFourStreams(at, nextAt, output, size, this.#table);
    }
    return nextAt;
  }

  #decodeFourStreams(start: number, end: number, output: Buffer, size: number, table: HuffmanTable): void {
    const partBytes = (size + 3) >>> 2;
    if (end - start < JUMP_TABLE_BYTES)
      throw new DamagedError('a zstd block is too short for four streams', start);
    let at = start + JUMP_TABLE_BYTES;
    for (let stream = 0; stream < 4; stream++) {
      const streamEnd = stream === 3 ? end : at + this.#view.getUint16(start + 2 * stream, true);
      if (streamEnd > end) throw new DamagedError('a zstd literal stream ends outside its block', start);
      const from = stream * partBytes;
      const to = stream === 3 ? size : from + partBytes;
      decodeHuffmanStream(this.#input, this.#view, at, streamEnd, output, from, to, table);
      at = streamEnd;
    }
  }

  /**
   * Prepares for decoding `size` literals into the shared scratch buffer: makes `bytes`, `start` and `end` refer to
   * that buffer, and returns it.
   */
  #own(size: number): Buffer {
    scratch ??= Buffer.allocUnsafeSlow(MAX_LITERALS + ROOM_FOR_WORDS);
    this.bytes = scratch;
    this.start = 0;
    this.end = size;
    return scratch;
  }

  #header(start: number, headerBytes: number, blockEnd: number): number {
    if (headerBytes > blockEnd - start) throw truncated(start);
    return this.#input.readUIntLE(start, headerBytes);
  }

  #byte(at: number, blockEnd: number): number {
    if (at >= blockEnd) throw truncated(at);
    return this.#input.readUInt8(at);
  }
}

function checkSizes(size: number, maxBytes: number, nextAt: number, blockEnd: number, at: number): void {
  if (size > maxBytes) throw new DamagedError(`a zstd block has ${size} literals`, at);
  if (nextAt > blockEnd) throw truncated(at);
}

function truncated(at: number): DamagedError {
  return new DamagedError('a zstd block ends inside its literals', at);
}
