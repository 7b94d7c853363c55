import { GroupAdmin } from '../../../lib/admin';
import type { TestGroup } from '../../support/group/TestGroup';
import { LocalMember } from '../../support/members/LocalMember';
import { LONG_TIMEOUT } from '../../support/zkconsumer';

/** The first and the newest release with the protocol of KIP-848. */
export const CONSUMER_RELEASES = ['4.0.0', '4.4.0'];

/** For our members and for Java's. */
export const CONSUMER = { 'group.protocol': 'consumer' } as const;

/** What the coordinator says: `consumer` as long as one member uses that protocol. */
export async function protocolOf({ bootstrapServers, name }: TestGroup): Promise<string | null> {
  const admin = new GroupAdmin({ 'bootstrap.servers': bootstrapServers }, LONG_TIMEOUT);
  return (await admin.describeGroup(name)).protocol;
}

/** Waits until the coordinator counts the rebalance as finished, even for members whose partitions have not changed. */
export async function untilStable(group: TestGroup): Promise<void> {
  const admin = new GroupAdmin({ 'bootstrap.servers': group.bootstrapServers }, LONG_TIMEOUT);
  await group.until('a stable group', async () => (await admin.describeGroup(group.name)).state === 'Stable');
}

/** The warnings of our members that use `classic` against their setting. Their group would work all the same. */
export function fallbacksIn({ members }: TestGroup): string[] {
  return members
    .flatMap((member) => (member instanceof LocalMember ? member.logged.warnings : []))
    .filter((text) => text.includes('uses classic'));
}
