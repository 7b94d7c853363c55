import type { ConnectorEvents } from '../../../lib';
import { groupBy } from '../../../lib/common/groupBy';
import { compareDeliveries, type Produced } from '../../support/checker/deliveries';
import { lostSessions } from '../../support/checker/excuses';
import type { NodeMember, NodeMessage } from '../../support/members/NodeMember';

/** A member that reads one topic. */
export type Reader = Pick<NodeMember, 'consumerId' | 'messages' | 'events'>;

export interface Counts {
  readonly lost: number;
  readonly repeated: number;
  /**
   * The number of unexpected repeats. A repeat is expected only if a member lost its session after receiving the
   * message and before committing it.
   */
  readonly unexplained: number;
  /** The number of messages that were delivered while another member was also reading their partition. */
  readonly twoReaders: number;
  /** The number of messages that were delivered out of order or with a wrong value. */
  readonly wrong: number;
  readonly lostSessions: number;
}

export function countsOf(produced: readonly Produced[], members: readonly Reader[]): Counts {
  const { missing, repeated, wrong } = compareDeliveries(produced, members);
  const tenures = members.flatMap(tenuresOf);
  return {
    lost: missing.length,
    repeated: repeated.reduce((sum, { by }) => sum + by.length - 1, 0),
    unexplained: compareDeliveries(produced, members, { excuses: members.map(lostSessions) }).repeated.length,
    twoReaders: tenures.flatMap((own) =>
      own.filter((message) => tenures.some((other) => other !== own && surrounds(other, message))),
    ).length,
    wrong: wrong.length,
    lostSessions: members.flatMap(({ events }) => events).filter(({ event }) => event === 'session:lost')
      .length,
  };
}

/**
 * Returns one list per partition with the gaps, in milliseconds, between consecutive message deliveries. Only
 * deliveries since `fromMs` count, and the first gap is measured from `fromMs`.
 */
export function pausesOf(members: readonly Reader[], fromMs: number): number[][] {
  const later = members.flatMap(({ messages }) => messages).filter(({ timeMs }) => timeMs >= fromMs);
  later.sort((a, b) => a.timeMs - b.timeMs);
  return Array.from(groupBy(later, ({ partition }) => partition).values(), (messages) =>
    messages.map(({ timeMs }, index) => timeMs - (messages[index - 1]?.timeMs ?? fromMs)),
  );
}

/** Splits a member's messages into tenures: one list for each period in which the member owned a partition. */
function tenuresOf({ messages, events }: Reader): NodeMessage[][] {
  const ends = events.flatMap(({ at, event, payload }) =>
    event === 'partitions:released' || event === 'partitions:lost'
      ? (payload as ConnectorEvents[typeof event]).partitions.map(({ partition }) => ({ at, partition }))
      : [],
  );
  const tenureOf = ({ at, partition }: NodeMessage): string =>
    `${partition} ${ends.findIndex((end) => end.partition === partition && end.at > at)}`;
  return [...groupBy(messages, tenureOf).values()];
}

function surrounds(tenure: readonly NodeMessage[], { partition, timeMs }: NodeMessage): boolean {
  const [first, last] = [tenure[0], tenure.at(-1)];
  return first?.partition === partition && first.timeMs < timeMs && timeMs < (last?.timeMs ?? 0);
}
