import type { MigrationPhase } from '../../common/events';
import { inParallel } from '../../common/inParallel';
import { GroupPaths } from '../../zookeeper/paths';
import { fieldOf, parseZnodeObject, znodeError, type ZnodeSubject } from '../../zookeeper/znodeText';
import type { WatchOption, ZookeeperSession } from '../../zookeeper/ZookeeperSession';
import { encodeRegistration } from '../zookeeper/registration';
import { ROLES, SIDES, type MigrationState, type Store } from './phases';

const VERSION = 1;
const PHASES = Object.keys(ROLES) as MigrationPhase[];
const STORES: readonly Store[] = ['zookeeper', 'kafka', 'both'];

export interface RecordedState extends MigrationState {
  /** The version of the znode, for conditional updates. */
  readonly nodeVersion: number;
}

/** A migrating member's report in ZooKeeper on whether it could switch to the coordinator. */
export interface Readiness {
  readonly store: Store;
  /** Why the member cannot use the coordinator, or null if it can. */
  readonly problem: string | null;
  /** True if the problem is permanent, so that an operator has to fix it. */
  readonly isPermanent: boolean;
}

export interface RegisteredMember {
  readonly consumerId: string;
  /** The member's readiness report, or null if the member does not use `group.membership=migrating`. */
  readonly readiness: Readiness | null;
}

/**
 * Reads and writes a group's migration znodes within one ZooKeeper session.
 *
 * - `migration`: the state of the migration.
 * - `migration/cluster`: the cluster id, if the brokers have not stored one in ZooKeeper. The first member that knows
 *   the id creates this znode.
 * - `migration/members/[session id]`: a member's readiness report. A member creates it before it registers, in the same
 *   session. So a registration or owner znode without a report belongs to a member that cannot migrate.
 * - `migration/steward`: an ephemeral lock. Its owner, the migration controller, performs the migration's steps, and
 *   stores in it what it is waiting for.
 */
export class MigrationNodes {
  readonly session: ZookeeperSession;
  readonly paths: GroupPaths;
  readonly #members: string;
  readonly #controller: string;

  constructor(session: ZookeeperSession, group: string) {
    this.session = session;
    this.paths = new GroupPaths(group);
    this.#members = `${this.paths.migration}/members`;
    this.#controller = `${this.paths.migration}/steward`;
  }

  /**
   * Reads the migration state. Returns null before the first migrating member has started, and after `migrate finish`.
   */
  async read(options?: WatchOption): Promise<RecordedState | null> {
    const path = this.paths.migration;
    const node = await this.session.read(path, options);
    if (node === null) return null;
    const { choice, text } = fieldsOf(node.data, path);
    return {
      phase: choice('phase', PHASES),
      goal: choice('goal', SIDES),
      store: choice('store', STORES),
      home: choice('home', STORES),
      calledOff: text('calledOff'),
      nodeVersion: node.version,
    };
  }

  /**
   * Reads the latest migration state, even if our ZooKeeper server lags behind the ensemble. To make the server catch
   * up, the method first sends a dummy write. That write fails, but it passes through the ensemble's leader, so the
   * following read sees all earlier changes.
   */
  async readLatest(): Promise<RecordedState | null> {
    await this.session.write(`${this.paths.migration}/absent`, Buffer.alloc(0));
    return this.read();
  }

  /** Creates the initial migration state, unless a state already exists. */
  async create(home: Store): Promise<void> {
    const state = { phase: 'zookeeper', goal: 'zookeeper', store: home, home, calledOff: null } as const;
    await this.session.createWithParents(this.paths.migration, encodeState(state), 'persistent');
  }

  /** Stores the cluster id. Does nothing if an id is already stored, or if there is no migration state. */
  async recordCluster(id: string): Promise<void> {
    await this.session.create(this.paths.migrationCluster, encode({ id }), 'persistent');
  }

  /**
   * Applies `change` to the migration state. Returns false if the znode has been modified or deleted since `state` was
   * read. The caller must then read the state again. After a lost response, the result can be false although the change
   * was applied.
   */
  async update(state: RecordedState, change: Partial<MigrationState>): Promise<boolean> {
    const data = encodeState({ ...state, ...change });
    return (await this.session.replace(this.paths.migration, data, state.nodeVersion)) === 'written';
  }

