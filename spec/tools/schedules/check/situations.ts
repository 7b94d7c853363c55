import { HOT_KEY, HOUR_MS, REFRESH_MS, type GapKind } from '../plan/Schedule';
import { History, type Entry } from './History';
import { lateCommitsOf } from './lateCommits';
import { loopItemsOf } from './LoopItem';
import { partitionHistories } from './partitionHistories';
import { windowsOf } from './Window';

/**
 * The minimum age of a partition's first message for an offset reset to count as "a start in old history". Younger
 * messages do not count, because members allow a margin of up to 5 minutes when they use message timestamps to decide
 * whether a partition is older than their group.
 */
const OLD_MS = 5 * 60_000;
/** How long a member waits for a DNS look-up before it uses the last known addresses. */
const SLOW_LOOK_UP_MS = 200;

/**
 * Counts how often each noteworthy situation has occurred in a run, for the report that `--situations` prints. The
 * counts come from the recorded history and not from the plan, because some planned events never happen.
 */
export function situationsOf(history: History): Record<string, number> {
  const scene = history.scene ?? new History([], history.rules);
  const hasRead = history.all('delivered').length > 0;
  return {
    'a group with default settings': Number(history.rules.hasDefaults === true && hasRead),
    'a transaction marker': gapsCrossed(history, 'marker') + gapsCrossed(scene, 'marker'),
    'aborted messages': gapsCrossed(history, 'aborted'),
    'a compaction gap': gapsCrossed(history, 'compacted'),
    'work that fails and is retried': history.all('work retried').length,
    'a message that goes to onFailure': history.all('given up').length,
    'a message of a forEach with one slot': deliveriesWithOneSlot(history),
    'a message that has waited a second behind a hot key': waitsBehindHotKey(history),
    'a loop that stops at a listed offset': stopsAtListedOffsets(history),
    'a partition that is released while a message is delayed': releasesDuringDelays(history),
    'a message that comes again after its loop was left': loopItemsOf(history).filter(
      ({ end, from, next }) => end?.type === 'left at' && next?.from === from,
    ).length,
    'a loop that is left twice at a message': history.all('left twice').length,
    'a message of a batch that stops for a drain': history
      .all('left at')
      .filter(({ member }) => history.traitsOf(member)?.loop === 'forEachBatch').length,
    'a late commit': lateCommitsOf(history).length,
    'a listener that a shutdown calls': history
      .all('releasing')
      .filter(({ member, atMs }) => history.isShuttingDown(member, atMs)).length,
    'a loop with until whose topic is missing': history.all('topic missing').length,
    'a loop with until that a shutdown leaves unfinished': history.all('end missed').length,
    'a window that is done': windowsOf(history).filter(({ isDone }) => isDone).length,
    'a window that makes its loop reject': windowsOf(history).filter((one) => one.restartedMs < Infinity)
      .length,
    'a window that is interrupted': windowsOf(history).filter((one) => one.interruptedMs < Infinity).length,
    'a window that stream.commitOffsets() includes': windowsOf(history).filter((one) => one.declaredDone)
      .length,
    'a seek that a window refuses': history
      .all('call ended')
      .filter(({ error }) => error?.startsWith('STREAM_BUSY')).length,
    'a retry during a drain': retriesDuringDrains(history),
    'a start in old history': startsInOldHistory(history),
    'an address that hangs up': badAddresses(history, 'hangs up'),
    'an address that is silent': badAddresses(history, 'is silent'),
    'a slow look-up': history.all('look-up').filter(({ delayMs }) => delayMs > SLOW_LOOK_UP_MS).length,
    'a look-up that fails': history.all('look-up').filter(({ fails }) => fails).length,
    'a rebalance at the end of a replay': replaysInterrupted(scene),
    'a position that retention has passed': scene
      .all('reset')
      .filter(({ from }) => from !== null && isRetention(scene)).length,
    'a quiet spell of over an hour': quietSpells(scene),
    'a topic that returns': readAfter(scene, scene.all('topic deleted')),
    'an offset that an operator has deleted': readAfter(scene, scene.all('offset deleted')),
    'an offset that an operator has reset': readAfter(scene, scene.all('offset set')),
    'a commit by another client': scene.all('committed elsewhere').length,
    'such a commit after long work': longWork(scene),
    'a refresh beside another client':
      scene.all('committed elsewhere').length > 0 ? scene.all('commit').length : 0,
    'a ZooKeeper that has lost its data': claimsAfter(scene, scene.all('ZooKeeper emptied')),
    'a job after a crash': readAfter(scene, scene.all('killed')),
    'a job that waits for a transaction': readAfter(
      scene,
      scene.all('gap').filter(({ kind }) => kind === 'abort marker'),
    ),
    'a long delay': readAfter(scene, scene.all('delayed')),
    'a loop that rejects': readAfter(scene, scene.all('loop rejected')),
    'brokers that swap addresses': readAfter(scene, scene.all('addresses swapped')),
    'a deposed coordinator': readAfter(scene, scene.all('coordinator deposed')),
    'a replaced cluster': claimsAfter(scene, scene.all('cluster replaced')),
  };
}

