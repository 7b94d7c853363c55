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
  /** Of the node. */
  readonly nodeVersion: number;
}

/** What a migrating member says about itself. */
export interface Readiness {
  readonly store: Store;
  /** Why the coordinator would not serve it; null if it would. */
  readonly problem: string | null;
  /** Whether only a person can correct that. */
  readonly isPermanent: boolean;
}

export interface RegisteredMember {
  readonly consumerId: string;
  /** Null unless it has `group.membership=migrating`. */
  readonly readiness: Readiness | null;
}

/**
 * The nodes of a migration, in one session:
 *
 * - `migration`: the state.
 * - `migration/cluster`: the id of a cluster that has none in ZooKeeper. The first member that knows it creates the node.
 * - `migration/members/[session id]`: the readiness of a member. It is created before the registration and in the same
 *   session, so a registration or owner node without one belongs to a member that cannot migrate.
 * - `migration/steward`: ephemeral. Its owner takes the next step, and writes into it what it is waiting for.
 */
export class MigrationNodes {
  readonly session: ZookeeperSession;
  readonly paths: GroupPaths;
  readonly #members: string;
  readonly #steward: string;

  constructor(session: ZookeeperSession, group: string) {
    this.session = session;
    this.paths = new GroupPaths(group);
    this.#members = `${this.paths.migration}/members`;
    this.#steward = `${this.paths.migration}/steward`;
  }

  /** Null before the first migrating member has started, and after `finish`. */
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

  /** A server may lag behind. A write passes the leader, even if it fails, and later reads see all that came before it. */
  async readLatest(): Promise<RecordedState | null> {
    await this.session.write(`${this.paths.migration}/absent`, Buffer.alloc(0));
    return this.read();
  }

  /** Does nothing if there is a state already. */
  async create(home: Store): Promise<void> {
    const state = { phase: 'zookeeper', goal: 'zookeeper', store: home, home, calledOff: null } as const;
    await this.session.createWithParents(this.paths.migration, encodeState(state), 'persistent');
  }

  /** Does nothing if one is recorded already, or there is no state. */
  async recordCluster(id: string): Promise<void> {
    await this.session.create(this.paths.migrationCluster, encode({ id }), 'persistent');
  }

  /** Returns false if the state is no longer this one. Then it must be read again. */
  async update(state: RecordedState, change: Partial<MigrationState>): Promise<boolean> {
    const data = encodeState({ ...state, ...change });
    return (await this.session.replace(this.paths.migration, data, state.nodeVersion)) === 'written';
  }

  /** Writes the readiness of the member that registers in this session. */
  async announce({ store, problem, isPermanent }: Readiness): Promise<void> {
    const path = `${this.#members}/${this.session.id}`;
    const data = encode({ store, problem, isPermanent });
    if ((await this.session.write(path, data)) === 'written') return;
    await this.session.create(this.#members, null, 'persistent');
    await this.session.create(path, data, 'ephemeral');
  }

  /** All members that are registered in ZooKeeper, by name. */
  async members(options?: WatchOption): Promise<RegisteredMember[]> {
    const ids = (await this.session.children(this.paths.ids, options)) ?? [];
    const members = await inParallel(ids.sort(), async (consumerId) => {
      const readiness = await this.readinessBehind(this.paths.id(consumerId));
      return readiness === 'gone' ? [] : { consumerId, readiness };
    });
    return members.flat();
  }

  /** Of the member that has created this ephemeral node; null if it cannot migrate. */
  async readinessBehind(ephemeral: string): Promise<Readiness | null | 'gone'> {
    const sessionId = (await this.session.exists(ephemeral))?.ephemeralOwner;
    if (sessionId === undefined) return 'gone';
    const path = `${this.#members}/${sessionId}`;
    const node = await this.session.read(path);
    // The session may have ended between the two reads.
    if (node === null)
      return (await this.session.exists(ephemeral))?.ephemeralOwner === sessionId ? null : 'gone';
    const { choice, text } = fieldsOf(node.data, path);
    return {
      store: choice('store', STORES),
      problem: text('problem'),
      isPermanent: choice('isPermanent', [false, true]),
    };
  }

  /** Whether a member that cannot migrate is registered. */
  async hasOldMembers(options?: WatchOption): Promise<boolean> {
    return (await this.members(options)).some(({ readiness }) => readiness === null);
  }

  /** Makes all registered members rebalance. The two requests go out together, so they hardly ever see the node. */
  async triggerRebalance(): Promise<void> {
    const path = this.paths.id(`steward-${this.session.id}`);
    const data = encodeRegistration({ pattern: 'static', subscription: new Map(), timestampMs: Date.now() });
    await Promise.all([this.session.create(path, data, 'ephemeral'), this.session.remove(path)]);
  }

  /** Whether this session is the steward, or has just become it. Watches the node. */
  async claimSteward(): Promise<boolean> {
    const node = await this.session.exists(this.#steward, { watch: true });
    if (node !== null) return node.ephemeralOwner === this.session.id;
    return (await this.session.create(this.#steward, null, 'ephemeral')) === 'created';
  }

  /** Only for the steward. */
  async tell(waitingFor: string): Promise<void> {
    await this.session.write(this.#steward, Buffer.from(waitingFor));
  }

  /** Null if there is none. */
  async steward(): Promise<{ readonly waitingFor: string | null } | null> {
    const node = await this.session.read(this.#steward);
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

/** A member that does not understand a node must not act on it. */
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
