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

/** Another member's owner znode, which has kept this member from claiming the partition. */
export interface OwnershipConflict {
  readonly path: string;
  /** The thread id stored in the znode, or null if the znode has disappeared in the meantime. */
  readonly owner: string | null;
}

/** An owner znode that this session has created. */
interface OwnNode extends AssignedPartition {
  /**
   * Identifies a period in which we were the partition's only owner; see {@link OwnershipToken}. A claim normally gets
   * a new symbol. It keeps the previous claim's symbol if a ZooKeeper watch has shown that no other member owned the
   * partition between the two claims.
   */
  readonly watched: symbol;
  /** True if a watch has shown that no other member owned the partition between our last release and this claim. */
  readonly isKept: boolean;
  /** True if we keep a watch on the znode, to notice if someone else deletes or changes it. */
  isGuarded: boolean;
  /**
   * The value of `session.connection` when we last verified that this znode is ours. If the two differ, the session has
   * reconnected since. Undefined if we have never watched the znode (see `isGuarded`).
   */
  checkedOn?: number;
}

/** The result of a claim, which may have succeeded for only some of the partitions. */
export interface ClaimResult {
  /** The ownership tokens of all partitions that this member now owns, by {@link keyOf}. */
  readonly tokens: ReadonlyMap<string, OwnershipToken>;
  /** The error for the partitions that still have another owner, or null if all were claimed. */
  readonly conflict: ConnectorError | null;
}

/** An owner znode that we have deleted, and that we watch to see whether another member claims the partition. */
interface FreeNode {
  readonly watched: symbol;
  /** The number of the connection on which the watch was set. A watch misses changes that happen while disconnected. */
  readonly connection: number;
}

/** The content of the owner znodes that a migration creates to lock partitions. */
export const LOCK_OWNER = 'coordinator';

/**
 * The maximum number of conflicting owner znodes to watch. The deletion of any one of them is enough to trigger a
 * retry.
 */
const MAX_WATCHED = 100;

/**
 * Manages one session's owner znodes. Each is an ephemeral znode at `/consumers/[group]/owners/[topic]/[partition]`
 * that contains the thread id. A znode is ours only if this session created it. The znodes of an earlier session will
 * disappear.
 *
 * A claim also reports whether another member has owned the partition since our previous claim (see
 * {@link OwnershipToken}). There are two ways to tell:
 *
 * - When we release a partition, we watch the path of the deleted znode. If the watch has not fired by the time we
 *   claim the partition again on the same connection, nobody else has owned it.
 * - If the watch was lost with its connection or session, we count the owner znodes that other members have ever
 *   created for the topic. An unchanged count means that nobody else has claimed a partition of the topic.
 *
 * The watch has a harmless blind spot. Our own create request fires it too, so we ignore its events once that request
 * is sent. We would therefore miss a member that claims and releases the partition while our request is in flight. But
 * one round trip is too short for that member to consume a message. It would need four requests in a row: create the
 * znode, read the offset, fetch, and delete the znode.
 */
export class PartitionOwnership {
  readonly #session: ZookeeperSession;
  readonly #paths: GroupPaths;
  /** How many owner nodes this member has created in all its sessions, by topic. */
  readonly #createdCounts: Map<string, number>;
  /**
   * The owner znodes that are or may be ours, by path. If the response to a create was lost, the znode counts as ours
   * until it has been checked.
   */
  readonly #nodes = new Map<string, OwnNode>();
  /** The owner znodes that we have deleted and whose watch has not fired yet, by path. */
  readonly #free = new Map<string, FreeNode>();
  /**
   * The paths of the watched owner znodes that we are deleting ourselves. Each deletion fires our own watch, and this
   * map lets `watchFired` ignore that event. The value is `session.connection` at the time of the deletion, because an
   * event after a reconnect may have another cause.
   */
  readonly #deleting = new Map<string, number>();
  readonly #onLost: (at: TopicPartition) => void;
  /** The conflicts from the latest claim. `watchConflicts` clears them. */
  #conflicts: readonly OwnershipConflict[] = [];

  /** @param onLost - called when someone else has deleted or changed one of our watched owner znodes */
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

  /** The owner znodes of other members that have blocked the latest claim. `watchConflicts` clears them. */
  get conflicts(): readonly OwnershipConflict[] {
    return this.#conflicts;
  }

  /**
   * Claims all the partitions or none. Each gets a separate request, so that every conflict is found. If there is a
   * conflict, the claimed partitions are released again so that they block no other member, and this rejects.
   *
   * @returns the ownership tokens, by {@link keyOf}
   */
  async claim(partitions: readonly AssignedPartition[]): Promise<ReadonlyMap<string, OwnershipToken>> {
    try {
      const conflict = await this.#claimAll(partitions);
      if (conflict !== null) throw conflict;
      return await this.#tokens();
    } catch (error) {
      // Delete the owner znodes that were created. If that fails, the next rebalance attempt deletes them first.
      await this.release().catch(() => undefined);
      throw error;
    }
  }

