import * as codes from '../../../kafka/protocol/errorCodes';
import { UNKNOWN_SERVER_ERROR } from '../../../kafka/protocol/errorNames';

/**
 * What a member does in reaction to the error code in a heartbeat response.
 *
 * - `retry`: send another heartbeat after a backoff.
 * - `wait`: retry, but only after the group's classic members have had time for their first rebalance.
 * - `check topics`: unsubscribe from unauthorized topics, because one such topic makes the whole heartbeat fail.
 * - `lose`: drop all partitions, and join again.
 * - `leave first`: the coordinator may still have an old session of this member, so leave and then join again.
 * - `use classic`: join with the classic protocol instead.
 * - `stop`: give up the membership, because another process has joined with the same `group.instance.id`.
 * - `fail`: an operator has to fix the cause. A member that has joined keeps consuming until its session times out.
 */
type Reaction =
  'accept' | 'retry' | 'wait' | 'check topics' | 'lose' | 'leave first' | 'use classic' | 'stop' | 'fail';

interface Rule {
  readonly joining: Reaction;
  readonly member: Reaction;
  readonly advice?: string;
}

const always = (reaction: Reaction, advice?: string): Rule => ({
  joining: reaction,
  member: reaction,
  ...(advice !== undefined && { advice }),
});

const UNIQUE = 'another process uses the same group.instance.id, which must be unique in the group';

/**
 * The reactions to each error code. Unlisted codes, such as those of a coordinator that is loading or has moved, are
 * retried.
 */
const RULES: Readonly<Record<number, Rule>> = {
  [codes.NONE]: always('accept'),
  // Kafka returns this error for a classic group that has no generation yet, which it cannot convert to KIP-848. Wait
  // before retrying, because each attempt cancels the pending joins of the classic members.
  [UNKNOWN_SERVER_ERROR]: { joining: 'wait', member: 'retry' },
  [codes.UNKNOWN_MEMBER_ID]: { joining: 'retry', member: 'lose' },
  // Before Kafka 4.2, a member that the coordinator still knows has to leave before it can join again.
  [codes.FENCED_MEMBER_EPOCH]: { joining: 'leave first', member: 'lose' },
  // This member's own old session may still hold the `group.instance.id`, so leave before joining again. The holder may
  // also be a previous process whose session has not expired yet.
  [codes.UNRELEASED_INSTANCE_ID]: { joining: 'leave first', member: 'lose', advice: UNIQUE },
  [codes.FENCED_INSTANCE_ID]: always('stop', UNIQUE),
  // On a join, this error means that the group is a classic group that cannot be converted.
  [codes.GROUP_ID_NOT_FOUND]: { joining: 'use classic', member: 'lose' },
  [codes.UNSUPPORTED_VERSION]: {
    joining: 'use classic',
    member: 'lose',
    advice: "see the brokers' group.coordinator.rebalance.protocols, and the cluster's feature group.version",
  },
  [codes.TOPIC_AUTHORIZATION_FAILED]: always(
    'check topics',
    'the client needs Describe permission for its topics',
  ),
  [codes.GROUP_AUTHORIZATION_FAILED]: always('fail', 'the client needs Read permission for the group'),
  [codes.GROUP_MAX_SIZE_REACHED]: always(
    'fail',
    "the group is full: see the brokers' group.consumer.max.size",
  ),
  [codes.UNSUPPORTED_ASSIGNOR]: always('fail', 'change or remove group.remote.assignor'),
  [codes.INVALID_GROUP_ID]: always('fail', 'choose another group.id'),
  [codes.INVALID_REQUEST]: always('fail'),
};
const TEMPORARY = always('retry');

export function ruleFor({ errorCode }: { readonly errorCode: number }): Rule {
  return RULES[errorCode] ?? TEMPORARY;
}

export function isTemporary(reaction: Reaction): boolean {
  return reaction === 'retry' || reaction === 'wait';
}
