const SLOTS = 512;
/**
 * The maximum length of a record header name that is cached. For a longer name, comparing its bytes with the cached
 * name would be as slow as decoding them.
 */
const MAX_NAME_BYTES = 64;

const recent = new Array<string>(SLOTS).fill('');
/** The bytes of the names in `recent`, at intervals of `MAX_NAME_BYTES`. Bytes are faster to compare than characters. */
const recentBytes = new Uint8Array(SLOTS * MAX_NAME_BYTES);

/**
 * Decodes the header name in `bytes[start..end)`. Recent names are cached, because most messages repeat a few names,
 * and comparing bytes with a cached name is faster than decoding them.
 */
export function headerName(bytes: Buffer, start: number, end: number): string {
  const sizeBytes = end - start;
  const slot = (sizeBytes * 61 + (bytes[start + (sizeBytes >> 1)] ?? 0) * 17 + (bytes[end - 1] ?? 0)) % SLOTS;
  const known = recent[slot] ?? '';
  if (known.length === sizeBytes && isInSlot(slot, bytes, start, end)) return known;
  return decodeInto(slot, bytes, start, end);
}

function isInSlot(slot: number, bytes: Buffer, start: number, end: number): boolean {
  for (let at = start, knownAt = slot * MAX_NAME_BYTES; at < end; at++, knownAt++) {
    if (bytes[at] !== recentBytes[knownAt]) return false;
  }
  return true;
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
