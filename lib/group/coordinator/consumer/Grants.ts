import { groupBy } from '../../../common/groupBy';
import type { OwnershipToken } from '../../../consumption/Claim';
import type { PartitionsOfTopic } from '../../../kafka/protocol/consumerGroupHeartbeat';

/** A partition that the coordinator has given to this member. It is the same object until the member releases it. */
export interface Grant {
  readonly topicId: string;
  readonly partition: number;
  readonly token: OwnershipToken;
}

/**
 * The partitions that the coordinator keeps from other members. It gives a revoked partition away as soon as a heartbeat
 * does not list it. So a partition is listed from its assignment on, also before it starts, until the driver has let go of it.
 */
export class Grants {
  /** The last assignment. A new array after each change. */
  assigned: readonly Grant[] = [];
  /** Those, and the revoked ones that are not released yet. */
  #held = new Map<string, Grant>();

  get mustRelease(): boolean {
    return this.#held.size > this.assigned.length;
  }

  /** For the next heartbeat. */
  get owned(): PartitionsOfTopic[] {
    const byTopic = groupBy([...this.#held.values()], ({ topicId }) => topicId);
    return Array.from(byTopic, ([topicId, grants]) => ({
      topicId,
      partitions: grants.map(({ partition }) => partition),
    }));
  }

  /** Returns whether the assignment differs from the last one. */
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

  /** Releases what is neither assigned nor in use. Returns whether there was any. */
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
