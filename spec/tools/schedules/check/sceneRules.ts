import type { History } from './History';
import { cleanProcesses, shutdownInTime } from './memberRules';
import type { Violation } from './Violation';

/** The rules for the scene that follows the faults. */
export function* checkScene({ scene }: History): Iterable<Violation> {
  if (scene === null) return;
  yield* cleanProcesses(scene);
  yield* shutdownInTime(scene);
}
