/** A message that a member has delivered to its application. */
export interface Delivery {
  readonly partition: number;
  readonly offset: number;
  /** Wall clock time, which all processes share. */
  readonly atMs: number;
}

/** Parses an output line of a member process, "PARTITION OFFSET TIME_MS". Returns null for any other line. */
export function parseDelivery(line: string): Delivery | null {
  const match = /^(\d+) (\d+) (\d+)$/.exec(line);
  return match && { partition: Number(match[1]), offset: Number(match[2]), atMs: Number(match[3]) };
}

/**
 * Returns the longest gap between two new messages of one partition, among the gaps that overlap the time from `fromMs`
 * to `toMs`. A duplicate delivery does not end a gap. Throws if messages were skipped.
 */
export function maxSilenceMs(deliveries: readonly Delivery[], fromMs: number, toMs: number): number {
  const newest = new Map<number, Delivery>();
  let longest = 0;
  for (const delivery of [...deliveries].sort((a, b) => a.atMs - b.atMs || a.offset - b.offset)) {
    const { partition, offset, atMs } = delivery;
    const last = newest.get(partition);
    if (last !== undefined) {
      if (offset <= last.offset) continue;
      if (offset > last.offset + 1)
        throw new Error(`skipped offsets ${last.offset + 1} to ${offset - 1} of partition ${partition}`);
      if (atMs > fromMs && last.atMs < toMs) longest = Math.max(longest, atMs - last.atMs);
    }
    newest.set(partition, delivery);
  }
  return longest;
}
