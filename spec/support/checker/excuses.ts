/** The causes of repeated messages that docs/delivery.md describes. */
import type { ConnectorEvents } from '../../../lib';
import { messageOf, partitionOf, Receiver, type Delivered, type Excuse } from './deliveries';

/** One of our members. `at` orders its events and its messages. */
export interface Recorded extends Receiver {
  readonly messages: readonly (Delivered & { readonly at: number })[];
  readonly events: readonly { readonly at: number; readonly event: string; readonly payload: unknown }[];
}

/** Each message that a member has received and that was not committed may be delivered once more. */
export function uncommitted(messages: readonly Delivered[], committed: ReadonlyMap<string, number>): Excuse {
  const open = messages.filter((message) => message.offset >= (committed.get(partitionOf(message)) ?? 0));
  const names = new Set(open.map(messageOf));
  return (repetition) => Number(names.has(messageOf(repetition)));
}

/** For the messages that the member had not committed when it first lost its session. */
export function lostSession(member: Recorded): Excuse {
  const received = member.messages.filter(({ at }) => at < lostAt(member));
  return uncommitted(received, committedBy(member, lostAt(member)));
}

/** The position of the member's first `session:lost` among its events. */
export function lostAt({ consumerId, events }: Recorded): number {
  const lost = events.find(({ event }) => event === 'session:lost');
  if (lost === undefined) throw new Error(`${consumerId} has not lost its session`);
  return lost.at;
}

/** The offsets that a member has committed last, by "topic/partition". */
export function committedBy({ events }: Pick<Recorded, 'events'>, before = Infinity): Map<string, number> {
  const offsets = events
    .filter(({ event, at }) => event === 'offsets:committed' && at < before)
    .flatMap(({ payload }) => (payload as ConnectorEvents['offsets:committed']).offsets);
  return new Map(offsets.map((one) => [partitionOf(one), one.nextOffset]));
}
