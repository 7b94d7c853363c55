import type { Chance } from '../corruption';

const INT_32 = [0, 1, -1, -2, -3, 14, 127, 128, 255, 65_535, 65_536, 20_000_000, 0x7fff_ffff, -0x8000_0000];

const MAX_EXACT = BigInt(Number.MAX_SAFE_INTEGER);
const INT_64 = [0n, 1n, -1n, -2n, 2n ** 31n, 2n ** 32n, MAX_EXACT - 1n, MAX_EXACT, MAX_EXACT + 1n].concat(
  ...[-MAX_EXACT - 1n, 2n ** 63n - 1n, -(2n ** 63n), -(2n ** 62n)],
);

/**
 * Returns an int32 to replace the correct value `right`: a variation such as `right + 1`, or an edge case that may
 * cause an overflow.
 */
export function wrongInt32(right: number, chance: Chance): number {
  const near = [
    right + 1,
    right - 1,
    right + 2,
    right - 4,
    right * 2,
    -right,
    ~right,
    right + chance.below(50),
  ];
  return (chance.isTrue(0.5) ? chance.of(near) : chance.of(INT_32)) | 0;
}

export function wrongInt64(right: bigint, chance: Chance): bigint {
  const near = [right + 1n, right - 1n, right + BigInt(chance.below(20)), right + 2n ** 32n, -right];
  return BigInt.asIntN(64, chance.isTrue(0.5) ? chance.of(near) : chance.of(INT_64));
}

export function putWrongInt32(bytes: Buffer, at: number, chance: Chance): void {
  bytes.writeInt32BE(wrongInt32(bytes.readInt32BE(at), chance), at);
}

export function putWrongInt64(bytes: Buffer, at: number, chance: Chance): void {
  bytes.writeBigInt64BE(wrongInt64(bytes.readBigInt64BE(at), chance), at);
}

/** Flips a random bit of the byte at position `at`. */
export function flipBit(bytes: Buffer, at: number, chance: Chance): void {
  bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << chance.below(8)), at);
}
