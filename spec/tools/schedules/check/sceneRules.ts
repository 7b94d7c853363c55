/** The rules for the scene that follows the faults. */
import { inOrder, oneReaderAtATime } from './deliveryRules';
import type { History } from './History';
import { cleanProcesses, shutdownInTime } from './memberRules';
import { partitionHistories, type PartitionHistory } from './partitionHistories';
import { Progress } from './Progress';
import type { Violation } from './Violation';

export function* checkScene({ scene }: History): Iterable<Violation> {
  if (scene === null) return;
  yield* new Progress(scene).violations;
  for (const { atMs, goal } of scene.all('stuck'))
    yield { rule: 'settles', atMs, text: `the scene has waited in vain until ${goal}` };
  for (const partition of partitionHistories(scene)) {
    yield* oneReaderAtATime(scene, partition);
    // An offset has two messages in a recreated topic.
    if (scene.all('topic deleted').length === 0) yield* inOrder(scene, partition);
    yield* renewalsWaitForWork(scene, partition);
  }
  yield* cleanProcesses(scene);
  yield* shutdownInTime(scene);
}

/** If the work commits through another client, each commit of a member is a renewal. */
function* renewalsWaitForWork(
  scene: History,
  { name, commits, deliveries }: PartitionHistory,
): Iterable<Violation> {
  const elsewhere = scene.all('committed elsewhere').filter(({ partition }) => partition === name);
  if (elsewhere.length === 0) return;
  const rule = 'renewals wait for work';
  for (const { member, offset, sentMs, atMs, outcome } of commits) {
    const renewal = `${member} renewed ${name} at offset ${offset}`;
    const work = deliveries.find((one) => one.atMs < atMs && one.processedMs > sentMs);
    const last = elsewhere.findLast((one) => one.atMs < atMs);
    if (outcome === 'stored' && last !== undefined && last.offset !== offset)
      yield { rule, atMs, text: `${renewal}, although another client had committed ${last.offset}` };
    else if (work !== undefined)
      yield { rule, atMs, text: `${renewal} during the work on offset ${work.offset}` };
  }
}
