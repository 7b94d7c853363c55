/* The non-null assertions in this file are safe, because the callers have checked all positions. */
/* eslint-disable @typescript-eslint/no-non-null-assertion */

/**
 * The maximum length for the fast path that copies in 4-byte words. The fast path may write this many bytes even if
 * fewer were requested, so it is not used near the end of a buffer.
 */
const WORDS_BYTES = 16;
/** The size from which a native copy is faster than a JavaScript loop. */
const LONG_BYTES = 64;
const ROOM_FOR_WORDS = LONG_BYTES + WORDS_BYTES;

// eslint-disable-next-line @typescript-eslint/unbound-method -- it is called with a receiver
const { set } = Uint8Array.prototype;

/** Does `target.set(source, at)`. On a Buffer, V8 would look that method up at each call. */
export function copyInto(target: Uint8Array, source: Uint8Array, at: number): void {
  set.call(target, source, at);
}

/**
 * Copies `length` bytes from `source[at..)` to `target[out..)`. Each DataView must cover the same memory as its Buffer.
 */
export function copyLiterals(
  source: Buffer,
  sourceView: DataView,
  at: number,
  length: number,
  target: Buffer,
  targetView: DataView,
  out: number,
): void {
  if (length <= WORDS_BYTES && at <= source.length - WORDS_BYTES && out <= target.length - WORDS_BYTES) {
    targetView.setInt32(out, sourceView.getInt32(at));
    targetView.setInt32(out + 4, sourceView.getInt32(at + 4));
    if (length > 8) {
      targetView.setInt32(out + 8, sourceView.getInt32(at + 8));
      targetView.setInt32(out + 12, sourceView.getInt32(at + 12));
    }
  } else if (length >= LONG_BYTES) {
    target.set(source.subarray(at, at + length), out);
  } else {
    for (let count = 0; count < length; count++) target[out + count] = source[at + count]!;
  }
}

/**
 * Copies an LZ77 match: writes `length` bytes at position `out`, taken from `distance` bytes earlier in the same
 * buffer. If `length` is greater than `distance`, the copied bytes repeat.
 */
export function copyMatch(
  bytes: Buffer,
  view: DataView,
  out: number,
  distance: number,
  length: number,
): void {
  const end = out + length;
  let at = out - distance;
  if (length > LONG_BYTES) {
    copyLongMatch(bytes, out, distance, length);
  } else if (distance >= 4 && out <= bytes.length - ROOM_FOR_WORDS) {
    for (; out < end; out += 4, at += 4) view.setInt32(out, view.getInt32(at));
  } else {
    while (out < end) bytes[out++] = bytes[at++]!;
  }
}

/**
 * Copies a long match with `copyWithin`, doubling the size of the copy in each step. If the distance is short, a loop
 * first repeats the pattern until native copies are worthwhile.
 */
function copyLongMatch(bytes: Buffer, out: number, distance: number, length: number): void {
  const at = out - distance;
  const end = out + length;
  if (distance < LONG_BYTES) {
    const wholeTimes = LONG_BYTES - (LONG_BYTES % distance);
    for (let count = 0; count < wholeTimes; count++) bytes[out + count] = bytes[at + count]!;
    out += wholeTimes;
  }
  while (out < end) {
    const step = Math.min(out - at, end - out);
    bytes.copyWithin(out, at, at + step);
    out += step;
  }
}
