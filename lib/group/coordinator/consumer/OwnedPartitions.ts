import { groupBy } from '../../../common/groupBy';
import type { OwnershipToken } from '../../../consumption/Claim';
import type { PartitionsOfTopic } from '../../../kafka/protocol/consumerGroupHeartbeat';

/**
 * A partition that the coordinator has assigned to this member. Later assignments reuse the same object until
 * the member releases the partition.
 */
export interface PartitionAssignment {
  readonly topicId: string;
  readonly partition: number;
  readonly token: OwnershipToken;
}

/**
 * Tracks the partitions that this member reports as owned in its heartbeats. A partition is reported from the moment it
 * is assigned, even before consumption begins. It stays in the heartbeats until this member has released it, because
 * the coordinator reassigns a revoked partition as soon as a heartbeat omits it.
 */
export class OwnedPartitions {
  /** The partitions of the latest assignment. Each change replaces the array. */
  assigned: readonly PartitionAssignment[] = [];
  /** The assigned partitions, plus the revoked ones that have not been released yet. */
  #held = new Map<string, PartitionAssignment>();

  get mustRelease(): boolean {
    return this.#held.size > this.assigned.length;
  }

  /** The partitions to report as owned in the next heartbeat. */
  get owned(): PartitionsOfTopic[] {
    const byTopic = groupBy([...this.#held.values()], ({ topicId }) => topicId);
    return Array.from(byTopic, ([topicId, held]) => ({
      topicId,
      partitions: held.map(({ partition }) => partition),
    }));
  }

  /** Stores a new assignment. Returns true if it differs from the previous one. */
  accept(assignment: readonly PartitionsOfTopic[]): boolean {
    const assigned = new Set(
      assignment.flatMap(({ topicId, partitions }) =>
        partitions.map((partition) => this.#hold(topicId, partition)),
      ),
    );
    if (assigned.size === this.assigned.length && this.assigned.every((one) => assigned.has(one)))
      return false;
    this.assigned = [...assigned];
    return true;
  }

  /** Releases the partitions that are neither assigned nor in `inUse`. Returns true if any partition was released. */
  keepOnly(inUse: Iterable<PartitionAssignment>): boolean {
    const before = this.#held.size;
    const kept = new Set([...this.assigned, ...inUse]);
    this.#held = new Map([...this.#held].filter(([, one]) => kept.has(one)));
    return this.#held.size < before;
  }

  #hold(topicId: string, partition: number): PartitionAssignment {
    const key = `${topicId}/${partition}`;
    const held = this.#held.get(key) ?? {
      topicId,
      partition,
      token: { watched: Symbol(key), othersInTopic: null },
    };
    this.#held.set(key, held);
    return held;
  }
}