  /** Writes the readiness report of the member that registers in this session. */
  async announce({ store, problem, isPermanent }: Readiness): Promise<void> {
    const path = `${this.#members}/${this.session.id}`;
    const data = encode({ store, problem, isPermanent });
    if ((await this.session.write(path, data)) === 'written') return;
    await this.session.create(this.#members, null, 'persistent');
    await this.session.create(path, data, 'ephemeral');
  }

  /** Returns all members that are registered in ZooKeeper, sorted by consumer id. */
  async members(options?: WatchOption): Promise<RegisteredMember[]> {
    const ids = (await this.session.children(this.paths.ids, options)) ?? [];
    const members = await inParallel(ids.sort(), async (consumerId) => {
      const readiness = await this.readinessBehind(this.paths.id(consumerId));
      return readiness === 'gone' ? [] : { consumerId, readiness };
    });
    return members.flat();
  }

  /**
   * Returns the readiness report of the member that created this ephemeral znode. Returns null if that member cannot
   * migrate, and `gone` if the znode no longer exists.
   */
  async readinessBehind(ephemeral: string): Promise<Readiness | null | 'gone'> {
    const sessionId = (await this.session.exists(ephemeral))?.ephemeralOwner;
    if (sessionId === undefined) return 'gone';
    const path = `${this.#members}/${sessionId}`;
    const node = await this.session.read(path);
    // A missing readiness report has two possible causes: the member cannot migrate, or its session has just ended. To
    // tell them apart, check whether its ephemeral znode still exists.
    if (node === null)
      return (await this.session.exists(ephemeral))?.ephemeralOwner === sessionId ? null : 'gone';
    const { choice, text } = fieldsOf(node.data, path);
    return {
      store: choice('store', STORES),
      problem: text('problem'),
      isPermanent: choice('isPermanent', [false, true]),
    };
  }

  /** Returns true if any registered member does not use `group.membership=migrating`. */
  async hasOldMembers(options?: WatchOption): Promise<boolean> {
    return (await this.members(options)).some(({ readiness }) => readiness === null);
  }

  /**
   * Makes all registered members rebalance, by creating and deleting a dummy registration. The two requests are sent
   * together, so members rarely see the dummy.
   */
  async triggerRebalance(): Promise<void> {
    const path = this.paths.id(`steward-${this.session.id}`);
    const data = encodeRegistration({ pattern: 'static', subscription: new Map(), timestampMs: Date.now() });
    const { connection } = this.session;
    await Promise.all([this.session.create(path, data, 'ephemeral'), this.session.remove(path)]);
    // If the connection was lost meanwhile, the create and the delete were retried independently. The create may then
    // have run after the delete, so delete the dummy registration again.
    if (this.session.connection !== connection) await this.session.remove(path);
  }

  /**
   * Tries to make this session the migration controller, the one member that performs the migration's steps. Returns
   * true if it has that role afterwards. Sets a watch on the `steward` znode.
   */
  async claimController(): Promise<boolean> {
    const node = await this.session.exists(this.#controller, { watch: true });
    if (node !== null) return node.ephemeralOwner === this.session.id;
    return (await this.session.create(this.#controller, null, 'ephemeral')) === 'created';
  }

  /** Publishes what the migration is waiting for. Only the owner of the `steward` znode may call this. */
  async tell(waitingFor: string): Promise<void> {
    await this.session.write(this.#controller, Buffer.from(waitingFor));
  }

  /**
   * Returns the status of the migration controller, or null if there is none.
   * `waitingFor` says what the migration is waiting for, and is null if the controller has published nothing.
   */
  async controller(): Promise<{ readonly waitingFor: string | null } | null> {
    const node = await this.session.read(this.#controller);
    return node && { waitingFor: node.data.length === 0 ? null : node.data.toString() };
  }
}

function encodeState({ phase, goal, store, home, calledOff }: MigrationState): Buffer {
  return encode({ phase, goal, store, home, calledOff });
}

function encode(fields: object): Buffer {
  return Buffer.from(JSON.stringify({ version: VERSION, ...fields }));
}

interface Fields {
  readonly choice: <T>(name: string, choices: readonly T[]) => T;
  readonly text: (name: string) => string | null;
}

/**
 * Parses a migration znode. Unknown versions and values throw, because a member must not act on state that it does not
 * understand.
 */
function fieldsOf(data: Buffer, path: string): Fields {
  const subject: ZnodeSubject = { code: 'MIGRATION_BLOCKED', what: 'migration state', path };
  const { text, fields } = parseZnodeObject(data, subject);
  const choice: Fields['choice'] = (name, choices) => {
    const value = choices.find((one) => one === fieldOf(fields, name));
    if (value !== undefined) return value;
    throw znodeError(
      subject,
      text,
      `is damaged, or from a later release: "${name}" must be ${choices.join(' or ')}`,
    );
  };
  choice('version', [VERSION]);
  return {
    choice,
    text: (name) => {
      const value = fieldOf(fields, name);
      return typeof value === 'string' ? value : null;
    },
  };
}
