import { Comparison, type Response, type Piece } from '../Comparison';
import type { Recorded } from './Stage';

/** An altered response that the comparison did not notice. */
export interface Unseen {
  readonly request: string;
  readonly what: string;
}

type IsLeftOut = (field: string) => boolean;

/** Longer responses would take too long, because they are read again for each altered byte. */
const MAX_BYTES = 1500;
const SOME_BITS = 0x15;

/** Alters each byte of each compared piece, and returns the alterations that the comparison misses. */
export function unseenPieces(recorded: readonly Recorded[], isLeftOut: IsLeftOut): Unseen[] {
  const unseen: Unseen[] = [];
  // Check pieces that occur in several responses only once.
  const seen = new Set<string>();
  for (const { request, response } of recorded) {
    if (typeof response === 'string') {
      if (isSame(response, response === 'closed' ? 'silent' : 'closed', isLeftOut))
        unseen.push({ request, what: response });
      continue;
    }
    for (const piece of response) {
      const key = `${piece.field} ${piece.bytes.toString('latin1')}`;
      if (isLeftOut(piece.field) || seen.has(key)) continue;
      seen.add(key);
      unseen.push(...unseenIn(request, piece, isLeftOut));
    }
  }
  return unseen;
}

function unseenIn(request: string, piece: Piece, isLeftOut: IsLeftOut): Unseen[] {
  return [...piece.bytes.keys()]
    .filter((at) => isSame([piece], [{ ...piece, bytes: altered(piece.bytes, at) }], isLeftOut))
    .map((at) => ({ request, what: `${piece.field}, byte ${at}` }));
}

/**
 * Alters each byte of the received responses, one response of each kind, and reads them again. The number of unnoticed
 * bytes may not exceed the size of the fields that are left out.
 */
export function unseenBytes(recorded: readonly Recorded[], isLeftOut: IsLeftOut): Unseen[] {
  const kinds = new Set<string>();
  return recorded.flatMap(({ request, response, source }) => {
    const kind = request.split(',')[0] ?? request;
    if (source === undefined || source.raw.length > MAX_BYTES || kinds.has(kind)) return [];
    kinds.add(kind);
    const { raw, read } = source;
    const unseen = [...raw.keys()].filter((at) => isSame(response, read(altered(raw, at)), isLeftOut));
    const max = typeof response === 'string' ? 0 : sizeOf(response.filter(({ field }) => isLeftOut(field)));
    return unseen.length <= max ? [] : [{ request, what: `bytes ${unseen.join(', ')}` }];
  });
}

function isSame(one: Response, other: Response, isLeftOut: IsLeftOut): boolean {
  const comparison = new Comparison(isLeftOut);
  comparison.add('', one, other);
  return comparison.differences.length === 0;
}

function altered(bytes: Buffer, at: number): Buffer {
  const copy = Buffer.from(bytes);
  copy.writeUInt8(copy.readUInt8(at) ^ SOME_BITS, at);
  return copy;
}

function sizeOf(pieces: readonly Piece[]): number {
  return pieces.reduce((sum, { bytes }) => sum + bytes.length, 0);
}
