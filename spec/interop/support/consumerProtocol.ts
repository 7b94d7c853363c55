import { GroupAdmin, type GroupDescription } from '../../../lib/admin';
import type { TestGroup } from '../../support/group/TestGroup';
import { LocalMember } from '../../support/members/LocalMember';
import { LONG_TIMEOUT } from '../../support/zkconsumer';

/** The first and the newest release with the protocol of KIP-848. */
export const CONSUMER_RELEASES = ['4.0.0', '4.4.0'];

/** For our members and for Java's. */
export const CONSUMER = { 'group.protocol': 'consumer' } as const;

function descriptionOf({ bootstrapServers, name }: TestGroup): Promise<GroupDescription> {
  return new GroupAdmin({ 'bootstrap.servers': bootstrapServers }, LONG_TIMEOUT).describeGroup(name);
}

/** What the coordinator says: `consumer` as long as one member uses that protocol. */
export async function protocolOf(group: TestGroup): Promise<string | null> {
  return (await descriptionOf(group)).protocol;
}

/** Waits until the coordinator counts the rebalance as finished, even for members whose partitions have not changed. */
export async function untilStable(group: TestGroup): Promise<void> {
  await group.until('a stable group', async () => (await descriptionOf(group)).state === 'Stable');
}

/** The warnings of our members that use `classic` against their setting. Their group would work all the same. */
export function fallbacksIn({ members }: TestGroup): string[] {
  return members
    .flatMap((member) => (member instanceof LocalMember ? member.logged.warnings : []))
    .filter((text) => text.includes('uses classic'));
}
