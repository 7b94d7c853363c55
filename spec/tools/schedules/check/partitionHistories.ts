import type { EntryOf, History } from './History';

/** The time from an assignment of a member to its end. */
export interface Tenure {
  readonly member: string;
  readonly positions: Readonly<Record<string, number>>;
  readonly fromMs: number;
  /** When a rebalance or shutdown began to stop the streams. */
  stopMs: number;
  toMs: number;
  end: 'released' | 'lost' | 'killed' | null;
  hasFailedCommit: boolean;
}

export interface Delivery extends EntryOf<'delivered'> {
  /** Undefined if the member did not own the partition. */
  readonly tenure: Tenure | undefined;
  processedMs: number;
}

/** Times that never came are infinite. */
export interface PartitionHistory {
  readonly name: string;
  readonly tenures: Tenure[];
  readonly deliveries: Delivery[];
  readonly commits: EntryOf<'commit'>[];
  /** Values by offset. */
  readonly produced: Map<number, string>;
}

export function partitionHistories(history: History): PartitionHistory[] {
  const partitions = new Map<string, PartitionHistory>();
  const of = (name: string): PartitionHistory => {
    const found = partitions.get(name) ?? {
      name,
      tenures: [],
      deliveries: [],
      commits: [],
      produced: new Map(),
    };
    partitions.set(name, found);
    return found;
  };
  const open = new Map<string, Tenure>();
  for (const entry of history.entries) {
    if (entry.type === 'produced') of(entry.partition).produced.set(entry.offset, entry.value);
    if (!('member' in entry)) continue;
    const { member, atMs } = entry;
    const tenure = open.get(member);
    switch (entry.type) {
      case 'assigned': {
        const next = {
          member,
          positions: entry.positions,
          fromMs: atMs,
          stopMs: Infinity,
          toMs: Infinity,
          end: null,
          hasFailedCommit: false,
        };
        open.set(member, next);
        for (const name of Object.keys(entry.positions)) of(name).tenures.push(next);
        break;
      }
      case 'drained':
      case 'leaving':
        if (tenure) tenure.stopMs = Math.min(tenure.stopMs, entry.type === 'drained' ? entry.sinceMs : atMs);
        break;
      case 'not committed':
        if (tenure) tenure.hasFailedCommit = true;
        break;
      case 'released':
      case 'lost':
      case 'killed':
        if (tenure) Object.assign(tenure, { toMs: atMs, end: entry.type });
        open.delete(member);
        break;
      case 'delivered': {
        const { deliveries, tenures } = of(entry.partition);
        deliveries.push({
          ...entry,
          tenure: tenures.findLast((one) => one === tenure),
          processedMs: Infinity,
        });
        break;
      }
      case 'processed': {
        const delivery = of(entry.partition).deliveries.findLast(
          (one) => one.member === member && one.offset === entry.offset && one.atMs <= entry.deliveredMs,
        );
        if (delivery) delivery.processedMs = atMs;
        break;
      }
      case 'commit':
        of(entry.partition).commits.push(entry);
        break;
      default:
    }
  }
  return [...partitions.values()];
}

/** The first offset, from this one on, that none of these deliveries had processed by that time. */
export function firstUnprocessed(deliveries: readonly Delivery[], byMs: number, from = 0): number {
  const processed = new Set<number>();
  for (const { offset, processedMs } of deliveries) if (processedMs < byMs) processed.add(offset);
  let offset = from;
  while (processed.has(offset)) offset += 1;
  return offset;
}

/** The offset up to which this owner had processed the partition by that time. */
export function positionOf({ name, deliveries }: PartitionHistory, owner: Tenure, byMs: number): number {
  const own = deliveries.filter(({ tenure }) => tenure === owner);
  return firstUnprocessed(own, byMs, Math.max(0, owner.positions[name] ?? 0));
}
