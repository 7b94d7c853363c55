/** Reads and disturbs the requests of a group with `group.protocol=consumer`, through its tap. */
import { BrokerConnection } from '../../../lib/kafka/connection/BrokerConnection';
import {
  describeConsumerGroupRequest,
  type DescribedConsumerGroup,
} from '../../../lib/kafka/protocol/consumerGroupDescribe';
import {
  consumerGroupHeartbeatRequest,
  LEAVE_EPOCH,
} from '../../../lib/kafka/protocol/consumerGroupHeartbeat';
import type { KafkaRequest } from '../../../lib/kafka/protocol/wire';
import type { TestGroup } from '../../support/group/TestGroup';
import { sessionOf, type LocalMember } from '../../support/members/LocalMember';
import type { Fields } from '../../support/proxy/kafkaFrames';
import { WAIT_LIMIT_MS } from '../../support/waitFor';
import { rewriteFor, tapOf } from './groupTap';

export const HEARTBEAT = 'ConsumerGroupHeartbeat';

/** The group as its coordinator sees it. */
export function describeGroup(group: TestGroup): Promise<DescribedConsumerGroup> {
  return askCoordinator(group, describeConsumerGroupRequest(group.name));
}

export function heartbeatsOf(group: TestGroup, { consumerId }: LocalMember): Fields<typeof HEARTBEAT>[] {
  return tapOf(group).requests(HEARTBEAT, consumerId);
}

/** Waits for three more heartbeats of the member, and returns how many partitions the last one lists as owned. */
export async function listedBy(group: TestGroup, member: LocalMember): Promise<number | undefined> {
  const before = heartbeatsOf(group, member).length;
  await group.until('heartbeats', () => heartbeatsOf(group, member).length >= before + 3);
  const last = heartbeatsOf(group, member).at(-1);
  return last?.topicPartitions?.flatMap(({ partitions }) => partitions).length;
}

/**
 * Removes the assignment from the first three responses that assign this many topics to the member. All responses also
 * tell it the default heartbeat interval, so that it waits long enough for its partitions on a busy machine.
 */
export function delayAssignment(group: TestGroup, member: LocalMember, topics = 1): void {
  let delayed = 0;
  rewriteFor(group, member, HEARTBEAT, (response) => {
    const isDelayed = response.assignment?.topicPartitions.length === topics && ++delayed <= 3;
    return { ...response, heartbeatIntervalMs: 5_000, ...(isDelayed && { assignment: null }) };
  });
}

/** Drops the member's heartbeats until the returned function is called. Its other requests still arrive. */
export function dropHeartbeats(group: TestGroup, { consumerId }: LocalMember): () => void {
  return tapOf(group).drop(HEARTBEAT, consumerId);
}

/** Removes a member from the group without telling it. */
export async function expel(group: TestGroup, member: LocalMember): Promise<void> {
  const identity = { group: group.name, memberId: sessionOf(member), instanceId: null, rackId: null };
  const subscription = { rebalanceTimeoutMs: -1, topics: [], assignor: null, owned: [] };
  const leave = consumerGroupHeartbeatRequest({ ...identity, ...subscription, memberEpoch: LEAVE_EPOCH });
  await askCoordinator(group, leave);
}

/** Sends the request straight to the broker behind the tap. */
async function askCoordinator<R>(group: TestGroup, request: KafkaRequest<R>): Promise<R> {
  const options = { clientId: 'operator', timeoutMs: WAIT_LIMIT_MS, maxFrameBytes: 1_000_000 };
  const connection = await BrokerConnection.connect(tapOf(group).proxy.target, options);
  return connection.request(request).finally(() => connection.close());
}
