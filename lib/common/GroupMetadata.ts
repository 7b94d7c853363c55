/**
 * The identity of a group member, which a transactional producer sends when it commits offsets for that member. Brokers
 * use it to reject offsets from a member that has been replaced (KIP-447).
 */
export interface GroupMetadata {
  /** The `group.id` of the connector. */
  readonly groupId: string;
  /** The member id by which the group coordinator knows this member. It is not the same as `consumerId`. */
  readonly memberId: string;
  /** The generation of the group, or the member epoch if `group.protocol` is `consumer`. */
  readonly generationId: number;
  /** The member's `group.instance.id`, or null if that setting is not used. */
  readonly groupInstanceId: string | null;
}
