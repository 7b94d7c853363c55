import type { MigrationPhase } from '../../../../lib';
import { isCommand, type Side } from '../plan/Schedule';
import type { EntryOf, History, Owned } from './History';

/** The time in which a member owns a partition without a break. */
export interface Tenure extends Owned {
  readonly member: string;
  readonly side: Side;
  readonly fromMs: number;
  /** When a rebalance or shutdown began to stop the partition. */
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

export interface Commit extends EntryOf<'commit'> {
  /** A migration has copied the offset from the other store, or has erased its mark. */
  readonly isCopy: boolean;
}

/** Times that never came are infinite. */
export interface PartitionHistory {
  readonly name: string;
  readonly tenures: Tenure[];
  readonly deliveries: Delivery[];
  readonly commits: Commit[];
  /** Values by offset. */
  readonly produced: Map<number, string>;
}

/** What is known about a member at one point of the history. */
interface Owner {
  /** By partition. */
  readonly open: Map<string, Tenure>;
  /** The handover that is under way. Only its end shows which partitions it is about. */
  handover: Pick<Tenure, 'stopMs' | 'hasFailedCommit'>;
}

/** The phases in which offsets are copied to each store. */
const COPYING: Readonly<Record<Commit['store'], readonly (MigrationPhase | undefined)[]>> = {
  zookeeper: ['preparing', 'coordinator', 'returning'],
  kafka: ['switching', 'returning', 'restoring'],
};

const NO_HANDOVER = { stopMs: Infinity, hasFailedCommit: false };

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
  const owners = new Map<string, Owner>();
  for (const entry of history.entries) {
    if (entry.type === 'produced') of(entry.partition).produced.set(entry.offset, entry.value);
    if (!('member' in entry)) continue;
    const { member, atMs } = entry;
    const owner = owners.get(member) ?? { open: new Map<string, Tenure>(), handover: NO_HANDOVER };
    owners.set(member, owner);
    const { open, handover } = owner;
    switch (entry.type) {
      case 'assigned':
        for (const owned of entry.partitions.filter(({ partition }) => !open.has(partition))) {
          const { side } = entry;
          const tenure = { ...owned, ...NO_HANDOVER, member, side, fromMs: atMs, toMs: Infinity, end: null };
          open.set(owned.partition, tenure);
          of(owned.partition).tenures.push(tenure);
        }
        owner.handover = NO_HANDOVER;
        break;
      case 'rebalanced':
        owner.handover = NO_HANDOVER;
        break;
      case 'drained':
        owner.handover = { ...handover, stopMs: Math.min(handover.stopMs, entry.sinceMs) };
        break;
      case 'not committed':
        owner.handover = { ...handover, hasFailedCommit: true };
        break;
      case 'leaving':
        for (const tenure of open.values()) tenure.stopMs = atMs;
        break;
      case 'released':
      case 'lost':
      case 'killed':
        for (const [name, tenure] of open) {
          if (entry.type !== 'killed' && !entry.partitions.includes(name)) continue;
          const stopMs = Math.min(tenure.stopMs, handover.stopMs);
          Object.assign(tenure, { ...handover, stopMs, toMs: atMs, end: entry.type });
          open.delete(name);
        }
        if (entry.type === 'released') owner.handover = NO_HANDOVER;
        break;
      case 'delivered': {
        const tenure = open.get(entry.partition);
        of(entry.partition).deliveries.push({ ...entry, tenure, processedMs: Infinity });
        break;
      }
      case 'processed': {
        const delivery = of(entry.partition).deliveries.findLast(
          (one) => one.member === member && one.offset === entry.offset && one.atMs <= entry.deliveredMs,
        );
        if (delivery) delivery.processedMs = atMs;
        break;
      }
      case 'commit': {
        // `finish` deletes the offsets in ZooKeeper.
        if (isCommand(member) && entry.store === 'zookeeper' && entry.offset < 0) break;
        const { commits, tenures } = of(entry.partition);
        commits.push({ ...entry, isCopy: isCopy(history, tenures, entry) });
        break;
      }
      default:
    }
  }
  return [...partitions.values()];
}

function isCopy(history: History, tenures: readonly Tenure[], commit: EntryOf<'commit'>): boolean {
  const { member, store, sentMs, isMarked = false } = commit;
  // A command takes the steps itself if the group has no members.
  if (isCommand(member)) return true;
  // Without ZooKeeper, a steward follows the marks in Kafka, while its step goes on in the phase that it has written.
  const state = history.all('state written').findLast(({ atMs }) => atMs < sentMs);
  const phases = [history.phaseOf(member, sentMs), state?.member === member ? state.phase : undefined];
  if (isMarked || !phases.some((phase) => COPYING[store].includes(phase))) return false;
  return !tenures.some(
    (one) => one.member === member && one.side === 'zookeeper' && one.fromMs <= sentMs && sentMs <= one.toMs,
  );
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
export function positionOf({ deliveries }: PartitionHistory, owner: Tenure, byMs: number): number {
  const own = deliveries.filter(({ tenure }) => tenure === owner);
  return firstUnprocessed(own, byMs, Math.max(0, owner.position));
}
