import type { Message } from '../../../../lib';
import { keyOf } from '../../../../lib/common/partitionNames';
import type { MemberFact } from '../check/History';
import type { MemberPlan } from '../plan/Schedule';

/** Returns the fact that records the delivery of a message. */
export function deliveryOf(
  message: Message<string, string>,
  { expectsTimestamps }: MemberPlan,
): Extract<MemberFact, { type: 'delivered' }> {
  const { offset, key, timestampType } = message;
  const isStripped = expectsTimestamps && timestampType === null;
  const value = `${message.value ?? ''}${isStripped ? ' without a timestamp' : ''}`;
  return { type: 'delivered', partition: keyOf(message), offset, key: key ?? '', value };
}
