import type { MigrationPhase } from '../../../../lib';
import { isCommand, type Side } from '../plan/Schedule';
import { callsOf, type Call } from './calls';
import type { EntryOf, History, Owned, SeekGoal } from './History';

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

/** A seek that has resolved. */
export interface Seek {
  readonly member: string;
  /** Undefined if the member did not own the partition at any time of the call. */
  readonly tenure: Tenure | undefined;
  readonly goal: SeekGoal;
  readonly position: number;
  readonly calledMs: number;
  readonly atMs: number;
}

/** From this time on, the offsets from `from` to before `to` need not be processed. */
export interface Skip {
  readonly cause: 'reset' | 'seek' | 'early commit';
  readonly member: string;
  readonly from: number;
  readonly to: number;
  readonly atMs: number;
}

export interface Delivery extends EntryOf<'delivered'> {
  /** Undefined if the member did not own the partition. */
  readonly tenure: Tenure | undefined;
  /** The last one of that owner. */
  readonly seek: Seek | undefined;
  processedMs: number;
  /** Times cannot show this: the simulated clock stands still during a turn of the event loop. */
  isProcessedInTenure: boolean;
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
  readonly seeks: Seek[];
  readonly skips: Skip[];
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
      seeks: [],
      skips: [],
      produced: new Map(),
    };
    partitions.set(name, found);
    return found;
  };
  const owners = new Map<string, Owner>();
  const calls = callsOf(history);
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
        const { deliveries, seeks } = of(entry.partition);
        const seek = seeks.findLast((one) => one.tenure === tenure);
        const delivery = { ...entry, tenure, seek, processedMs: Infinity, isProcessedInTenure: false };
        if (!isRetryByNextLoop(history, deliveries, delivery)) deliveries.push(delivery);
        break;
      }
      case 'reset':
        of(entry.partition).skips.push({ cause: 'reset', member, from: entry.from ?? 0, to: entry.to, atMs });
        break;
      case 'call ended': {
        const call = calls.findLast((one) => one.member === member && one.id === entry.id);
        if (call?.request.kind !== 'seek' || entry.error !== null) break;
        const { partition, goal } = call.request;
        const tenure = of(partition).tenures.findLast(
          (one) => one.member === member && one.toMs >= call.atMs,
        );
        const position = typeof goal === 'object' && 'offset' in goal ? goal.offset : (entry.position ?? -1);
        addSeek(of(partition), { member, tenure, goal, position, calledMs: call.atMs, atMs });
        break;
      }
      case 'processed': {
        const delivery = of(entry.partition).deliveries.findLast(
          (one) => one.member === member && one.offset === entry.offset && one.atMs <= entry.deliveredMs,
        );
        if (delivery === undefined) break;
        delivery.processedMs = atMs;
        delivery.isProcessedInTenure = delivery.tenure?.end === null;
        break;
      }
      case 'failed for good': {
        // The next delivery of the message takes the place of this one.
        const { deliveries } = of(entry.partition);
        deliveries.splice(
          deliveries.findLastIndex(({ offset }) => offset === entry.offset),
          1,
        );
        break;
      }
      case 'commit': {
        // `finish` deletes the offsets in ZooKeeper.
        if (isCommand(member) && entry.store === 'zookeeper' && entry.offset < 0) break;
        const { commits, tenures } = of(entry.partition);
        if (!isPartOfTrial(history, entry))
          commits.push({ ...entry, isCopy: isCopy(history, tenures, entry) });
        break;
      }
      default:
    }
  }
  for (const partition of partitions.values())
    partition.skips.push(...calls.flatMap((call) => committedEarly(history, partition, call)));
  return [...partitions.values()];
}

/** A loop that rejects cancels retries, so the next loop gets the messages that were waiting for one. */
function isRetryByNextLoop(history: History, deliveries: readonly Delivery[], next: Delivery): boolean {
  const { member, partition, offset, value, tenure, seek, atMs } = next;
  const rejection = history.all('loop rejected').findLast((one) => one.member === member && one.atMs <= atMs);
  if (rejection === undefined) return false;
  const first = deliveries.findLast(
    (one) => one.value === value && one.tenure === tenure && one.seek === seek,
  );
  if (first?.processedMs !== Infinity) return false;
  return history
    .all('work failed')
    .filter((one) => one.member === member && one.partition === partition && one.offset === offset)
    .some((one) => one.deliveredMs === first.atMs && one.atMs <= rejection.atMs);
}

function addSeek(partition: PartitionHistory, seek: Seek): void {
  const { member, tenure, position: to, calledMs, atMs } = seek;
  // Work that ends during the call may no longer count. It may be from before a rebalance.
  const open = partition.deliveries.filter((one) => one.member === member && one.processedMs >= calledMs);
  // A seek that has waited for the claim moves the owner before its start is recorded.
  const stored = partition.commits.findLast(({ outcome }) => outcome === 'stored')?.offset ?? 0;
  const from = Math.min(
    tenure !== undefined && tenure.fromMs > calledMs ? stored : to,
    tenure ? positionOf(partition, tenure, calledMs) : to,
    ...open.map(({ offset }) => offset),
  );
  if (from < to) partition.skips.push({ cause: 'seek', member, from, to, atMs });
  partition.seeks.push(seek);
}

