import type { SetBytes } from './SetBytes';

const SLOTS = 512;
/**
 * The maximum length of a record header name that is cached. For a longer name, comparing its bytes with the cached
 * name would be as slow as decoding them.
 */
const MAX_NAME_BYTES = 64;
/** A smaller decompressed batch has too few names to make up for the cost of creating its DataView. */
const VIEW_FROM_BYTES = 2048;

const recent = new Array<string>(SLOTS).fill('');
/** The bytes of the names in `recent`, at intervals of `MAX_NAME_BYTES`. Bytes are faster to compare than characters. */
const recentBytes = new Uint8Array(SLOTS * MAX_NAME_BYTES);
const recentView = new DataView(recentBytes.buffer);

/**
 * Decodes the header name in `source[start..end)`. Recent names are cached, because most messages repeat a few names,
 * and comparing bytes with a cached name is faster than decoding them.
 */
export function headerName(source: SetBytes, start: number, end: number): string {
  const { bytes } = source;
  const sizeBytes = end - start;
  const slot = (sizeBytes * 61 + (bytes[start + (sizeBytes >> 1)] ?? 0) * 17 + (bytes[end - 1] ?? 0)) % SLOTS;
  const known = recent[slot] ?? '';
  if (known.length === sizeBytes && isInSlot(slot, source, start, end)) return known;
  return decodeInto(slot, bytes, start, end);
}

/** Compares four bytes at a time where that pays. The last four may overlap with those before them. */
function isInSlot(slot: number, source: SetBytes, start: number, end: number): boolean {
  const { bytes } = source;
  const shift = slot * MAX_NAME_BYTES - start;
  const lastAt = end - 4;
  if (lastAt < start || bytes.length < VIEW_FROM_BYTES) {
    for (let at = start; at < end; at++) if (bytes[at] !== recentBytes[at + shift]) return false;
    return true;
  }
  const { view } = source;
  for (let at = start; at < lastAt; at += 4)
    if (view.getInt32(at, true) !== recentView.getInt32(at + shift, true)) return false;
  return view.getInt32(lastAt, true) === recentView.getInt32(lastAt + shift, true);
}

function decodeInto(slot: number, bytes: Buffer, start: number, end: number): string {
  const name = bytes.toString('utf8', start, end);
  // Do not cache names with multi-byte characters, because a cached name's length must be its number of bytes.
  if (name.length === end - start && name.length <= MAX_NAME_BYTES) {
    recent[slot] = name;
    for (let at = start, to = slot * MAX_NAME_BYTES; at < end; at++, to++) recentBytes[to] = bytes[at] ?? 0;
  }
  return name;
}
