import { Deadline, retry } from '../../common/Deadline';
import { ConnectorError } from '../../common/errors';
import { inParallel } from '../../common/inParallel';
import type { Logger } from '../../common/logger';
import type { GroupPaths } from '../../zookeeper/paths';
import type { Creation } from '../../zookeeper/sessionTypes';
import type { ZookeeperSession } from '../../zookeeper/ZookeeperSession';
import type { Registration, Subscription } from '../subscription';
import { Announcements } from './Announcements';
import { decodeRegistration, encodeRegistration } from './registration';

/** How often to retry the registration while its znode still belongs to an earlier session. */
const ID_RETRY_MS = 200;

/**
 * The minimum extra time, beyond the session timeout, that a member waits for ZooKeeper to expire an old session. The
 * actual extra time is this value or one more session timeout, whichever is longer.
 *
 * ZooKeeper can be late for two reasons. It expires sessions only once per tick (3 s unless `tickTime` is set). And a
 * follower may report a session's activity to the leader up to half a tick late.
 */
const MIN_DELAY_MS = 5_000;

/** The `ephemeralOwner` of a persistent node. */
export const NO_SESSION = '0x0';

/** A member's registration in ZooKeeper, with the time and zxid of its creation. */
export interface RegisteredMember extends Registration, Creation {
  /** False if the registration is a persistent znode, which belongs to no running process. */
  readonly isLive: boolean;
}

/**
 * Reads and writes the registrations of the group's members, below `/consumers/[group]/ids`.
 *
 * A rebalance reads only this member's registration and those that have changed, or all of them after a reconnect.
 * Scala members read them all each time. So in an idle group with one topic and three partitions per member, a join or
 * leave costs each member at most 45 requests. Commits, repeated attempts and further topics add to that.
 */
export class ConsumerRegistry {
  readonly announcements: Announcements;
  readonly #session: ZookeeperSession;
  readonly #paths: GroupPaths;
  readonly #consumerId: string;
  readonly #logger: Logger;
  /** The subscription in this member's registration, or null if it is unknown or not written yet. */
  #registered: Subscription | null = null;

  constructor(session: ZookeeperSession, paths: GroupPaths, consumerId: string, logger: Logger) {
    this.announcements = new Announcements(session, paths, consumerId);
    this.#session = session;
    this.#paths = paths;
    this.#consumerId = consumerId;
    this.#logger = logger;
  }

  /**
   * Announces and registers this member. If a crashed process has left a registration with the same id, this method
   * first waits until ZooKeeper has expired that process's session. The registration is created with its data in one
   * request, because an empty one would fail every member's rebalance.
   */
  async register(subscription: Subscription, signal: AbortSignal): Promise<void> {
    const path = this.#paths.id(this.#consumerId);
    const { id, timeoutMs } = this.#session;
    const limitMs = timeoutMs + Math.max(timeoutMs, MIN_DELAY_MS);
    const attempt = async (retries: number): Promise<string | undefined> => {
      signal.throwIfAborted();
      const sessionId = await this.#create(path, subscription);
      if (sessionId !== id && retries === 0) {
        const text = `${path} belongs to another session; waiting up to ${limitMs} ms for that session to end, in case its process has crashed`;
        this.#logger.warn(text, { sessionId });
      }
      return sessionId;
    };
    // Add one retry interval, so that the last attempt happens after the limit has passed.
    const owner = await retry(new Deadline(limitMs + ID_RETRY_MS, signal), attempt, {
      pauseMs: (sessionId) => (sessionId === id ? null : ID_RETRY_MS),
    }).catch((error: unknown) => {
      if (error !== signal.reason) throw error;
      throw new ConnectorError('CONNECTOR_CLOSED', 'the connector was shut down while it registered', {
        path,
      });
    });
    if (owner !== id) {
      throw new ConnectorError(
        'CONSUMER_ID_IN_USE',
        `${path} belongs to another session (${owner ?? 'it keeps changing'}): each member of ` +
          'a group needs a different consumer.id; leave consumer.id out to have one generated. If the member that used it ' +
          'has crashed with a longer zookeeper.session.timeout.ms, try again',
        { path },
      );
    }
    this.#session.setHeartbeatPath(path);
  }

  /** Tries to create the registration. Returns the id of the session that owns the znode afterwards, if it exists. */
  async #create(path: string, subscription: Subscription): Promise<string | undefined> {
    const data = encodeRegistration({ ...subscription, timestampMs: Date.now() });
    // The announcement comes first, so that the other members never take this one for a foreign member.
    const announcement = await this.announcements.announce();
    if ((await this.#session.createWithParents(path, data, 'ephemeral')) !== 'created')
      return (await this.#session.exists(path))?.ephemeralOwner;
    // An existing announcement may have been that of a crashed predecessor, whose session has expired since.
    if (announcement === 'exists') await this.announcements.announce();
    if (announcement === 'refused') {
      this.#logger.warn(
        `an ACL forbids creating ${this.#paths.announcement(this.#consumerId)}, so the other members take this one ` +
          'for a Scala connector, and their rebalance.drain.timeout.ms defaults to 2000. Allow this member to create the node',
      );
    }
    this.#registered = subscription;
    return this.#session.id;
  }

  /**
   * Updates the subscription in this member's registration. Does nothing if it is up to date, or if the znode is
   * missing.
   *
   * The other members rebalance when the list of registrations changes, not their content. To notify them, this method
   * deletes and recreates the znode. It does both in one transaction, so that nobody computes an assignment while this
   * member's registration is missing.
   */
  async update(subscription: Subscription): Promise<void> {
    if (subscription === this.#registered) return;
    // If the request fails, the content of the registration is unknown.
    this.#registered = null;
    const data = encodeRegistration({ ...subscription, timestampMs: Date.now() });
    if ((await this.#session.recreate(this.#paths.id(this.#consumerId), data)) === 'recreated')
      this.#registered = subscription;
  }

  /**
   * Returns the registrations of all members, and sets a watch for changes. A member that leaves meanwhile is omitted.
   *
   * The other members' registrations come from the session's cache. If every member read them all, the requests of a
   * rebalance would grow with the square of the group's size. A plan still cannot use a stale one, because the list is
   * always read from the server first, and the cache is at least as new as that response. If a member changes its
   * registration after that, `update` fires the watch on the list, which leads to another plan.
   */
  async members(): Promise<Map<string, RegisteredMember>> {
    const ids = (await this.#session.children(this.#paths.ids, { watch: true })) ?? [];
    const registrations = await inParallel(ids, async (id) => {
      const path = this.#paths.id(id);
      const node = await (id === this.#consumerId
        ? this.#session.read(path)
        : this.#session.readCached(path));
      if (node === null) return null;
      const isLive = node.ephemeralOwner !== NO_SESSION;
      if (!isLive) {
        this.#logger.warn(
          `${path} belongs to no session, for example after a copy of ZooKeeper: ` +
            'nobody reads the partitions assigned to this member. Delete the node',
        );
      }
      const { createdBy, createdMs } = node;
      return [id, { ...decodeRegistration(node.data, path), createdBy, createdMs, isLive }] as const;
    });
    return new Map(registrations.filter((entry) => entry !== null));
  }
}
