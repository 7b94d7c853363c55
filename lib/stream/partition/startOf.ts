/** What a member knows about the age of a partition that has no committed offset. */
export interface StartEvidence {
  /**
   * True if the partition was created after the group began to read its topic. This may be known for certain, or be
   * inferred from the offsets that the group has committed.
   */
  readonly isAdded: boolean;
  /**
   * Present only if the look-up of the partition's age got no answer, so that `isAdded` is just a guess. It repeats the
   * look-up, and resolves with true if the partition existed before the group began to read the topic. Called once the
   * partition has a leader.
   */
  readonly provesOld?: ((signal: AbortSignal) => Promise<boolean>) | undefined;
  /**
   * When the group began to read the topic, in milliseconds since 1970. Present only if the partition's age has to be
   * inferred from the timestamps of its messages.
   */
  readonly readSinceMs?: number;
  /**
   * The partition's end offset when it was assigned to this member. Present only if the committed offset could not be
   * read at that time.
   *
   * A later read may show that nothing is committed. Starting at the end of the log would then skip the messages
   * produced since the assignment. So reading starts at this offset at the latest.
   */
  readonly endAtClaim?: number | undefined;
  /** True if the group is known to have committed an offset for any partition. */
  readonly hasCommitted: boolean;
}

export const NO_EVIDENCE: StartEvidence = { isAdded: false, hasCommitted: false };

/** What the partition's leader has reported about its log. */
interface LogEvidence {
  readonly isRecreated: boolean;
  /**
   * True if the partition has a message from before the group began to read the topic (`readSinceMs`). Undefined if
   * that time is unknown.
   */
  readonly hasOlderMessages?: boolean | 'no timestamps' | undefined;
}

export type Start =
  | {
      readonly at: 'first message';
      readonly reason: 'recreated' | 'added' | 'only new messages' | 'in doubt';
    }
  | { readonly at: 'auto.offset.reset'; readonly reason: 'old partition' | 'new group' };

/**
 * Decides where reading starts in a partition that has no offset. `auto.offset.reset` may skip messages, so it applies
 * only if the partition existed before the group began to read its topic. Newer partitions start at their first message.
 */
export function startOf(evidence: StartEvidence & LogEvidence): Start {
  const { isRecreated, isAdded, hasOlderMessages, hasCommitted } = evidence;
  if (isRecreated) return { at: 'first message', reason: 'recreated' };
  if (isAdded) return { at: 'first message', reason: 'added' };
  if (hasOlderMessages === false) return { at: 'first message', reason: 'only new messages' };
  if (!hasCommitted) return { at: 'auto.offset.reset', reason: 'new group' };
  if (hasOlderMessages === 'no timestamps') return { at: 'first message', reason: 'in doubt' };
  return { at: 'auto.offset.reset', reason: 'old partition' };
}
