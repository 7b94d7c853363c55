import * as codes from '../../../kafka/protocol/errorCodes';
import { UNKNOWN_SERVER_ERROR } from '../../../kafka/protocol/errorNames';

/**
 * What a member does with the response to a heartbeat.
 *
 * - `retry`: send the next one after a pause.
 * - `wait`: like `retry`, but give the classic members of the group time for their first rebalance.
 * - `check topics`: leave out the topics that it may not read, because one of them fails the whole heartbeat.
 * - `lose`: its partitions are lost. Join again.
 * - `leave first`: the coordinator may still know it from before. Leave, then join again.
 * - `use classic`: join with the other protocol.
 * - `stop`: another process has taken its `group.instance.id`.
 * - `fail`: a person must change something. A member goes on until its lease expires.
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

/** All other errors, such as those of a coordinator that is loading or has moved, may be temporary. */
const RULES: Readonly<Record<number, Rule>> = {
  [codes.NONE]: always('accept'),
  // Kafka cannot convert a classic group before its first generation. Each attempt cancels the joins of its members.
  [UNKNOWN_SERVER_ERROR]: { joining: 'wait', member: 'retry' },
  [codes.UNKNOWN_MEMBER_ID]: { joining: 'retry', member: 'lose' },
  // Before Kafka 4.2, a member that the coordinator knows cannot join again.
  [codes.FENCED_MEMBER_EPOCH]: { joining: 'leave first', member: 'lose' },
  // The other process may be this one, or a predecessor whose session has not ended yet.
  [codes.UNRELEASED_INSTANCE_ID]: { joining: 'leave first', member: 'lose', advice: UNIQUE },
  [codes.FENCED_INSTANCE_ID]: always('stop', UNIQUE),
  // When joining: a classic group that cannot be converted.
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
