/** One step of LZ77-style compression: literal bytes, then a copy of earlier bytes. The last step copies nothing. */
export interface CopyStep {
  readonly literals: Buffer;
  /** How many bytes back the copy starts; 0 for no copy. */
  readonly distance: number;
  /**
   * The number of bytes to copy. If it exceeds `distance`, the copy overlaps its own output, so the last `distance`
   * bytes repeat.
   */
  readonly length: number;
}

const MIN_COPY_BYTES = 4;
const MAX_DISTANCE = 0xffff;
/** The search for copies stops this many bytes before the end, because an lz4 block must end with literals. */
const TAIL_BYTES = 12;

/**
 * Splits bytes into literals and copies (back-references) for the lz4 and snappy test encoders. The search greedily
 * takes the first four-byte match that it finds, because the specs need examples of every kind of copy rather than good
 * compression.
 */
export function copySteps(bytes: Buffer): CopyStep[] {
  const steps: CopyStep[] = [];
  const places = new Map<number, number>();
  let literalsAt = 0;
  let at = 0;
  while (at + TAIL_BYTES <= bytes.length) {
    const word = bytes.readUInt32LE(at);
    const before = places.get(word);
    places.set(word, at);
    if (before === undefined || at - before > MAX_DISTANCE) {
      at += 1;
      continue;
    }
    let length = MIN_COPY_BYTES;
    while (at + length < bytes.length - TAIL_BYTES && bytes[before + length] === bytes[at + length]) {
      length += 1;
    }
    steps.push({ literals: bytes.subarray(literalsAt, at), distance: at - before, length });
    at += length;
    literalsAt = at;
  }
  steps.push({ literals: bytes.subarray(literalsAt), distance: 0, length: 0 });
  return steps;
}
