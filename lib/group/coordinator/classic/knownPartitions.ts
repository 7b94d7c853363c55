import type { PartitionCounts } from '../../OldPartitions';

/** What a member tells the leader when it joins. */
export interface PartitionReport {
  readonly known: PartitionCounts;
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
  const older = reports.filter(({ hasJoinedBefore }) => hasJoinedBefore);
  // New members count only for the topics that nobody else reads.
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
