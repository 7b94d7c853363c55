import type { TestGroup } from '../../support/group/TestGroup';
import { GroupOffsets } from '../../support/GroupOffsets';
import { waitFor } from '../../support/waitFor';

export const SHORT_RETENTION = {
  'offsets.retention.minutes': '1',
  'offsets.retention.check.interval.ms': '1000',
};

/** Resolves when the brokers have deleted an offset that is younger than all of this group's. */
export async function untilExpired({ cluster, name, topic }: TestGroup): Promise<void> {
  const witness = new GroupOffsets(cluster.brokers, `witness-of-${name}`);
  await witness.store(topic, 0, 1);
  await waitFor(async () => (await witness.stored(topic, 0)) === -1, {
    description: 'the end of the retention',
    timeoutMs: 180_000,
    intervalMs: 1_000,
  });
}
