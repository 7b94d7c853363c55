/** What a member knows about the age of a partition that has no stored offset. */
export interface StartEvidence {
  /** Whether it is newer than the group's first reading of its topic, or the group's commits suggest that. */
  readonly isAdded: boolean;
  /** If only a failed look-up has made it count as added: asks again, once it has a leader. */
  readonly provesOld?: ((signal: AbortSignal) => Promise<boolean>) | undefined;
  /** When that first reading was, in ms since 1970, if only the timestamps of its messages can tell its age. */
  readonly readSinceMs?: number;
  /** The end of its log at the claim, if it had to wait for its offset. The wait must not make it skip more. */
  readonly endAtClaim?: number | undefined;
  /** Whether the group is known to have stored any offset. */
  readonly hasCommitted: boolean;
}

export const NO_EVIDENCE: StartEvidence = { isAdded: false, hasCommitted: false };

/** What the partition's leader adds to that. */
interface LogEvidence {
  readonly isOutOfRange: boolean;
  readonly isRecreated: boolean;
  /** Whether a message is older than `readSinceMs`; undefined without that time. */
  readonly hasOlderMessages?: boolean | 'no timestamps' | undefined;
}

export type Start =
  | {
      readonly at: 'first message';
      readonly reason: 'recreated' | 'added' | 'only new messages' | 'in doubt';
    }
  | { readonly at: 'auto.offset.reset'; readonly reason: 'out of range' | 'old partition' | 'new group' };

/**
 * Where a partition without a valid position starts, in every kind of member. `auto.offset.reset` may skip messages, so it
 * applies only to a partition that is older than the group's reading of its topic, or whose position the log has lost.
 */
export function startOf(evidence: StartEvidence & LogEvidence): Start {
  const { isOutOfRange, isRecreated, isAdded, hasOlderMessages, hasCommitted } = evidence;
  if (isOutOfRange) return { at: 'auto.offset.reset', reason: 'out of range' };
  if (isRecreated) return { at: 'first message', reason: 'recreated' };
  if (isAdded) return { at: 'first message', reason: 'added' };
  if (hasOlderMessages === false) return { at: 'first message', reason: 'only new messages' };
  if (!hasCommitted) return { at: 'auto.offset.reset', reason: 'new group' };
  if (hasOlderMessages === 'no timestamps') return { at: 'first message', reason: 'in doubt' };
  return { at: 'auto.offset.reset', reason: 'old partition' };
}
