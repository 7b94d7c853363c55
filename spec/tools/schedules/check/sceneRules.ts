/** The rules for the scene, which is a scripted scenario that follows a run's random faults. */
import { delaysHold } from './callRules';
import { inOrder, oneReaderAtATime } from './deliveryRules';
import type { History } from './History';
import { concurrencyHolds, retriesAreCounted } from './loopRules';
import { cleanProcesses, shutdownInTime } from './memberRules';
import { partitionHistories } from './partitionHistories';
import type { PartitionHistory } from './PartitionHistory';
import { Progress } from './Progress';
import { untilHolds } from './untilRules';
import type { Violation } from './Violation';
import { windowsAreAllOrNothing, windowsEndInTime } from './windowRules';

/**
 * The maximum time from producing a message to delivering it, while the `notBefore` option delays a different
 * partition. The limit allows for a fetch in flight, for a batch to fill up, and for earlier messages to be processed.
 */
const NEIGHBOUR_LIMIT_MS = 2_000;

export function* checkScene({ scene }: History): Iterable<Violation> {
  if (scene === null) return;
  yield* new Progress(scene).violations;
  for (const { atMs, goal } of scene.all('stuck'))
    yield { rule: 'settles', atMs, text: `the scene has waited in vain until ${goal}` };
  const partitions = partitionHistories(scene);
  for (const partition of partitions) {
    yield* oneReaderAtATime(scene, partition);
    yield* inOrder(scene, partition);
    yield* untilHolds(scene, partition);
    yield* refreshesWaitForWork(scene, partition);
  }
  yield* windowsEndInTime(scene, partitions);
  yield* windowsAreAllOrNothing(scene, partitions);
  yield* delaysHold(scene);
  yield* delaysSpareTheNeighbours(scene);
  yield* concurrencyHolds(scene);
  yield* retriesAreCounted(scene);
  yield* cleanProcesses(scene);
  yield* shutdownInTime(scene);
}

function* delaysSpareTheNeighbours(scene: History): Iterable<Violation> {
  for (const delay of scene.all('delayed')) {
    for (const { partition, offset, value, atMs } of scene.all('produced')) {
      if (partition === delay.partition || atMs < delay.atMs || atMs > delay.untilMs) continue;
      const dueMs = atMs + NEIGHBOUR_LIMIT_MS;
      if (scene.all('delivered').some((one) => one.value === value && one.atMs <= dueMs)) continue;
      const text = `${partition} at offset ${offset} waited for over ${NEIGHBOUR_LIMIT_MS} ms while ${delay.partition} was delayed`;
      yield { rule: 'delays spare the neighbours', atMs: dueMs, text };
    }
  }
}

/**
 * Checks offset refreshes, which are commits that only keep a stored offset from expiring. If the application commits
 * through another client, a refresh must not overwrite that client's offset, and must not be in flight while a message
 * of the partition is being processed.
 */
function* refreshesWaitForWork(
  scene: History,
  { name, commits, deliveries }: PartitionHistory,
): Iterable<Violation> {
  const elsewhere = scene.all('committed elsewhere').filter(({ partition }) => partition === name);
  if (elsewhere.length === 0) return;
  const rule = 'refreshes wait for work';
  for (const { member, offset, sentMs, atMs, outcome } of commits) {
    const refresh = `${member} refreshed ${name} at offset ${offset}`;
    const work = deliveries.find((one) => one.atMs < atMs && one.processedMs > sentMs);
    const last = elsewhere.findLast((one) => one.atMs < atMs);
    if (outcome === 'stored' && last !== undefined && last.offset !== offset)
      yield { rule, atMs, text: `${refresh}, although another client had committed ${last.offset}` };
    else if (work !== undefined)
      yield { rule, atMs, text: `${refresh} during the work on offset ${work.offset}` };
  }
}
