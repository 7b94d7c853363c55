/*
 * These replace Buffer's own methods in code that runs for each batch. Those check their arguments and are looked up
 * at each call, which slows down batches of a few messages. The caller must have checked that the four bytes exist.
 */
/* eslint-disable @typescript-eslint/no-non-null-assertion */

export function uint32LE(bytes: Buffer, at: number): number {
  return (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0;
}

export function int32BE(bytes: Buffer, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
}
