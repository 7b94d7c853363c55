import { onRealBrokers } from '../../support/group/loadedGroup';
import type { GroupKind } from '../../support/group/Member';
import { joinLeaveKill } from '../../support/group/scenarios';
import { linesOf } from './findings';

/** Runs a group of our members on real brokers, and resolves with everything that went wrong. */
export async function runGroup(kafka: string, membership: GroupKind): Promise<string[]> {
  try {
    await using group = await onRealBrokers(kafka, membership);
    await joinLeaveKill(group);
    return linesOf(await group.end());
  } catch (error) {
    return [String(error).split('\n')[0] ?? ''];
  }
}
