import { coordinatorFailure } from '../../../cluster/coordinatorErrors';
import { backoff } from '../../../common/backoff';
import { untilAborted } from '../../../common/withinTime';
import type { Context } from '../../../config/Context';
import {
  describeConsumerGroupRequest,
  type PlannedPartition,
  type DescribedConsumerGroup,
} from '../../../kafka/protocol/consumerGroupDescribe';
import { isElection } from '../../attemptFailures';
import type { CoordinatorChannel } from './CoordinatorChannel';

/** The description of a large group is large. */
const BACKOFF = { firstMs: 100, maxMs: 5_000 };

/** The group as its coordinator describes it. Any error in the result is one that lasts. */
export async function describeGroup(
  { config, signal }: Context,
  channel: CoordinatorChannel,
  limitMs: number,
): Promise<DescribedConsumerGroup> {
  const group = config['group.id'];
  const sending = channel.send(() => describeConsumerGroupRequest(group), limitMs);
  const { response, broker } = await untilAborted(sending, signal);
  const error = coordinatorFailure(response.errorCode, 'ConsumerGroupDescribe', group, broker);
  if (isElection(error)) throw error;
  return response;
}

/**
 * The partitions that a member will get after it has joined, or has added topics. A heartbeat does not tell an empty share
 * from one that the coordinator has not computed yet, or that others still own. The description of the group does.
 */
export class AwaitedShare {
  /** The topics that are new to the member. */
  readonly topics: ReadonlySet<string>;
  /** Null until the coordinator has computed it. */
  target: readonly PlannedPartition[] | null = null;
  /** When to look again, by performance.now(). */
  dueMs = 0;
  #looks = 0;
  /** The first epoch of the group that was seen with these topics. */
  #groupEpoch: number | null = null;

  constructor(topics: Iterable<string>) {
    this.topics = new Set(topics);
  }

  update({ members, groupEpoch, assignmentEpoch }: DescribedConsumerGroup, memberId: string): void {
    this.dueMs = performance.now() + backoff(this.#looks++, BACKOFF);
    const member = members.find((one) => one.memberId === memberId);
    // The coordinator refuses to tell, or the next heartbeat will show that the member was removed.
    if (member === undefined) this.target = [];
    else if (member.topics.filter((topic) => this.topics.has(topic)).length === this.topics.size) {
      this.#groupEpoch ??= groupEpoch;
      if (assignmentEpoch >= this.#groupEpoch) this.target = member.target;
    }
  }
}
