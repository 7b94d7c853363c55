const SEED = 0x9747b28c;
const MULTIPLIER = 0x5bd1e995;

/** Returns the partition that Java's producer chooses for a key. */
export function partitionForKey(key: Buffer, partitionCount: number): number {
  return (murmur2(key) & 0x7fffffff) % partitionCount;
}

/** The 32-bit MurmurHash2, with Kafka's seed. */
function murmur2(bytes: Buffer): number {
  const mixed = (value: number, shift: number): number => Math.imul(value ^ (value >>> shift), MULTIPLIER);
  const tailBytes = bytes.length % 4;
  const tailAt = bytes.length - tailBytes;
  let hash = SEED ^ bytes.length;
  for (let at = 0; at < tailAt; at += 4)
    hash = Math.imul(hash, MULTIPLIER) ^ mixed(Math.imul(bytes.readInt32LE(at), MULTIPLIER), 24);
  if (tailBytes > 0) hash = Math.imul(hash ^ bytes.readUIntLE(tailAt, tailBytes), MULTIPLIER);
  hash = mixed(hash, 13);
  return hash ^ (hash >>> 15);
}
