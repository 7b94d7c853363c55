/**
 * How many partitions each topic had when the group began to read it. Partitions with higher numbers are new: with
 * `auto.offset.reset=largest` they are read from their first message.
 */
export type KnownPartitions = ReadonlyMap<string, number>;

/** What a member tells the leader when it joins. */
export interface PartitionReport {
  readonly known: KnownPartitions;
  /** Whether it has been a member before. Otherwise it knows only what it found when it started. */
  readonly hasJoinedBefore: boolean;
}

const NONE = Buffer.alloc(0);

export function encodeReport({ known, hasJoinedBefore }: PartitionReport): Buffer {
  if (known.size === 0) return NONE;
  // Members of other releases read these field names.
  return Buffer.from(
    JSON.stringify({ isExperienced: hasJoinedBefore, knownPartitions: Object.fromEntries(known) }),
  );
}

/** Null if the bytes are not from a client of this kind. */
export function decodeReport(bytes: Buffer): PartitionReport | null {
  let report: unknown;
  try {
    report = JSON.parse(bytes.toString('utf8'));
  } catch {
    return null;
  }
  if (typeof report !== 'object' || report === null || !('knownPartitions' in report)) return null;
  const { knownPartitions } = report;
  if (typeof knownPartitions !== 'object' || knownPartitions === null) return null;
  const counts = Object.entries(knownPartitions).filter(
    (entry): entry is [string, number] => typeof entry[1] === 'number',
  );
  return {
    known: new Map(counts),
    hasJoinedBefore: 'isExperienced' in report && report.isExperienced === true,
  };
}

/** The reports of all members of a group as one. The member that has been there for longest knows the smallest number. */
export function mergeReports(reports: readonly PartitionReport[]): PartitionReport {
  const known = new Map<string, number>();
  const hasJoinedBefore = reports.some((report) => report.hasJoinedBefore);
  for (const report of reports) {
    if (report.hasJoinedBefore !== hasJoinedBefore) continue;
    for (const [topic, count] of report.known) known.set(topic, Math.min(count, known.get(topic) ?? count));
  }
  // A topic that only new members read.
  for (const report of reports) {
    for (const [topic, count] of report.known) if (!known.has(topic)) known.set(topic, count);
  }
  return { known, hasJoinedBefore };
}
