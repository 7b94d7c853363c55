import { ILLEGAL_GENERATION, STALE_MEMBER_EPOCH, UNKNOWN_MEMBER_ID } from '../../protocol/errorCodes';
import type { ConsumerMember } from './ConsumerMember';

/**
 * Validates the member epoch of an OffsetCommit or OffsetFetch request. Returns null if it is the member's current
 * epoch, and otherwise the error code for the response.
 */
export function refusalOfEpoch(member: ConsumerMember | undefined, epoch: number): number | null {
  if (member === undefined) return UNKNOWN_MEMBER_ID;
  if (epoch === member.epoch) return null;
  return member.classic === null ? STALE_MEMBER_EPOCH : ILLEGAL_GENERATION;
}
