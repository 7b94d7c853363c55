import { Deadline, retry } from '../../common/Deadline';
import { ConnectorError } from '../../common/errors';
import { inParallel } from '../../common/inParallel';
import type { Logger } from '../../common/logger';
import type { GroupPaths } from '../../zookeeper/paths';
import type { Creation } from '../../zookeeper/sessionTypes';
import type { ZookeeperSession } from '../../zookeeper/ZookeeperSession';
import type { Registration, Subscription } from '../subscription';
import { decodeRegistration, encodeRegistration } from './registration';

/** How often to check whether the node of an earlier session is gone. */
const ID_RETRY_MS = 200;

/**
 * ZooKeeper may keep a session for this long after its timeout, or for another timeout if that is longer: it expires
 * sessions once a tick (3 s unless `tickTime` is set), and a follower may report activity up to half a tick late.
 */
const MIN_DELAY_MS = 5_000;

/** The `ephemeralOwner` of a persistent node. */
export const NO_SESSION = '0x0';

/** A registered member. */
export interface RegisteredMember extends Registration, Creation {
  /** False for a persistent node, which belongs to no process. */
  readonly isLive: boolean;
}

/** The members of the group: `/consumers/[group]/ids`. */
export class ConsumerRegistry {
  readonly #session: ZookeeperSession;
  readonly #paths: GroupPaths;
  readonly #consumerId: string;
  readonly #logger: Logger;
  /** What the registration of this member says. */
  #registered: Subscription | null = null;

  constructor(session: ZookeeperSession, paths: GroupPaths, consumerId: string, logger: Logger) {
    this.#session = session;
    this.#paths = paths;
    this.#consumerId = consumerId;
    this.#logger = logger;
  }

  /**
   * Registers this member. The node is created with all its data in one request, because an empty registration would
   * fail the rebalance of every member. After a crash the node of the previous session remains until ZooKeeper expires
   * that session, so this waits for that long.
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
    // With one more pause, the last attempt comes after the limit.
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

  /** Returns the session that has the node afterwards, if any. */
  async #create(path: string, subscription: Subscription): Promise<string | undefined> {
    const data = encodeRegistration({ ...subscription, timestampMs: Date.now() });
    if ((await this.#session.createWithParents(path, data, 'ephemeral')) !== 'created')
      return (await this.#session.exists(path))?.ephemeralOwner;
    this.#registered = subscription;
    return this.#session.id;
  }

  /**
   * Changes the registration, unless it is up to date or missing. Members watch only the list of ids, so the node is deleted
   * and created again. That is one transaction, or they would assign this member's partitions without it.
   */
  async update(subscription: Subscription): Promise<void> {
    if (subscription === this.#registered) return;
    this.#registered = null; // unknown if the request fails
    const data = encodeRegistration({ ...subscription, timestampMs: Date.now() });
    if ((await this.#session.recreate(this.#paths.id(this.#consumerId), data)) === 'recreated')
      this.#registered = subscription;
  }

  /** The registrations of all members. Sets a watch for changes. A member that has just left is not included. */
  async members(): Promise<Map<string, RegisteredMember>> {
    const ids = (await this.#session.children(this.#paths.ids, { watch: true })) ?? [];
    const registrations = await inParallel(ids, async (id) => {
      const path = this.#paths.id(id);
      const node = await this.#session.read(path);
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
