import { GroupScene, type GroupKind } from '../../support/members/GroupScene';
import { playGroup } from '../../support/members/playGroup';
import { fault } from './fault';
import type { GroupCell } from './results';

/** Runs a group of our members on real brokers. All problems are listed in `errors`. */
export async function runGroup(
  kafka: string,
  membership: GroupKind,
): Promise<Omit<GroupCell, 'date' | 'commit' | 'node'>> {
  const startedMs = performance.now();
  const played = await playOn(kafka, membership).catch((error: unknown) => ({
    produced: 0,
    repeated: 0,
    errors: [String(error).split('\n')[0] ?? ''],
  }));
  return { kafka, membership, ...played, durationMs: Math.round(performance.now() - startedMs) };
}

async function playOn(
  kafka: string,
  membership: GroupKind,
): Promise<Pick<GroupCell, 'produced' | 'repeated' | 'errors'>> {
  await using scene = await GroupScene.real(kafka, membership);
  const { produced, repeated, missing, unexplained, errors } = await playGroup(scene);
  const names = unexplained.map(
    ({ partition, offset, by }) => `${partition}@${offset} to ${by.join(' and ')}`,
  );
  return {
    produced,
    repeated,
    errors: [
      ...fault('missing', missing),
      ...fault('repeated without a reason', names),
      ...errors.map(String),
    ],
  };
}
