const SLOTS = 512;
/** Comparing a longer name would take as long as decoding it. */
const MAX_NAME_BYTES = 64;

const recent = new Array<string>(SLOTS).fill('');

/** Decodes the name in `bytes[start..end)`. Most messages repeat a few names, and comparing one is faster than decoding it. */
export function headerName(bytes: Buffer, start: number, end: number): string {
  const sizeBytes = end - start;
  const slot = (sizeBytes * 61 + (bytes[start + (sizeBytes >> 1)] ?? 0) * 17 + (bytes[end - 1] ?? 0)) % SLOTS;
  const known = recent[slot] ?? '';
  if (known.length === sizeBytes && isAt(known, bytes, start)) return known;
  const name = bytes.toString('utf8', start, end);
  // A character of several bytes could be mistaken for the single byte with its code.
  if (name.length === sizeBytes && sizeBytes <= MAX_NAME_BYTES) recent[slot] = name;
  return name;
}

function isAt(name: string, bytes: Buffer, start: number): boolean {
  for (let index = 0; index < name.length; index++) {
    if (name.charCodeAt(index) !== bytes[start + index]) return false;
  }
  return true;
}
