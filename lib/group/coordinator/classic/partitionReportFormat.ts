import type { PartitionCounts } from '../../PreexistingPartitions';

/**
 * Tells the group leader how many partitions each topic had when the group began to consume it, as far as one member
 * knows. The member sends this report when it joins. See `PreexistingPartitions`.
 */
export interface PartitionReport {
  readonly known: PartitionCounts;
  /**
   * True if the member has had an assignment before. If false, `known` holds the partition counts that the member saw
   * at startup, possibly lowered to match the committed offsets.
   */
  readonly hasJoinedBefore: boolean;
}

const NONE = Buffer.alloc(0);

export function encodeReport({ known, hasJoinedBefore }: PartitionReport): Buffer {
  if (known.size === 0) return NONE;
  // Do not rename these JSON fields, because members of other releases read them.
  return Buffer.from(
    JSON.stringify({ isExperienced: hasJoinedBefore, knownPartitions: Object.fromEntries(known) }),
  );
}

/** Decodes a report. Returns null if the bytes are not a report from this library. */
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

/**
 * Merges the members' reports by taking the smallest partition count of each topic. Topics only gain partitions, so the
 * smallest count is the oldest.
 */
export function mergeReports(reports: readonly PartitionReport[]): PartitionReport {
  const older = reports.filter(({ hasJoinedBefore }) => hasJoinedBefore);
  // For each topic, prefer the partition counts of members that have had an assignment before. A new member can only
  // estimate the counts, from what it saw at startup and from the committed offsets.
  return {
    known: new Map([...smallestIn(reports), ...smallestIn(older)]),
    hasJoinedBefore: older.length > 0,
  };
}

function smallestIn(reports: readonly PartitionReport[]): PartitionCounts {
  const smallest = new Map<string, number>();
  for (const { known } of reports)
    for (const [topic, count] of known) smallest.set(topic, Math.min(count, smallest.get(topic) ?? count));
  return smallest;
}
