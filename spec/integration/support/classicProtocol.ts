/** Reads and disturbs the requests of a group with the classic protocol, through its tap. */
import { decodeAssignment, decodeSubscription } from '../../../lib/kafka/protocol/consumerProtocol';
import { DESCRIBE_GROUPS } from '../../../lib/kafka/protocol/describeGroups';
import { LEAVE_GROUP } from '../../../lib/kafka/protocol/groupRequests';
import type { TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { BrokerConnection } from '../../support/produce/BrokerConnection';
import { ByteWriter, type ByteReader } from '../../support/produce/bytes';
import type { Request } from '../../support/produce/requests';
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
  const body = new ByteWriter().string(group.name).string(memberId).toBuffer();
  await askBroker(group, { apiKey: LEAVE_GROUP.key, apiVersion: 0, body, read: () => null });
}

/** The number of members that the coordinator lists, also during a rebalance. */
export function countMembers(group: TestGroup): Promise<number> {
  const body = new ByteWriter().int32(1).string(group.name).toBuffer();
  const read = (response: ByteReader): number => {
    response.int32(); // one group
    response.int16(); // its error code
    for (let n = 0; n < 4; n += 1) response.string(); // its id, state, protocol type and protocol
    return response.int32();
  };
  return askBroker(group, { apiKey: DESCRIBE_GROUPS.key, apiVersion: 0, body, read });
}

async function askBroker<T>(group: TestGroup, request: Request<T>): Promise<T> {
  const connection = new BrokerConnection(tapOf(group).proxy.target, { timeoutMs: WAIT_LIMIT_MS });
  try {
    return await connection.ask(request);
  } finally {
    connection.close();
  }
}
