import { BACKLOG, BACKLOG_TOPIC, MESSAGES_PER_FETCH } from '../plan/withBacklog';
import { littleMemoryAllowsUnevenTurns } from './exceptions';
import type { History } from './History';
import type { Violation } from './Violation';

const rule = 'partitions take turns';

/**
 * The number of messages over which fairness is measured: while one partition delivers this many, every other partition
 * must deliver at least half as many. Messages arrive one fetch at a time, so a much shorter window could fall between
 * two fetches of a fairly served partition and report a false violation.
 */
const WINDOW = 8 * MESSAGES_PER_FETCH;

/**
 * Checks that no partition is starved while a member reads the backlog that is produced at the end of a run. The
 * partitions should advance at the same rate, because they share one stream, their messages are alike, their brokers
 * are equally fast, and no faults are injected.
 */
export function* partitionsTakeTurns(history: History): Iterable<Violation> {
  const isBacklog = ({ partition }: { partition: string }): boolean =>
    partition.startsWith(`${BACKLOG_TOPIC}/`);
  const produced = history.all('produced').filter(isBacklog);
  const ends = new Map(produced.map(({ partition, offset }) => [partition, offset + 1]));
  const length = BACKLOG.writes * BACKLOG.messagesPerWrite;
  const deliveries = history
    .all('delivered')
    .filter((one) => isBacklog(one) && one.offset >= (ends.get(one.partition) ?? 0) - length);
  /** For each partition, the indexes in `deliveries` of the messages that it has delivered so far. */
  const turns = new Map(Array.from(ends.keys(), (partition) => [partition, [] as number[]]));
  for (const [index, { member, partition, atMs }] of deliveries.entries()) {
    const own = turns.get(partition) ?? [];
    // Once a partition has delivered its whole backlog, there are no turns to compare.
    if (own.push(index) === length) return;
    const first = own.at(-WINDOW);
    if (first === undefined) continue;
    for (const [other, its] of turns) {
      const share = its.filter((one) => one >= first).length;
      if (share >= WINDOW / 2 || littleMemoryAllowsUnevenTurns(history, member, share / WINDOW)) continue;
      const text = `${member} delivered ${WINDOW} messages of ${partition}, but only ${share} of ${other}, which had the same backlog`;
      yield { rule, atMs, text };
      return;
    }
  }
  const last = produced.at(-1);
  if (last !== undefined) yield { rule, atMs: last.atMs, text: 'no partition has delivered its backlog' };
}
