import { pauseEndsWithItsStreams } from './exceptions/loops';
import { topicOf, type History, type Period, type Scope } from './History';
import type { Ownership } from './PartitionHistory';

/** A period in which the application does not want the messages of a partition. */
export interface TimeWithoutDelivery extends Period {
  readonly cause: 'pause' | 'no loop' | 'delay';
}

interface Switch {
  readonly atMs: number;
  readonly isOn: boolean;
}

/**
 * Returns the periods in which the owner's application wanted no messages from the partition, because of a pause, a
 * delay or an ended loop. A period may begin before the ownership does, because a pause survives rebalances.
 */
export function timesWithoutDelivery(history: History, owner: Ownership): TimeWithoutDelivery[] {
  const { member } = owner;
  const switches = (
    on: 'pause' | 'loop ending',
    off: 'resume' | 'loop starting',
    ofStream: boolean,
  ): Switch[] =>
    history
      .of(member, on, off)
      .flatMap(({ type, scope, atMs }) =>
        'thread' in scope === ofStream && covers(scope, owner) ? { atMs, isOn: type === on } : [],
      );
  const removals = history
    .of(member, 'streams ending')
    .filter((removal) => pauseEndsWithItsStreams(history, removal, owner))
    .map(({ atMs }) => ({ atMs, isOn: false }));
  const periods = (cause: TimeWithoutDelivery['cause'], own: readonly Switch[]): TimeWithoutDelivery[] =>
    periodsOf([...own, ...removals]).map((period) => ({ ...period, cause }));
  return [
    ...periods('pause', switches('pause', 'resume', false)),
    ...periods('pause', switches('pause', 'resume', true)),
    ...periods('no loop', switches('loop ending', 'loop starting', true)),
    ...history
      .of(member, 'delayed')
      .filter((one) => one.partition === owner.partition)
      .map(({ atMs, untilMs }): TimeWithoutDelivery => ({ fromMs: atMs, toMs: untilMs, cause: 'delay' })),
  ];
}

/** Whether a pause or loop with this scope applies to the owner's partition. */
export function covers(
  scope: Scope,
  { partition, thread }: Pick<Ownership, 'partition' | 'thread'>,
): boolean {
  if ('partition' in scope) return scope.partition === partition;
  if ('thread' in scope && scope.thread !== thread) return false;
  return scope.topic === null || scope.topic === topicOf(partition);
}

/** Turns on/off events into periods. Each period lasts from an "on" event until the next event of either kind. */
function periodsOf(switches: readonly Switch[]): Period[] {
  const sorted = switches.toSorted((a, b) => a.atMs - b.atMs);
  return sorted.flatMap(({ atMs, isOn }, index) =>
    isOn ? { fromMs: atMs, toMs: sorted[index + 1]?.atMs ?? Infinity } : [],
  );
}
