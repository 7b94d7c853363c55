import { createHash } from 'node:crypto';

import type { Hash } from './algorithms';

const PURPOSES = { key: 1, iv: 2, mac: 3 } as const;

export interface Derivation {
  readonly hash: Hash;
  readonly password: Buffer;
  readonly salt: Buffer;
  readonly iterations: number;
}

/** Derives bytes from a password as in appendix B of RFC 7292, for which Node has no function. */
export function derive(
  { hash, password, salt, iterations }: Derivation,
  purpose: keyof typeof PURPOSES,
  length: number,
): Buffer {
  const { name, blockBytes } = hash;
  const inWholeBlocks = (bytes: Buffer): Buffer =>
    Buffer.alloc(Math.ceil(bytes.length / blockBytes) * blockBytes, bytes);
  const input = Buffer.concat([
    Buffer.alloc(blockBytes, PURPOSES[purpose]),
    inWholeBlocks(salt),
    inWholeBlocks(password),
  ]);
  let output = Buffer.alloc(0);
  while (output.length < length) {
    let digest: Buffer = input;
    for (let round = 0; round < iterations; round++) digest = createHash(name).update(digest).digest();
    output = Buffer.concat([output, digest]);
    for (let at = blockBytes; at < input.length; at += blockBytes)
      advance(input.subarray(at, at + blockBytes), digest);
  }
  return output.subarray(0, length);
}

/** Adds the repeated digest and 1 to a block, as big-endian numbers. */
function advance(block: Buffer, digest: Buffer): void {
  let carry = 1;
  for (let at = block.length - 1; at >= 0; at--) {
    carry += block.readUInt8(at) + digest.readUInt8(at % digest.length);
    block[at] = carry & 0xff;
    carry >>= 8;
  }
}
