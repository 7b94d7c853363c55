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
  /** Repeated messages other than those that were uncommitted when a session was lost. */
  readonly unexplained: number;
  /** Deliveries from a partition while another member was reading it, too. */
  readonly twoReaders: number;
  /** Deliveries out of order, or with another value. */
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

/** For each partition, the times between its deliveries after `fromMs`. The first one counts from `fromMs`. */
export function pausesOf(members: readonly Reader[], fromMs: number): number[][] {
  const later = members.flatMap(({ messages }) => messages).filter(({ timeMs }) => timeMs >= fromMs);
  later.sort((a, b) => a.timeMs - b.timeMs);
  return Array.from(groupBy(later, ({ partition }) => partition).values(), (messages) =>
    messages.map(({ timeMs }, index) => timeMs - (messages[index - 1]?.timeMs ?? fromMs)),
  );
}

/** The member's messages, in one list for each time that it has owned a partition. */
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
