import { ConnectorError } from '../../common/errors';
import { inParallel } from '../../common/inParallel';
import { keyOf, without } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import type { OwnershipToken } from '../../consumption/Claim';
import type { GroupPaths } from '../../zookeeper/paths';
import type { ZookeeperSession } from '../../zookeeper/ZookeeperSession';

/** A partition and the consumer thread it is assigned to. */
export interface AssignedPartition extends TopicPartition {
  readonly threadId: string;
}

/** An owner node of another member that prevented a claim. */
export interface OwnershipConflict {
  readonly path: string;
  /** The content of the node; null if it has disappeared in the meantime. */
  readonly owner: string | null;
}

/** An owner node of ours. */
interface OwnNode extends AssignedPartition {
  /** See {@link OwnershipToken}. */
  readonly watched: symbol;
  /** Whether nobody else has owned the partition since our earlier claim. */
  readonly isKept: boolean;
  /** Whether a watch reports it if somebody else deletes or changes the node. */
  isGuarded: boolean;
  /** The connection on which it was last checked while it was guarded. */
  checkedOn?: number;
}

/** The part of a claim that has succeeded. */
export interface ClaimResult {
  /** By {@link keyOf}, for all partitions that are ours now. */
  readonly tokens: ReadonlyMap<string, OwnershipToken>;
  /** Why some are not. */
  readonly conflict: ConnectorError | null;
}

/** An owner node that we have deleted, with a watch for the next owner. */
interface FreeNode {
  readonly watched: symbol;
  /** The connection on which the watch was set. A watch misses what happens while there is no connection. */
  readonly connection: number;
}

/** The content of the owner nodes with which a migration locks partitions. */
export const LOCK_OWNER = 'coordinator';

/** The maximum number of conflicting nodes to watch. One that disappears is enough to try again. */
const MAX_WATCHED = 100;

/**
 * The owner nodes of one session: `/consumers/[group]/owners/[topic]/[partition]`, ephemeral, with the thread id. A
 * node is ours only if its ephemeralOwner is this session. A node of an earlier session will disappear.
 *
 * A claim also reports whether others have owned a partition since an earlier claim (see {@link OwnershipToken}):
 * - A release leaves a watch on the deleted node, sent directly after the deletion. If the watch has not fired when we
 *   create the node again on the same connection, nobody has owned the partition. Our own create makes it fire, too, so
 *   events after that request was sent are ignored. A member that claims in this moment is gone again before our single
 *   request gets its response, so it cannot have read a message: it would have had to create the node, read the offset,
 *   fetch, and delete the node, each with a separate request.
 * - A watch is lost when the connection or session ends. Then we compare how many nodes others have ever created below
 *   the topic. If the number is unchanged, nobody else has claimed any of its partitions, for example because this
 *   member is alone in its group.
 */
export class PartitionOwnership {
  readonly #session: ZookeeperSession;
  readonly #paths: GroupPaths;
  /** How many owner nodes this member has created in all its sessions, by topic. */
  readonly #createdCounts: Map<string, number>;
  /**
   * Nodes that are ours or may be, by path. If the response to a create was lost, the node counts as ours until it has
   * been checked.
   */
  readonly #nodes = new Map<string, OwnNode>();
  /** Deleted nodes whose watch has not fired yet, by path. */
  readonly #free = new Map<string, FreeNode>();
  /** Guarded nodes that we delete, with the connection on which their watches will report that. */
  readonly #deleting = new Map<string, number>();
  readonly #onLost: (at: TopicPartition) => void;
  /** The conflicts of the last claim, until they are watched. */
  #conflicts: readonly OwnershipConflict[] = [];

  /** @param onLost - called when a guarded node is no longer ours */
  constructor(
    session: ZookeeperSession,
    paths: GroupPaths,
    createdCounts: Map<string, number>,
    onLost: (at: TopicPartition) => void,
  ) {
    this.#onLost = onLost;
    this.#session = session;
    this.#paths = paths;
    this.#createdCounts = createdCounts;
  }

  /**
   * Claims all partitions, each with a separate request, so that each conflict is found. If there is any conflict, the
   * claim fails and everything it got is released again, so that it blocks no other member.
   *
   * @returns the tokens by {@link keyOf}
   */
  async claim(partitions: readonly AssignedPartition[]): Promise<ReadonlyMap<string, OwnershipToken>> {
    try {
      const conflict = await this.#claimAll(partitions);
      if (conflict !== null) throw conflict;
      return await this.#tokens();
    } catch (error) {
      await this.release().catch(() => undefined); // what cannot be released now is released before the next claim
      throw error;
    }
  }

