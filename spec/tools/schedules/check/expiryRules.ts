/** When Kafka may let an offset expire, and what follows from that. */
import { RENEWAL_MS, RETENTION_MS } from '../plan/Schedule';
import type { EntryOf, History, Period } from './History';
import type { PartitionHistory, Tenure } from './partitionHistories';
import type { Violation } from './Violation';

/** An owner renews an offset in this time, even if a rebalance takes one of its turns. */
const CHANCE_MS = 3 * RENEWAL_MS;

/** How long a renewal may wait for a commit of the application. */
const PATIENCE_MS = 15 * 60_000;

export function* offsetsLast(history: History, { name, tenures }: PartitionHistory): Iterable<Violation> {
  for (const expired of history.all('offset expired').filter(({ partition }) => partition === name)) {
    const { atMs } = expired;
    const owner = tenures.findLast((one) => hadToRenew(history, one, expired));
    if (owner === undefined) continue;
    const when = owner.toMs >= atMs ? 'while' : `${Math.floor(atMs - owner.toMs)} ms after`;
    yield {
      rule: 'offsets last',
      atMs,
      text: `the offset of ${name} expired ${when} ${owner.member} owned it`,
    };
  }
}

function hadToRenew(
  history: History,
  owner: Tenure,
  { atMs: expiredMs, offset }: EntryOf<'offset expired'>,
): boolean {
  const { member, side } = owner;
  const { store, sessionMs } = history.rules;
  const toMs = Math.min(owner.stopMs, owner.toMs, expiredMs);
  const fromMs = toMs - CHANCE_MS;
  if (fromMs < Math.max(owner.fromMs, expiredMs - RETENTION_MS)) return false;
  // On the way to the coordinator and back, ZooKeeper holds the offsets.
  const isMoving = [fromMs, toMs].some(
    (atMs) => (history.phaseOf(member, atMs) ?? 'zookeeper') !== 'zookeeper',
  );
  if (side === 'zookeeper' && (store === 'zookeeper' || isMoving)) return false;
  if (mayAwaitCommit(history, owner, offset, { fromMs, toMs })) return false;
  return !history.wasCutOff(member, { fromMs: fromMs - sessionMs, toMs }, 'kafka');
}

/** The cases of docs/reference/offsets.md in which a renewal waits until nothing has been stored for 15 minutes. */
function mayAwaitCommit(
  history: History,
  owner: Tenure,
  storedOffset: number,
  { fromMs, toMs }: Period,
): boolean {
  const { commits, kafka, membership } = history.rules;
  if (commits === 'automatic') return false;
  const { member, partition } = owner;
  const storedMs =
    history.all('commit').findLast((one) => one.partition === partition && one.atMs <= toMs)?.atMs ?? 0;
  if (fromMs > Math.max(storedMs, owner.fromMs) + PATIENCE_MS) return false;
  const last = history
    .all('delivered')
    .findLast((one) => one.member === member && one.partition === partition && one.atMs <= toMs);
  if (last !== undefined && last.atMs >= fromMs) return true;
  if (kafka === '1.1' && (last?.offset ?? -1) >= storedOffset) return true;
  return (
    membership === 'none' && !history.all('commit').some((one) => one.member === member && one.atMs < fromMs)
  );
}

/**
 * When an owner first found no offset after offsets of the topic had expired; infinite if none did. From then on, the group
 * may repeat or skip messages. Whether they were allowed to expire is up to `offsetsLast`.
 */
export function forgottenMs(history: History, { name, tenures }: PartitionHistory): number {
  const [topic = ''] = name.split('/');
  const expired = history.all('offset expired').find(({ partition }) => partition.startsWith(`${topic}/`));
  if (expired === undefined) return Infinity;
  // A partition that seems to be new starts at 0.
  return tenures.find(({ fromMs, position }) => fromMs > expired.atMs && position <= 0)?.fromMs ?? Infinity;
}
