/** What a transactional producer sends with offsets, so that brokers refuse those of a member that was replaced (KIP-447). */
export interface GroupMetadata {
  readonly groupId: string;
  /** The id by which the coordinator knows this member; not `consumerId`. */
  readonly memberId: string;
  /** With `group.protocol=consumer`, the member epoch. */
  readonly generationId: number;
  /** `group.instance.id`, or null. */
  readonly groupInstanceId: string | null;
}
