import { groupBy } from '../../../common/groupBy';
import type { OwnershipToken } from '../../../consumption/Claim';
import type { PartitionsOfTopic } from '../../../kafka/protocol/consumerGroupHeartbeat';

/**
 * A partition that the coordinator has assigned to this member. Later assignments reuse the same `Grant` object until
 * the member releases the partition.
 */
export interface Grant {
  readonly topicId: string;
  readonly partition: number;
  readonly token: OwnershipToken;
}

/**
 * Tracks the partitions that this member reports as owned in its heartbeats. A partition is reported from the moment it
 * is assigned, even before consumption begins. It stays in the heartbeats until this member has released it, because
 * the coordinator reassigns a revoked partition as soon as a heartbeat omits it.
 */
export class Grants {
  /** The partitions of the latest assignment. Each change replaces the array. */
  assigned: readonly Grant[] = [];
  /** The assigned partitions, plus the revoked ones that have not been released yet. */
  #held = new Map<string, Grant>();

  get mustRelease(): boolean {
    return this.#held.size > this.assigned.length;
  }

  /** The partitions to report as owned in the next heartbeat. */
  get owned(): PartitionsOfTopic[] {
    const byTopic = groupBy([...this.#held.values()], ({ topicId }) => topicId);
    return Array.from(byTopic, ([topicId, grants]) => ({
      topicId,
      partitions: grants.map(({ partition }) => partition),
    }));
  }

  /** Stores a new assignment. Returns true if it differs from the previous one. */
  accept(assignment: readonly PartitionsOfTopic[]): boolean {
    const grants = new Set(
      assignment.flatMap(({ topicId, partitions }) =>
        partitions.map((partition) => this.#hold(topicId, partition)),
      ),
    );
    if (grants.size === this.assigned.length && this.assigned.every((one) => grants.has(one))) return false;
    this.assigned = [...grants];
    return true;
  }

  /** Releases the partitions that are neither assigned nor in `inUse`. Returns true if any partition was released. */
  keepOnly(inUse: Iterable<Grant>): boolean {
    const before = this.#held.size;
    const kept = new Set([...this.assigned, ...inUse]);
    this.#held = new Map([...this.#held].filter(([, grant]) => kept.has(grant)));
    return this.#held.size < before;
  }

  #hold(topicId: string, partition: number): Grant {
    const key = `${topicId}/${partition}`;
    const grant = this.#held.get(key) ?? {
      topicId,
      partition,
      token: { watched: Symbol(key), othersInTopic: null },
    };
    this.#held.set(key, grant);
    return grant;
  }
}
