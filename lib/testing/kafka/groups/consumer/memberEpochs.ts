import { ILLEGAL_GENERATION, STALE_MEMBER_EPOCH, UNKNOWN_MEMBER_ID } from '../../protocol/errorCodes';
import type { ConsumerMember } from './ConsumerMember';

/** The error code for a member that commits or fetches offsets with this epoch; null for its current one. */
export function refusalOfEpoch(member: ConsumerMember | undefined, epoch: number): number | null {
  if (member === undefined) return UNKNOWN_MEMBER_ID;
  if (epoch === member.epoch) return null;
  return member.classic === null ? STALE_MEMBER_EPOCH : ILLEGAL_GENERATION;
}
