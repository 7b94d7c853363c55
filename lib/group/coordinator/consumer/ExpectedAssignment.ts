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

/** The description of a large group is large. */
const BACKOFF = { firstMs: 100, maxMs: 5_000 };

/** The group as its coordinator describes it; null if that refuses to. */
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
 * The partitions that a member will get after it has joined, or has added topics. A heartbeat does not tell an empty assignment
 * from one that the coordinator has not computed yet, or that others still own. The description of the group does.
 */
export class ExpectedAssignment {
  /** The topics that are new to the member. */
  readonly topics: ReadonlySet<string>;
  /** When the member began to wait for the last of them. */
  readonly sinceMs: MonotonicMs;
  /** Whether the coordinator refuses to describe the group, as it does if the client may not describe one of its topics. */
  isHidden = false;
  /** Null until the coordinator has computed it. */
  target: readonly PlannedPartition[] | null = null;
  /** When to look again. */
  dueMs: MonotonicMs = 0;
  #looks = 0;
  /** The first epoch of the group that was seen with these topics. */
  #groupEpoch: number | null = null;

  constructor(topics: Iterable<string>, sinceMs = performance.now()) {
    this.topics = new Set(topics);
    this.sinceMs = sinceMs;
  }

  async update(describe: () => Promise<DescribedConsumerGroup | null>, memberId: string): Promise<void> {
    // Brokers log each denial.
    const group = this.isHidden ? null : await describe();
    this.dueMs = performance.now() + backoff(this.#looks++, BACKOFF);
    this.isHidden = group === null;
    if (group === null) return;
    const { members, groupEpoch, assignmentEpoch } = group;
    // If it is missing, the next heartbeat will show that it was removed.
    const member = members.find((one) => one.memberId === memberId);
    if (member?.topics.filter((topic) => this.topics.has(topic)).length === this.topics.size) {
      this.#groupEpoch ??= groupEpoch;
      if (assignmentEpoch >= this.#groupEpoch) this.target = member.target;
    }
  }
}
