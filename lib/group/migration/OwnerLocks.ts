import { groupBy } from '../../common/groupBy';
import { inParallel } from '../../common/inParallel';
import type { TopicPartition } from '../../common/types';
import { partitionsNamed, type GroupPaths } from '../../zookeeper/paths';
import type { ZookeeperSession } from '../../zookeeper/ZookeeperSession';
import { NO_SESSION } from '../zookeeper/ConsumerRegistry';
import { LOCK_OWNER } from '../zookeeper/PartitionOwnership';

/**
 * The name of the child znode that protects a partition's lock. A migration locks a partition by creating a persistent
 * owner znode. A Scala consumer that resumes after a long pause deletes its former owner znodes by path, and could
 * delete a lock by accident. The child prevents this, because ZooKeeper does not delete znodes that have children.
 */
const CHILD = 'locked';
const SPARE = 16;

/** A partition that a member still owns, with the path of its owner znode. */
export interface HeldPartition extends TopicPartition {
  readonly path: string;
}

/**
 * Locks partitions during a migration. A lock is a persistent znode at the path of the partition's owner znode. To
 * members of every release, the partition then looks taken, so none of them can consume it through ZooKeeper.
 *
 * A partition cannot be locked while a member owns it. The member must first release it or lose its session, or `seize`
 * must delete the member's znode. Only the `MigrationController`, which performs the migration's steps, changes locks.
 */
export class OwnerLocks {
  readonly #session: ZookeeperSession;
  readonly #paths: GroupPaths;
  /**
   * The paths of the locks (persistent owner znodes) that are known to be complete. A lock is complete once it has the
   * child znode that protects it from accidental deletion (see `CHILD`).
   */
  readonly #locked = new Set<string>();

  constructor(session: ZookeeperSession, paths: GroupPaths) {
    this.#session = session;
    this.#paths = paths;
  }

  /** Locks the given partitions that have no owner. Returns all partitions of the group that members still own. */
  async lock(partitions: readonly TopicPartition[]): Promise<HeldPartition[]> {
    const existing = await this.#existing();
    const all = new Map([...partitions.map((at) => this.#entryOf(at)), ...existing]);
    const held = await inParallel(all, async ([path, at]) => {
      if (existing.has(path) && this.#locked.has(path)) return [];
      const isCreated =
        !existing.has(path) &&
        (await this.#session.createWithParents(path, Buffer.from(LOCK_OWNER), 'persistent')) === 'created';
      // If the owner znode already exists and is persistent, it is a lock, because members create only ephemeral ones.
      // It may even be the lock that we have just created, if the request was retried after a connection loss.
      const isLocked = isCreated || (await this.#session.exists(path))?.ephemeralOwner === NO_SESSION;
      if (!isLocked || (await this.#session.create(`${path}/${CHILD}`, null, 'persistent')) === 'no-parent')
        return { ...at, path };
      this.#locked.add(path);
      return [];
    });
    return held.flat();
  }

  /**
   * Deletes the owner znodes of these partitions and locks them. An eager owner notices the loss in its next rebalance.
   * A cooperative owner notices it at once, because it watches its znodes.
   */
  async seize(held: readonly HeldPartition[]): Promise<void> {
    if (held.length === 0) return;
    await inParallel(held, ({ path }) => this.#session.remove(path));
    await this.lock(held);
  }

  async unlockAll(): Promise<void> {
    await inParallel((await this.#existing()).keys(), async (path) => {
      const isLock =
        this.#locked.delete(path) || (await this.#session.exists(path))?.ephemeralOwner === NO_SESSION;
      if (!isLock) return;
      await this.#session.remove(`${path}/${CHILD}`);
      await this.#session.remove(path);
    });
    this.#locked.clear();
  }

  /**
   * Returns all existing owner znodes, by path. They include the znodes that members have created to consume a partition,
   * and those that the migration has created to keep members away from it.
   */
  async #existing(): Promise<Map<string, TopicPartition>> {
    const partitions = await partitionsBelow(this.#session, this.#paths.owners);
    return new Map(partitions.map((at) => this.#entryOf(at)));
  }

  #entryOf({ topic, partition }: TopicPartition): [string, TopicPartition] {
    return [this.#paths.owner(topic, partition), { topic, partition }];
  }
}

/**
 * Returns these partitions plus extra partition ids for each topic, so that partitions added later are already locked.
 */
export function withRoomToGrow(partitions: readonly TopicPartition[]): TopicPartition[] {
  return [...groupBy(partitions, ({ topic }) => topic)].flatMap(([topic, { length }]) =>
    Array.from({ length: 2 * length + SPARE }, (_, partition) => ({ topic, partition })),
  );
}

/** Returns the partitions that have a znode below `parent`, which is the group's `owners` or `offsets` znode. */
export async function partitionsBelow(session: ZookeeperSession, parent: string): Promise<TopicPartition[]> {
  const lists = await inParallel((await session.children(parent)) ?? [], async (topic) =>
    partitionsNamed(topic, (await session.children(`${parent}/${topic}`)) ?? []),
  );
  return lists.flat();
}