/** Counts the offset gaps for which both the message before the gap and the message after it were delivered. */
function gapsCrossed(history: History, kind: GapKind): number {
  const delivered = new Set(
    history.all('delivered').map(({ partition, offset }) => `${partition} ${offset}`),
  );
  return history
    .all('gap')
    .filter((gap) => gap.kind === kind)
    .filter(({ partition, offset }) =>
      [offset - 1, offset].every((one) => delivered.has(`${partition} ${one}`)),
    ).length;
}

function deliveriesWithOneSlot(history: History): number {
  return history.all('delivered').filter(({ member }) => {
    const traits = history.traitsOf(member);
    return traits?.concurrency === 1 && traits.loop.startsWith('forEach');
  }).length;
}

/**
 * Counts the messages with `HOT_KEY` that were delivered more than a second after a later message of the same
 * partition. In some runs, half of all messages have this key.
 */
function waitsBehindHotKey(history: History): number {
  if (!history.all('delivered').some(({ key }) => key === HOT_KEY)) return 0;
  return partitionHistories(history).flatMap(({ deliveries }) =>
    deliveries.filter(
      ({ key, ownership, seek, offset, atMs }) =>
        key === HOT_KEY &&
        deliveries.some(
          (one) =>
            one.ownership === ownership &&
            one.seek === seek &&
            one.offset > offset &&
            one.atMs < atMs - 1_000,
        ),
    ),
  ).length;
}

function retriesDuringDrains(history: History): number {
  const ownerships = partitionHistories(history).flatMap((one) => one.ownerships);
  return history
    .all('work retried')
    .filter(({ member, partition, atMs }) =>
      ownerships.some(
        (one) => one.member === member && one.partition === partition && one.stopMs < atMs && atMs < one.toMs,
      ),
    ).length;
}

/** Counts how often a loop stopped at an offset given in its `until` option, although the log had more messages. */
function stopsAtListedOffsets(history: History): number {
  return history
    .all('end reached')
    .flatMap(({ limits, sinceMs, atMs }) =>
      limits.filter(
        ({ partition, offset }) =>
          history
            .all('produced')
            .some((one) => one.partition === partition && one.offset === offset && one.atMs < sinceMs) &&
          history
            .all('delivered')
            .some(
              (one) =>
                one.partition === partition &&
                one.offset === offset - 1 &&
                one.atMs > sinceMs &&
                one.atMs <= atMs,
            ),
      ),
    ).length;
}

function releasesDuringDelays(history: History): number {
  return history
    .all('delayed')
    .filter(({ member, partition, atMs, untilMs }) =>
      history
        .all('released')
        .some(
          (one) =>
            one.member === member &&
            one.partitions.includes(partition) &&
            one.atMs > atMs &&
            one.atMs < untilMs,
        ),
    ).length;
}

function badAddresses(history: History, kind: 'hangs up' | 'is silent'): number {
  return history.all('bad address').filter(({ behaviour }) => behaviour === kind).length;
}

function startsInOldHistory(history: History): number {
  return history.all('reset').filter(({ partition, from, atMs }) => {
    const first = history.all('produced').find((one) => one.partition === partition);
    return from === null && first !== undefined && first.atMs < atMs - OLD_MS;
  }).length;
}

/** Counts how often a rebalance began while a member was processing a message that had been processed before. */
function replaysInterrupted(scene: History): number {
  const all = scene.all('processed');
  return all.filter(
    ({ member, partition, offset, deliveredMs, atMs }) =>
      all.some((one) => one.partition === partition && one.offset === offset && one.atMs < deliveredMs) &&
      scene.all('attempt').some((one) => one.member === member && one.atMs > deliveredMs && one.atMs < atMs),
  ).length;
}

function isRetention(scene: History): boolean {
  return scene.all('messages deleted').length > 0;
}

function quietSpells(scene: History): number {
  return scene.all('delivered').filter(({ member, atMs }, index, all) => {
    const before = all[index - 1];
    return before?.member === member && atMs - before.atMs > HOUR_MS;
  }).length;
}

/**
 * Counts the events that were followed by a delivery. If an event names a partition, only that partition's deliveries
 * count.
 */
function readAfter(scene: History, events: readonly Entry[]): number {
  return events.filter((event) =>
    scene
      .all('delivered')
      .some((one) => one.atMs > event.atMs && (!('partition' in event) || one.partition === event.partition)),
  ).length;
}

/** Counts the events after which a member that was already running has claimed partitions. */
function claimsAfter(scene: History, events: readonly Entry[]): number {
  const claims = scene.all('assigned');
  return events.filter(({ atMs }) =>
    claims.some(
      (one) => one.atMs > atMs && claims.some((old) => old.member === one.member && old.atMs < atMs),
    ),
  ).length;
}

/**
 * Counts the messages whose processing took more than twice the interval at which members refresh their stored offsets.
 * Returns 0 unless another client commits offsets for the group in this scenario.
 */
function longWork(scene: History): number {
  if (scene.all('committed elsewhere').length === 0) return 0;
  return scene.all('processed').filter(({ deliveredMs, atMs }) => atMs - deliveredMs > 2 * REFRESH_MS).length;
}
