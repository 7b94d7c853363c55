/** The times in which an application does not want the messages of a partition. */
import type { History, Period, Scope } from './History';
import type { Tenure } from './partitionHistories';

export interface Rest extends Period {
  readonly cause: 'pause' | 'no loop' | 'delay';
}

interface Switch {
  readonly atMs: number;
  readonly isOn: boolean;
}

/** Includes those from before this tenure, since a pause survives rebalances. */
export function restsOf(history: History, owner: Tenure): Rest[] {
  const { member } = owner;
  const switches = (
    on: 'pause' | 'loop ending',
    off: 'resume' | 'loop starting',
    ofStream: boolean,
  ): Switch[] =>
    history
      .all(on, off)
      .flatMap(({ type, scope, atMs, member: caller }) =>
        caller === member && 'thread' in scope === ofStream && covers(scope, owner)
          ? { atMs, isOn: type === on }
          : [],
      );
  // The pauses of a topic are forgotten with its streams, and new streams have none.
  const removals = history
    .all('streams ending')
    .filter((one) => one.member === member && covers({ topic: one.topic }, owner))
    .map(({ atMs }) => ({ atMs, isOn: false }));
  const periods = (cause: Rest['cause'], own: readonly Switch[]): Rest[] =>
    periodsOf([...own, ...removals]).map((period) => ({ ...period, cause }));
  return [
    ...periods('pause', switches('pause', 'resume', false)),
    ...periods('pause', switches('pause', 'resume', true)),
    ...periods('no loop', switches('loop ending', 'loop starting', true)),
    ...history
      .all('delayed')
      .filter((one) => one.member === member && one.partition === owner.partition)
      .map(({ atMs, untilMs }): Rest => ({ fromMs: atMs, toMs: untilMs, cause: 'delay' })),
  ];
}

export function covers(scope: Scope, { partition, thread }: Tenure): boolean {
  if ('partition' in scope) return scope.partition === partition;
  if ('thread' in scope && scope.thread !== thread) return false;
  return scope.topic === null || partition.startsWith(`${scope.topic}/`);
}

/** The last switch counts. */
function periodsOf(switches: readonly Switch[]): Period[] {
  const sorted = switches.toSorted((a, b) => a.atMs - b.atMs);
  return sorted.flatMap(({ atMs, isOn }, index) =>
    isOn ? { fromMs: atMs, toMs: sorted[index + 1]?.atMs ?? Infinity } : [],
  );
}
