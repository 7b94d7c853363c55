/** Functions that allow duplicate deliveries in a spec, for the causes that docs/guide/guarantees.md describes. */
import type { ConnectorEvents } from '../../../lib';
import { messageOf, partitionOf, Receiver, type Delivered, type Excuse } from './deliveries';

/**
 * The recorded messages and events of a member that runs this connector. `at` numbers the messages and events in one
 * shared sequence, so their order can be compared.
 */
export interface Recorded extends Receiver {
  readonly messages: readonly (Delivered & { readonly at: number })[];
  readonly events: readonly { readonly at: number; readonly event: string; readonly payload: unknown }[];
}

/**
 * Returns an excuse that allows one duplicate of each uncommitted message in `messages`. `committed` maps each
 * "topic/partition" to its committed offset, and a message at or above that offset is uncommitted.
 */
export function uncommitted(messages: readonly Delivered[], committed: ReadonlyMap<string, number>): Excuse {
  const open = messages.filter((message) => message.offset >= (committed.get(partitionOf(message)) ?? 0));
  const names = new Set(open.map(messageOf));
  return (repetition) => Number(names.has(messageOf(repetition)));
}

/**
 * Returns an excuse for duplicates caused by `member` losing its session. Each loss allows one duplicate of every
 * message that the member had received in that session but not yet committed.
 */
export function lostSessions(member: Recorded): Excuse {
  const losses = member.events.filter(({ event }) => event === 'session:lost').map(({ at }) => at);
  const excuses = losses.map((lostAt, n) => {
    const received = member.messages.filter(({ at }) => at > (losses[n - 1] ?? -1) && at < lostAt);
    return uncommitted(received, committedBy(member, lostAt));
  });
  return (repetition) => excuses.reduce((sum, excuse) => sum + excuse(repetition), 0);
}

/**
 * Returns the last offset that a member committed for each "topic/partition". Only events whose sequence number (`at`)
 * is below `before` count.
 */
export function committedBy({ events }: Pick<Recorded, 'events'>, before = Infinity): Map<string, number> {
  const offsets = events
    .filter(({ event, at }) => event === 'offsets:committed' && at < before)
    .flatMap(({ payload }) => (payload as ConnectorEvents['offsets:committed']).offsets);
  return new Map(offsets.map((one) => [partitionOf(one), one.nextOffset]));
}
