import type { TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { claimsOf } from './classicProtocol';
import { BOTH_STRATEGIES } from './coordinatorOptions';
import { gate } from './gate';

/** A rebalance that cannot end yet. Declare it with `using`, so that it is released before the members stop. */
export interface HeldRebalance extends Disposable {
  release(): void;
}

/**
 * Starts a rebalance of a classic group that moves no partition, and that waits for a slow member until it is released.
 * Resolves when the given members have sent their JoinGroup requests. It adds two members without topics to the group.
 */
export async function holdRebalance(group: TestGroup, ...members: LocalMember[]): Promise<HeldRebalance> {
  const { opened, open } = gate();
  let isHolding = false;
  const slow = group.prepare({
    topics: {},
    properties: { ...BOTH_STRATEGIES, 'rebalance.drain.timeout.ms': 200_000 },
  });
  slow.connector.setConsumerRebalanceListener({
    beforeReleasingPartitions: () => (isHolding ? opened : undefined),
  });
  await slow.start();

  isHolding = true;
  const before = members.map((member) => claimsOf(group, member).length);
  // This join starts the rebalance. It may still be pending when the test ends.
  group.join({ topics: {} }).catch(() => undefined);
  try {
    await group.until('the joins', () =>
      members.every((member, n) => claimsOf(group, member).length > (before[n] ?? 0)),
    );
  } catch (error) {
    open();
    throw error;
  }
  return { release: open, [Symbol.dispose]: open };
}