  /**
   * For a cooperative member: claims those of these partitions that are free, and keeps them. That blocks nobody, because
   * each member releases what it should not have without waiting for others.
   *
   * The nodes are guarded, because they outlast rebalances: a Scala member whose session has expired deletes its former
   * nodes by path, whoever has them by then.
   */
  async claimFree(partitions: readonly AssignedPartition[]): Promise<ClaimResult> {
    const isHeld = ({ topic, partition }: TopicPartition): boolean =>
      this.#nodes.get(this.#paths.owner(topic, partition))?.isGuarded === true;
    const conflict = await this.#claimAll(partitions.filter((at) => !isHeld(at)));
    await inParallel(
      [...this.#nodes].filter(([, { isGuarded }]) => !isGuarded),
      ([path, node]) => {
        node.isGuarded = true;
        return this.#check(path, node);
      },
    );
    return { tokens: await this.#tokens(), conflict };
  }

  /**
   * Deletes our owner nodes. Nodes that are gone, or belong to another session now, are left alone.
   *
   * @param matters - whether we need to know who owns the partition until our next claim; by default, only if we needed
   *   to know it at the last release
   * @param staying - their nodes are not deleted
   */
  async release(
    matters: (at: TopicPartition) => boolean = () => false,
    staying: readonly TopicPartition[] = [],
  ): Promise<void> {
    await inParallel(without(this.#nodes.values(), staying), async (node) => {
      const path = this.#paths.owner(node.topic, node.partition);
      const there = await this.#session.exists(path);
      if (there?.ephemeralOwner === this.#session.id) {
        if (node.isGuarded) this.#deleting.set(path, this.#session.connection);
        node.isGuarded = false;
        if (node.isKept || matters(node)) await this.#removeAndWatch(path, node);
        else await this.#session.remove(path);
      }
      this.#nodes.delete(path);
    });
  }

  /** Whether exactly these partitions are claimed and all their nodes still exist as we created them. */
  async isIntact(partitions: readonly AssignedPartition[]): Promise<boolean> {
    if (partitions.length !== this.#nodes.size) return false;
    const checks = await inParallel(partitions, async ({ topic, partition, threadId }) => {
      const path = this.#paths.owner(topic, partition);
      const node = this.#nodes.get(path);
      return node?.threadId === threadId && this.#check(path, node);
    });
    return checks.every(Boolean);
  }

  /** Rejects if a guarded node is lost. On a new connection, a commit would overtake the watch that reports it. */
  async assertOwned({ topic, partition }: TopicPartition): Promise<void> {
    const path = this.#paths.owner(topic, partition);
    const node = this.#nodes.get(path);
    if (node?.checkedOn === undefined) return;
    if (node.checkedOn !== this.#session.connection) await this.#check(path, node);
    if (node.isGuarded) return;
    const text = `the owner node of ${keyOf(node)} was lost, so nothing is committed for it`;
    throw new ConnectorError('NOT_OWNED', text, { path, topic, partition });
  }

  /** Watches the conflicting nodes of the last claim. Returns true if one of them is gone already. */
  async watchConflicts(): Promise<boolean> {
    const watched = this.#conflicts.slice(0, MAX_WATCHED);
    this.#conflicts = []; // an attempt that fails before its claim has no conflicts
    const nodes = await inParallel(watched, ({ path }) => this.#session.exists(path, { watch: true }));
    return nodes.some((node) => node === null);
  }

  /** Must be called for each watch on an owner node that fires. Returns true if the node was a conflicting one. */
  watchFired(path: string): boolean {
    const isOwnDeletion = this.#deleting.get(path) === this.#session.connection;
    this.#deleting.delete(path);
    if (isOwnDeletion) return false;
    const wasFree = this.#free.delete(path);
    const node = this.#nodes.get(path);
    if (node?.isGuarded !== true) return !wasFree;
    // Watches also fire for our own create, and when there are too many to move to a new connection.
    this.#check(path, node).catch(() => this.#lose(node));
    return false;
  }

  /** Whether the node still exists as we created it. A guarded one is watched again, or reported as lost. */
  async #check(path: string, node: OwnNode): Promise<boolean> {
    const there = await this.#session.read(path, { watch: node.isGuarded });
    if (node.isGuarded) node.checkedOn = this.#session.connection;
    const isOurs = there?.ephemeralOwner === this.#session.id && there.data.toString() === node.threadId;
    if (!isOurs) this.#lose(node);
    return isOurs;
  }

  #lose(node: OwnNode): void {
    if (!node.isGuarded) return;
    node.isGuarded = false;
    // The loss of the session is reported as a whole.
    if (this.#session.error === null) this.#onLost({ topic: node.topic, partition: node.partition });
  }

  async #removeAndWatch(path: string, { watched }: OwnNode): Promise<void> {
    const { connection } = this.#session;
    // Send both requests together, so that the server sets the watch right after the deletion.
    const [, next] = await Promise.all([
      this.#session.remove(path),
      this.#session.exists(path, { watch: true }),
    ]);
    if (next === null && connection === this.#session.connection)
      this.#free.set(path, { watched, connection });
  }

  /** Returns the error if some have another owner. */
  async #claimAll(partitions: readonly AssignedPartition[]): Promise<ConnectorError | null> {
    const results = await inParallel(partitions, async (at) => {
      const path = this.#paths.owner(at.topic, at.partition);
      const free = this.#free.get(path);
      this.#nodes.set(path, { ...at, watched: Symbol(path), isKept: false, isGuarded: false });
      const outcome = await this.#claimNode(path, at);
      if (typeof outcome === 'object') {
        this.#nodes.delete(path);
        return outcome;
      }
      const isKept = outcome === 'at-once' && free?.connection === this.#session.connection;
      if (isKept) this.#nodes.set(path, { ...at, watched: free.watched, isKept, isGuarded: false });
      return null;
    });
    this.#conflicts = results.filter((conflict) => conflict !== null);
    const [first] = this.#conflicts;
    if (first === undefined) return null;
    const advice =
      first.owner === LOCK_OWNER
        ? 'The group has moved to the coordinator, or is moving: see "zkconsumer migrate status". Only members with group.membership=migrating follow it, and "migrate back" undoes it'
        : 'If that member has crashed, its partitions become free when its session ends';
    return new ConnectorError(
      'REBALANCE_FAILED',
      `${this.#conflicts.length} of the ${partitions.length} partitions assigned to this member still have another owner, for ` +
        `example ${first.path}: ${first.owner ?? 'already released'}. ${advice}`,
      { path: first.path },
    );
  }

  /**
   * Creates one node. Returns `at-once` if it had no other owner just before, `later` if it is ours otherwise, or the
   * conflict.
   */
  async #claimNode(
    path: string,
    { topic, threadId }: AssignedPartition,
  ): Promise<'at-once' | 'later' | OwnershipConflict> {
    const data = Buffer.from(threadId);
    // If the node was released between our create and our read, try again at once. After the third try it is a
    // conflict.
    for (let attempt = 1; attempt <= 3; attempt += 1) {
      if ((await this.#session.createWithParents(path, data, 'ephemeral')) === 'created') {
        this.#createdCounts.set(topic, (this.#createdCounts.get(topic) ?? 0) + 1);
        return attempt === 1 ? 'at-once' : 'later';
      }
      const node = await this.#session.read(path);
      if (node === null) continue;
      if (node.ephemeralOwner !== this.#session.id) return { path, owner: node.data.toString() };
      if (node.data.equals(data)) return 'later';
      await this.#session.remove(path); // ours, but for another of our threads
    }
    return { path, owner: null };
  }

  /**
   * The tokens of all our nodes. While these nodes exist, nobody else can own their partitions, so the result is
   * complete.
   */
  async #tokens(): Promise<ReadonlyMap<string, OwnershipToken>> {
    const nodes = [...this.#nodes.values()];
    const others = await inParallel(new Set(nodes.map(({ topic }) => topic)), async (topic) => {
      const folder = await this.#session.exists(this.#paths.ownersOf(topic));
      if (folder === null) return [topic, null] as const;
      // A parent node that was created again has another transaction id and another count.
      return [
        topic,
        `${folder.createdBy}: ${folder.childrenEver - (this.#createdCounts.get(topic) ?? 0)}`,
      ] as const;
    });
    const othersIn = new Map(others);
    return new Map(
      nodes.map((node) => [
        keyOf(node),
        { watched: node.watched, othersInTopic: othersIn.get(node.topic) ?? null },
      ]),
    );
  }
}
