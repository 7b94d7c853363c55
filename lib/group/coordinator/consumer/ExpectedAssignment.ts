import { coordinatorFailure, nullIfRefused } from '../../../cluster/coordinatorErrors';
import type { GroupCoordinator } from '../../../cluster/GroupCoordinator';
import { backoff } from '../../../common/backoff';
import type { Deadline } from '../../../common/Deadline';
import type { MonotonicMs } from '../../../common/delay';
import {
  describeConsumerGroupRequest,
  type PlannedPartition,
  type DescribedConsumerGroup,
} from '../../../kafka/protocol/consumerGroupDescribe';
import { NONE } from '../../../kafka/protocol/errorCodes';
import { isElection } from '../../attemptFailures';
import { sendInOrder } from './sendInOrder';

/** The backoff between ConsumerGroupDescribe requests. It grows because the response is expensive for a large group. */
const BACKOFF = { firstMs: 100, maxMs: 5_000 };

/** Sends ConsumerGroupDescribe. Returns null if the coordinator refuses the request. */
export async function describeGroup(
  coordinator: GroupCoordinator,
  group: string,
  deadline: Deadline,
): Promise<DescribedConsumerGroup | null> {
  const request = describeConsumerGroupRequest(group);
  const result = await sendInOrder(coordinator, () => request, deadline).catch(nullIfRefused);
  if (result === null) return null;
  const { response, broker } = result;
  const error = coordinatorFailure(response.errorCode, 'ConsumerGroupDescribe', group, broker);
  if (isElection(error)) throw error;
  return response.errorCode === NONE ? response : null;
}

/**
 * Tracks the partitions that a member is going to get after it has joined or added topics.
 *
 * Heartbeat responses do not show this. An empty assignment in a response may be final, may not be computed yet, or may
 * lack partitions that other members still have to release. So this class reads the member's target assignment with
 * ConsumerGroupDescribe.
 */
export class ExpectedAssignment {
  /** The topics that the member has newly subscribed to. */
  readonly topics: ReadonlySet<string>;
  /** When the most recent of the new topics was added. */
  readonly sinceMs: MonotonicMs;
  /**
   * True if the coordinator refuses to describe the group, for example because the client lacks Describe permission for
   * one of the group's topics.
   */
  isHidden = false;
  /** The member's target assignment. Null until the coordinator has computed it. */
  target: readonly PlannedPartition[] | null = null;
  /** When the group should be described again. */
  dueMs: MonotonicMs = 0;
  #looks = 0;
  /** The first group epoch in which the member was seen to subscribe to all of `topics`. */
  #groupEpoch: number | null = null;

  constructor(topics: Iterable<string>, sinceMs = performance.now()) {
    this.topics = new Set(topics);
    this.sinceMs = sinceMs;
  }

  async update(describe: () => Promise<DescribedConsumerGroup | null>, memberId: string): Promise<void> {
    // Do not ask again after a refusal, because brokers log every denied request.
    const group = this.isHidden ? null : await describe();
    this.dueMs = performance.now() + backoff(this.#looks++, BACKOFF);
    this.isHidden = group === null;
    if (group === null) return;
    const { members, groupEpoch, assignmentEpoch } = group;
    // If the member is not listed, the coordinator has removed it. That needs no handling here, because the next
    // heartbeat reports it.
    const member = members.find((one) => one.memberId === memberId);
    if (member?.topics.filter((topic) => this.topics.has(topic)).length === this.topics.size) {
      this.#groupEpoch ??= groupEpoch;
      if (assignmentEpoch >= this.#groupEpoch) this.target = member.target;
    }
  }
}
