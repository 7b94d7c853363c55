/** "Partitions take turns", says docs/reference/streams.md. */
import { BACKLOG, BACKLOG_TOPIC, MESSAGES_PER_FETCH } from '../plan/withBacklog';
import type { History } from './History';
import type { Violation } from './Violation';

const rule = 'partitions take turns';

/**
 * While one partition delivers this many messages, each other one must deliver half as many. Even with fair turns, a window can
 * miss a fetch of the other at each end, so it must not be much shorter.
 */
const WINDOW = 8 * MESSAGES_PER_FETCH;

/**
 * The docs allow less if memory is short. A partition with room for only one fetch cannot fetch ahead. If it shares its broker
 * with an idle stream, each of its fetches also waits for one of that stream, which alone halves its share.
 */
function leastShareOf(history: History, member: string): number {
  return WINDOW / (history.traitsOf(member)?.hasLittleMemory === true ? 4 : 2);
}

/** The partitions of the backlog have one stream, equal messages and equally fast brokers, and no fault hits them. */
export function* partitionsTakeTurns(history: History): Iterable<Violation> {
  const isBacklog = ({ partition }: { partition: string }): boolean =>
    partition.startsWith(`${BACKLOG_TOPIC}/`);
  const produced = history.all('produced').filter(isBacklog);
  const ends = new Map(produced.map(({ partition, offset }) => [partition, offset + 1]));
  const length = BACKLOG.writes * BACKLOG.messagesPerWrite;
  const deliveries = history
    .all('delivered')
    .filter((one) => isBacklog(one) && one.offset >= (ends.get(one.partition) ?? 0) - length);
  /** The positions in `deliveries` of each partition's messages so far. */
  const turns = new Map(Array.from(ends.keys(), (partition) => [partition, [] as number[]]));
  for (const [index, { member, partition, atMs }] of deliveries.entries()) {
    const own = turns.get(partition) ?? [];
    // From here on, the backlogs are no longer equal.
    if (own.push(index) === length) return;
    const first = own.at(-WINDOW);
    if (first === undefined) continue;
    for (const [other, its] of turns) {
      const share = its.filter((one) => one >= first).length;
      if (share >= leastShareOf(history, member)) continue;
      const text = `${member} delivered ${WINDOW} messages of ${partition}, but only ${share} of ${other}, which had the same backlog`;
      yield { rule, atMs, text };
      return;
    }
  }
  const last = produced.at(-1);
  if (last !== undefined) yield { rule, atMs: last.atMs, text: 'no partition has delivered its backlog' };
}