/** A commit includes the messages that `for await` loops are working on, but never unfinished work of `forEach`. */
function committedEarly(history: History, { name, deliveries }: PartitionHistory, call: Call): Skip[] {
  const { member, request, atMs, endMs } = call;
  if (request.kind !== 'commit' || history.traitsOf(member)?.loop.startsWith('forEach') !== false) return [];
  // Without partitions, it may wait for the end of a rebalance.
  const mayWait = Object.keys(request.positions).length === 0;
  const limit = mayWait ? Infinity : request.positions[name];
  if (limit === undefined) return [];
  return deliveries
    .filter((one) => one.member === member && one.offset < limit)
    .filter((one) => one.atMs <= (mayWait ? endMs : atMs) && one.processedMs > atMs)
    .map(({ offset }) => ({ cause: 'early commit', member, from: offset, to: offset + 1, atMs }));
}

/**
 * Before a switch, the steward stores one offset as it is: with a trial mark, and then without. That must have no effect, so
 * the rules neither see these commits nor excuse anything with them.
 */
function isPartOfTrial(history: History, commit: EntryOf<'commit'>): boolean {
  const { member, partition, store, offset, sentMs, isTrial = false } = commit;
  if (isTrial || store !== 'kafka' || history.rules.membership !== 'migrating') return isTrial;
  const last = history
    .all('commit')
    .findLast(
      (one) =>
        one.member === member && one.partition === partition && one.store === store && one.sentMs < sentMs,
    );
  return last?.isTrial === true && last.offset === offset;
}

function isCopy(history: History, tenures: readonly Tenure[], commit: EntryOf<'commit'>): boolean {
  const { member, store, sentMs, isMarked = false } = commit;
  // A command takes the steps itself if the group has no members.
  if (isCommand(member)) return true;
  // Without ZooKeeper, a steward follows the marks in Kafka, while its step goes on in the phase that ZooKeeper has.
  const state = history.all('state written').findLast(({ atMs }) => atMs < sentMs);
  const hasRead = history
    .all('phase')
    .some(
      (one) =>
        one.member === member && one.phase === state?.phase && state.atMs <= one.atMs && one.atMs <= sentMs,
    );
  const phases = [
    history.phaseOf(member, sentMs),
    state?.member === member || hasRead ? state?.phase : undefined,
  ];
  if (isMarked || !phases.some((phase) => COPYING[store].includes(phase))) return false;
  return !tenures.some(
    (one) => one.member === member && one.side === 'zookeeper' && one.fromMs <= sentMs && sentMs <= one.toMs,
  );
}

/** The first offset, from this one on, that was neither processed nor skipped by that time. */
export function firstUnprocessed(
  { deliveries, skips }: { readonly deliveries: readonly Delivery[]; readonly skips: readonly Skip[] },
  byMs: number,
  from = 0,
): number {
  const done = new Set<number>();
  for (const { offset, processedMs } of deliveries) if (processedMs < byMs) done.add(offset);
  const skipped = skips.filter(({ atMs }) => atMs < byMs);
  let offset = from;
  while (done.has(offset) || isSkipped(skipped, offset)) offset += 1;
  return offset;
}

export function isSkipped(skips: readonly Skip[], offset: number): boolean {
  return skips.some(({ from, to }) => from <= offset && offset < to);
}

/** The last seek of this owner by that time. */
export function seekOf({ seeks }: PartitionHistory, owner: Tenure, byMs: number): Seek | undefined {
  return seeks.findLast(({ tenure, atMs }) => tenure === owner && atMs <= byMs);
}

/** The offset up to which this owner had processed the partition by that time, since its start or that seek. */
export function positionOf(
  partition: PartitionHistory,
  owner: Tenure,
  byMs: number,
  seek = seekOf(partition, owner, byMs),
): number {
  const deliveries = partition.deliveries.filter((one) => one.tenure === owner && one.seek === seek);
  const sinceMs = seek?.atMs ?? owner.fromMs;
  const skips = partition.skips.filter(
    ({ cause, member, atMs }) =>
      cause === 'reset' && member === owner.member && atMs >= sinceMs && atMs <= owner.toMs,
  );
  return firstUnprocessed({ deliveries, skips }, byMs, Math.max(0, (seek ?? owner).position));
}

/** The offset after the last message that was delivered from that seek on, by that time. */
export function reachOf({ deliveries }: PartitionHistory, seek: Seek, byMs: number): number {
  const own = deliveries.filter((one) => one.seek === seek && one.atMs <= byMs);
  return Math.max(seek.position, ...own.map(({ offset }) => offset + 1));
}
