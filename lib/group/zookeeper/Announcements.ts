import { ConnectorError } from '../../common/errors';
import type { GroupPaths } from '../../zookeeper/paths';
import type { ZookeeperSession } from '../../zookeeper/ZookeeperSession';

/**
 * Reads and writes the ephemeral znodes below `/consumers/[group]/patient`. With such a znode, a member announces that
 * it waits for an owner that drains slowly, and that it may drain slowly itself. Scala connectors and our releases
 * before 2.0 have none, and are called foreign members. Their registrations cannot be told from ours.
 */
export class Announcements {
  readonly #session: ZookeeperSession;
  readonly #paths: GroupPaths;
  readonly #consumerId: string;

  constructor(session: ZookeeperSession, paths: GroupPaths, consumerId: string) {
    this.#session = session;
    this.#paths = paths;
    this.#consumerId = consumerId;
  }

  /** Announces this member. If an ACL forbids that, the member can still consume, but counts as a foreign one. */
  async announce(): Promise<'created' | 'exists' | 'refused'> {
    try {
      return await this.#session.createWithParents(
        this.#paths.announcement(this.#consumerId),
        null,
        'ephemeral',
      );
    } catch (error) {
      if (!isRefusal(error)) throw error;
      return 'refused';
    }
  }

  /** Returns the ids of the members that have announced themselves. If an ACL hides them, none counts as announced. */
  async ids(): Promise<ReadonlySet<string>> {
    try {
      return new Set(await this.#session.children(this.#paths.announcements));
    } catch (error) {
      if (!isRefusal(error)) throw error;
      return new Set();
    }
  }

  /** Returns true if another member is registered, but has not announced itself. */
  async hasForeignMembers(): Promise<boolean> {
    // Read the announcements before and after the registrations. Otherwise, a member that joins or leaves between two
    // requests would look foreign.
    const before = await this.ids();
    const registered = (await this.#session.children(this.#paths.ids)) ?? [];
    const after = await this.ids();
    return registered.some((id) => id !== this.#consumerId && !before.has(id) && !after.has(id));
  }
}

function isRefusal(error: unknown): boolean {
  return ConnectorError.is(error) && error.code === 'NO_AUTH';
}
