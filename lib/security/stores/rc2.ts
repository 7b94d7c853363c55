/** The permutation that RFC 2268 calls PITABLE. */
const PERMUTATION = Buffer.from(
  [
    'd978f9c419ddb5ed28e9fd794aa0d89dc67e37832b76538e624c6488448bfba2',
    '179a59f587b34f1361456d8d09817d32bd8f40eb86b77b0bf09521225c6b4e82',
    '54d66593ce60b21c7356c014a78cf1dc1275ca1f3bbee4d1423dd430a33cb626',
    '6fbf0eda4669075727f21d9bbc944303f811c7f690ef3ee706c3d52fc8661ed7',
    '08e8eade8052eef784aa72ac354d6a2a961ad2715a1549744b9fd05e0418a4ec',
    'c2e0416e0f51cbcc2491af50a1f47039997c3a8523b8b47afc02365b25559731',
    '2d5dfa98e38a92ae05df2910676cbac9d300e6cfe19ea82c6316013f58e289a9',
    '0d38341bab33ffb0bb480c5fb9b1cd2ec5f3db47e5a59c770aa62068fe7fc1ad',
  ].join(''),
  'hex',
);

const BLOCK_BYTES = 8;
const EXPANDED_BYTES = 128;
/** The four 16-bit words of a block in the order of decryption, as pairs of word index and number of bits to rotate. */
const ROTATIONS = [
  [3, 5],
  [2, 3],
  [1, 2],
  [0, 1],
] as const;

/**
 * Decrypts whole blocks with RC2 in CBC mode, with an effective key length equal to the full key length. Java before
 * 8u301 and OpenSSL before 3 encrypt certificates with RC2, which Node supports only with a command line flag.
 */
export function decryptRc2(key: Buffer, iv: Buffer, bytes: Buffer): Buffer {
  const expanded = expand(key);
  const previous = Buffer.concat([iv, bytes]);
  const plain = Buffer.from(bytes);
  for (let at = 0; at < plain.length; at += BLOCK_BYTES) {
    decryptBlock(plain.subarray(at, at + BLOCK_BYTES), expanded);
    plain.writeBigUInt64BE(plain.readBigUInt64BE(at) ^ previous.readBigUInt64BE(at), at);
  }
  return plain;
}

function expand(key: Buffer): Buffer {
  const expanded = Buffer.concat([key], EXPANDED_BYTES);
  const byte = (at: number): number => expanded.readUInt8(at);
  const permuted = (value: number): number => PERMUTATION.readUInt8(value & 0xff);
  for (let at = key.length; at < EXPANDED_BYTES; at++)
    expanded[at] = permuted(byte(at - 1) + byte(at - key.length));
  const last = EXPANDED_BYTES - key.length;
  expanded[last] = permuted(byte(last));
  for (let at = last - 1; at >= 0; at--) expanded[at] = permuted(byte(at + 1) ^ byte(at + key.length));
  return expanded;
}

/**
 * Decrypts one RC2 block in place. It reverses the 16 mixing rounds of RFC 2268, and the mashing rounds that follow the
 * 5th and the 11th.
 */
function decryptBlock(block: Buffer, key: Buffer): void {
  const word = (index: number): number => block.readUInt16LE(2 * (index & 3));
  const keyWord = (index: number): number => key.readUInt16LE(2 * (index & 63));
  const set = (index: number, value: number): number => block.writeUInt16LE(value & 0xffff, 2 * index);
  for (let round = 15; round >= 0; round--) {
    for (const [index, bits] of ROTATIONS) {
      const rotated = (word(index) >> bits) | (word(index) << (16 - bits));
      const mixed = (word(index - 1) & word(index - 2)) + (~word(index - 1) & word(index - 3));
      set(index, rotated - keyWord(4 * round + index) - mixed);
    }
    if (round !== 5 && round !== 11) continue;
    for (const [index] of ROTATIONS) set(index, word(index) - keyWord(word(index - 1)));
  }
}
