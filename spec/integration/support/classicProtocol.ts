/** Reads and disturbs the requests of a group with the classic protocol, through its tap. */
import { decodeAssignment, decodeSubscription } from '../../../lib/kafka/protocol/consumerProtocol';
import { LEAVE_GROUP } from '../../../lib/kafka/protocol/groupRequests';
import type { TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { BrokerConnection } from '../../support/produce/BrokerConnection';
import { ByteWriter } from '../../support/produce/bytes';
import { WAIT_LIMIT_MS } from '../../support/waitFor';
import { tapOf } from './groupTap';
import { namesOf } from './partitionLists';

/** The latest generation for which any member has sent a SyncGroup. */
export function syncedGeneration(group: TestGroup): number {
  const syncs = tapOf(group).requests('SyncGroup');
  return Math.max(...syncs.filter(({ groupId }) => groupId === group.name).map((sync) => sync.generationId));
}

/** For each JoinGroup of the member, the partitions that it claimed to own. */
export function claimsOf(group: TestGroup, { consumerId }: LocalMember): string[][] {
  const joins = tapOf(group).requests('JoinGroup', consumerId);
  return joins.map(({ protocols }) =>
    namesOf(protocols.slice(0, 1).flatMap(({ metadata }) => decodeSubscription(metadata).owned)),
  );
}

/** The partitions that the leader assigned to the member, for each generation that both were in. */
export function sharesOf(group: TestGroup, member: LocalMember, leader: LocalMember): string[][] {
  return tapOf(group)
    .requests('SyncGroup', leader.consumerId)
    .flatMap(({ assignments }) =>
      assignments.filter(({ memberId }) => memberId.startsWith(member.consumerId)),
    )
    .map(({ assignment }) => namesOf(decodeAssignment(assignment).partitions));
}

/** The member id in the member's last SyncGroup. */
export function memberIdOf(group: TestGroup, { consumerId }: LocalMember): string {
  return tapOf(group).requests('SyncGroup', consumerId).at(-1)?.memberId ?? '';
}

/** Removes a member from the group without telling it, as an operator can. */
export async function removeMember(group: TestGroup, memberId: string): Promise<void> {
  const connection = new BrokerConnection(tapOf(group).proxy.target, { timeoutMs: WAIT_LIMIT_MS });
  const body = new ByteWriter().string(group.name).string(memberId).toBuffer();
  try {
    await connection.ask({ apiKey: LEAVE_GROUP.key, apiVersion: 0, body, read: () => null });
  } finally {
    connection.close();
  }
}
