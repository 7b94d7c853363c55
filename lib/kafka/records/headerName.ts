const SLOTS = 512;
/**
 * The maximum length of a record header name that is cached. For a longer name, comparing its bytes with the cached
 * name would be as slow as decoding them.
 */
const MAX_NAME_BYTES = 64;

const recent = new Array<string>(SLOTS).fill('');

/**
 * Decodes the header name in `bytes[start..end)`. Recent names are cached, because most messages repeat a few names,
 * and comparing bytes with a cached name is faster than decoding them.
 */
export function headerName(bytes: Buffer, start: number, end: number): string {
  const sizeBytes = end - start;
  const slot = (sizeBytes * 61 + (bytes[start + (sizeBytes >> 1)] ?? 0) * 17 + (bytes[end - 1] ?? 0)) % SLOTS;
  const known = recent[slot] ?? '';
  if (known.length === sizeBytes && isAt(known, bytes, start)) return known;
  const name = bytes.toString('utf8', start, end);
  // Do not cache names with multi-byte characters, because `isAt` compares each character code with a single byte.
  if (name.length === sizeBytes && sizeBytes <= MAX_NAME_BYTES) recent[slot] = name;
  return name;
}

function isAt(name: string, bytes: Buffer, start: number): boolean {
  for (let index = 0; index < name.length; index++) {
    if (name.charCodeAt(index) !== bytes[start + index]) return false;
  }
  return true;
}