  /**
   * Claims each of these partitions that has no owner. Cooperative members use this method. Unlike `claim`, it keeps
   * the claimed partitions even if the rest still belong to other members. Two members may then each wait for a
   * partition that the other owns. That is no deadlock, because each releases its own without waiting for the other.
   *
   * The method also watches our owner znodes, because we keep them across rebalances, and someone else may delete one.
   * A Scala consumer does that after its session has expired: it deletes the owner znodes of its former partitions,
   * even if they are ours by now.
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
   * Deletes our owner znodes. Znodes that no longer exist or now belong to another session are left alone.
   *
   * We may claim a partition again later, and then need to know whether another member has owned it in between. To find
   * out, this method can leave a watch on the deleted znode's path. It does so for the partitions that `matters`
   * selects. It also does so if the previous release left such a watch, and that watch saw no other owner (`isKept`).
   *
   * @param staying - the partitions whose znodes are not deleted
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

  /** Returns true if we have claimed exactly these partitions, and all their znodes still exist as we created them. */
  async isIntact(partitions: readonly AssignedPartition[]): Promise<boolean> {
    if (partitions.length !== this.#nodes.size) return false;
    const checks = await inParallel(partitions, async ({ topic, partition, threadId }) => {
      const path = this.#paths.owner(topic, partition);
      const node = this.#nodes.get(path);
      return node?.threadId === threadId && this.#check(path, node);
    });
    return checks.every(Boolean);
  }

  /**
   * Called before a commit, and rejects if we have lost the partition's owner znode. Only cooperative members watch
   * their znodes (see `claimFree`), so for other members this method does nothing.
   *
   * Normally the watch has already reported any loss, and no request is needed. After a reconnect, that report might
   * arrive too late to stop the commit, so the method reads the znode.
   */
  async assertOwned({ topic, partition }: TopicPartition): Promise<void> {
    const path = this.#paths.owner(topic, partition);
    const node = this.#nodes.get(path);
    if (node?.checkedOn === undefined) return;
    if (node.checkedOn !== this.#session.connection) await this.#check(path, node);
    if (node.isGuarded) return;
    const text = `the owner node of ${keyOf(node)} was lost, so nothing is committed for it`;
    throw new ConnectorError('NOT_OWNED', text, { path, topic, partition });
  }

  /**
   * Sets watches on the conflicting owner znodes from the latest claim. Returns true if one of them is already deleted.
   */
  async watchConflicts(): Promise<boolean> {
    const watched = this.#conflicts.slice(0, MAX_WATCHED);
    // Clear the conflicts, so that they are not reused if the next attempt fails before it claims.
    this.#conflicts = [];
    const nodes = await inParallel(watched, ({ path }) => this.#session.exists(path, { watch: true }));
    return nodes.some((node) => node === null);
  }

  /**
   * Handles a watch event for an owner znode, and must be called for each one. Returns true if the znode may have been
   * blocking our claim.
   */
  watchFired(path: string): boolean {
    const isOwnDeletion = this.#deleting.get(path) === this.#session.connection;
    this.#deleting.delete(path);
    if (isOwnDeletion) return false;
    const wasFree = this.#free.delete(path);
    const node = this.#nodes.get(path);
    if (node?.isGuarded !== true) return !wasFree;
    // Read the znode again, because a watch event does not prove that it is lost. Our own create request also causes an
    // event. So does a reconnect, if the session has too many watches to restore.
    this.#check(path, node).catch(() => this.#lose(node));
    return false;
  }

  /**
   * Returns true if our owner znode still exists as we created it. If `node.isGuarded` is set, the check also renews
   * the watch on the znode, and calls `onLost` if someone else has deleted or changed the znode.
   */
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
    // Do not report single partitions if the whole session is lost, because that is reported separately.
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

  /**
   * Tries to create the owner znode of each partition. Returns an error if any has another owner, and otherwise null.
   */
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
        : 'That member may still be finishing its work. If it has crashed, its partitions become free when its session ends. ' +
          'If this goes on, check that all members have the same partition.assignment.strategy';
    return new ConnectorError(
      'REBALANCE_FAILED',
      `${this.#conflicts.length} of the ${partitions.length} partitions assigned to this member still have another owner, for ` +
        `example ${first.path}: ${first.owner ?? 'already released'}. ${advice}`,
      { path: first.path },
    );
  }

  /**
   * Creates one owner znode. Returns `at-once` if the first create succeeded, `later` if the znode is ours after a
   * retry or was ours already, or the conflict if another member owns it.
   */
  async #claimNode(
    path: string,
    { topic, threadId }: AssignedPartition,
  ): Promise<'at-once' | 'later' | OwnershipConflict> {
    const data = Buffer.from(threadId);
    // Retry at once if the znode was deleted between our create and our read. After three tries, report a conflict.
    for (let attempt = 1; attempt <= 3; attempt += 1) {
      if ((await this.#session.createWithParents(path, data, 'ephemeral')) === 'created') {
        this.#createdCounts.set(topic, (this.#createdCounts.get(topic) ?? 0) + 1);
        return attempt === 1 ? 'at-once' : 'later';
      }
      const node = await this.#session.read(path);
      if (node === null) continue;
      if (node.ephemeralOwner !== this.#session.id) return { path, owner: node.data.toString() };
      if (node.data.equals(data)) return 'later';
      // The znode is ours, but names a different thread, so recreate it.
      await this.#session.remove(path);
    }
    return { path, owner: null };
  }

  /**
   * Returns an {@link OwnershipToken} for each partition whose owner znode we hold. Computing the tokens takes requests
   * to ZooKeeper. The partitions cannot change owners during those requests, because our znodes keep other members out.
   */
  async #tokens(): Promise<ReadonlyMap<string, OwnershipToken>> {
    const nodes = [...this.#nodes.values()];
    const others = await inParallel(new Set(nodes.map(({ topic }) => topic)), async (topic) => {
      const folder = await this.#session.exists(this.#paths.ownersOf(topic));
      if (folder === null) return [topic, null] as const;
      // Count the owner znodes that other members have ever created for this topic. Prefix the count with the zxid that
      // created the parent znode, because the count restarts if the parent is recreated.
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
