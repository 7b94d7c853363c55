import { Deadline } from '../common/Deadline';
import { ConnectorError } from '../common/errors';
import { requestError } from './sessionErrors';
import {
  failureCode,
  ZookeeperFailure,
  type FailureCode,
  type Znode,
  type ZnodeAccess,
  type ZnodeKind,
  type ZnodeStat,
} from './sessionTypes';
import type { ZookeeperClient } from './ZookeeperClient';

/** Servers close the connection if a packet exceeds 1 MiB, including its header. */
const MAX_BYTES = 1024 * 1024 - 1024;

/** How often creating a node is retried if its parents keep disappearing. */
const MAX_ROUNDS = 5;

/** What the requests need from their session. */
export interface RequestGate {
  readonly client: ZookeeperClient;
  /** The access to a node that is created at this path. */
  accessOf(path: string): ZnodeAccess;
  /** Resolves when connected. Rejects at the deadline, or when the session is over. */
  ready(path: string, deadline: Deadline): Promise<void>;
  /** Why no more requests are possible; undefined while the session is alive. */
  finalError(path: string): ConnectorError | undefined;
}

interface Change<Result> {
  readonly path: string;
  readonly deadline: Deadline;
  /** To check the size limit. */
  readonly data: Buffer | null;
  /** Called with a connection, before each attempt. If it rejects, so does the change. */
  readonly check?: (() => Promise<void>) | undefined;
  attempt(): Promise<unknown>;
  readonly done: Result;
  /** Failures that are regular results. */
  readonly results: { readonly [Code in FailureCode]?: Result };
  /** Finds out whether the change was made before the connection broke. */
  settle(): Promise<Result | 'repeat' | 'unknown'>;
}

/**
 * Turns failures into results or ConnectorErrors, and handles connections that break before the response. Reads are
 * repeated. After a change we do not know whether it was made, so the node is checked, and the change is repeated only
 * if that does no harm. Every request ends within one session timeout.
 */
export class SessionRequests {
  readonly #gate: RequestGate;

  constructor(gate: RequestGate) {
    this.#gate = gate;
  }

  exists(path: string, watch: boolean, deadline = this.#deadline()): Promise<ZnodeStat | null> {
    return this.#retryRead(path, deadline, () => this.#gate.client.exists(path, watch, deadline));
  }

  read(path: string, watch: boolean, deadline = this.#deadline()): Promise<Znode | null> {
    return this.#orAbsent(path, watch, deadline, () => this.#gate.client.read(path, watch, deadline));
  }

  children(path: string, watch: boolean, deadline = this.#deadline()): Promise<string[] | null> {
    return this.#orAbsent(path, watch, deadline, () => this.#gate.client.children(path, watch, deadline));
  }

  create(
    path: string,
    data: Buffer | null,
    kind: ZnodeKind,
    check?: () => Promise<void>,
    deadline = this.#deadline(),
  ): Promise<'created' | 'exists' | 'no-parent'> {
    const { client } = this.#gate;
    const access = this.#gate.accessOf(path);
    return this.#change({
      path,
      data,
      deadline,
      check,
      attempt: () => client.create(path, data, kind, access, deadline),
      done: 'created',
      results: { NODE_EXISTS: 'exists', NO_NODE: 'no-parent' },
      settle: async () => {
        const node = await this.read(path, false, deadline);
        if (node === null) return 'repeat';
        const isOwn = kind === 'ephemeral' && node.ephemeralOwner === client.sessionId;
        return isOwn && node.data.equals(data ?? Buffer.alloc(0)) ? 'created' : 'exists';
      },
    });
  }

  async createWithParents(
    path: string,
    data: Buffer | null,
    kind: ZnodeKind,
    check?: () => Promise<void>,
    deadline = this.#deadline(),
  ): Promise<'created' | 'exists'> {
    for (let round = 0; round < MAX_ROUNDS; round += 1) {
      const result = await this.create(path, data, kind, check, deadline);
      if (result !== 'no-parent') return result;
      const parent = path.slice(0, path.lastIndexOf('/'));
      // The chroot itself is gone. A consumer must not create it.
      if (parent === '') break;
      await this.createWithParents(parent, null, 'persistent', undefined, deadline);
    }
    throw new ConnectorError('ZOOKEEPER_UNREACHABLE', `The parents of ${path} keep disappearing.`, {
      path,
    });
  }

  write(path: string, data: Buffer, check?: () => Promise<void>): Promise<'written' | 'absent'> {
    const deadline = this.#deadline();
    return this.#change({
      path,
      data,
      deadline,
      check,
      attempt: () => this.#gate.client.write(path, data, -1, deadline),
      done: 'written',
      results: { NO_NODE: 'absent' },
      settle: () => Promise.resolve('repeat'),
    });
  }

  replace(path: string, data: Buffer, version: number): Promise<'written' | 'absent' | 'changed'> {
    const deadline = this.#deadline();
    return this.#change({
      path,
      data,
      deadline,
      attempt: () => this.#gate.client.write(path, data, version, deadline),
      done: 'written',
      results: { NO_NODE: 'absent', BAD_VERSION: 'changed' },
      settle: () => Promise.resolve('repeat'),
    });
  }

  remove(path: string, version = -1): Promise<'removed' | 'absent' | 'changed'> {
    const deadline = this.#deadline();
    const { client } = this.#gate;
    return this.#change({
      path,
      data: null,
      deadline,
      attempt: () => client.remove(path, version, deadline),
      done: 'removed',
      results: { NO_NODE: 'absent', BAD_VERSION: 'changed' },
      settle: async () => {
        const node = await this.exists(path, false, deadline);
        if (node === null) return 'removed';
        if (version !== -1 && node.version !== version) return 'changed';
        // Another session may have created its node after the deletion. Repeating the request would delete that one.
        return node.ephemeralOwner === '0x0' || node.ephemeralOwner === client.sessionId
          ? 'repeat'
          : 'unknown';
      },
    });
  }

  recreate(path: string, data: Buffer): Promise<'recreated' | 'absent'> {
    const deadline = this.#deadline();
    const { client } = this.#gate;
    /** The node that the last transaction was to replace. */
    let old: ZnodeStat | undefined;
    return this.#change({
      path,
      data,
      deadline,
      attempt: async () => {
        // A transaction cannot check the owner, so this does, right before it and on the same connection.
        const node = await client.exists(path, false, deadline);
        if (node?.ephemeralOwner !== client.sessionId)
          throw new ZookeeperFailure('NO_NODE', 'this session has no such node');
        old = node;
        await client.recreate(path, data, this.#gate.accessOf(path), deadline);
      },
      done: 'recreated',
      results: { NO_NODE: 'absent' },
      settle: async () => {
        const node = await this.read(path, false, deadline);
        if (node?.ephemeralOwner !== client.sessionId) return 'absent';
        const isNew = old !== undefined && node.createdBy !== old.createdBy;
        return isNew && node.data.equals(data) ? 'recreated' : 'repeat';
      },
    });
  }

  #deadline(): Deadline {
    return new Deadline(this.#gate.client.timeoutMs);
  }

  /** A read can be repeated on the next connection. */
  async #retryRead<T>(path: string, deadline: Deadline, attempt: () => Promise<T>): Promise<T> {
    for (;;) {
      await this.#gate.ready(path, deadline);
      try {
        return await attempt();
      } catch (error) {
        if (!isConnectionLoss(error)) throw this.#toError(error, path);
      }
    }
  }

  /** Reading a missing node sets no watch, so an existence watch is set instead. */
  async #orAbsent<T>(
    path: string,
    watch: boolean,
    deadline: Deadline,
    attempt: () => Promise<T>,
  ): Promise<T | null> {
    for (;;) {
      const result = await this.#retryRead(path, deadline, () =>
        attempt().catch((error: unknown) => {
          if (failureCode(error) === 'NO_NODE') return null;
          throw error;
        }),
      );
      if (result !== null || !watch || (await this.exists(path, true, deadline)) === null) return result;
      // The node was created in between.
    }
  }

  async #change<Result>(change: Change<Result>): Promise<Result> {
    const { path, deadline, data } = change;
    const sizeBytes = Buffer.byteLength(path) + (data?.length ?? 0);
    if (sizeBytes > MAX_BYTES) {
      const limit = `the path and data of a node can have ${MAX_BYTES} bytes together, but these have ${sizeBytes}`;
      throw new ConnectorError('CONFIG_INVALID', `${path} cannot be written: ${limit}.`, { path });
    }
    for (;;) {
      await this.#gate.ready(path, deadline);
      if (change.check) await change.check();
      try {
        await change.attempt();
        return change.done;
      } catch (error) {
        const code = failureCode(error);
        const result = code && change.results[code];
        if (result !== undefined) return result;
        if (!isConnectionLoss(error)) throw this.#toError(error, path);
        if (code === 'NOT_CONNECTED') continue;
      }
      const outcome = await change.settle();
      if (outcome === 'unknown') {
        const message = `The connection to ZooKeeper was lost, so it is unknown whether ${path} was changed.`;
        throw new ConnectorError('ZOOKEEPER_UNREACHABLE', message, { path });
      }
      if (outcome !== 'repeat') return outcome;
    }
  }

  #toError(error: unknown, path: string): ConnectorError {
    return this.#gate.finalError(path) ?? requestError(error, path);
  }
}

function isConnectionLoss(error: unknown): boolean {
  const code = failureCode(error);
  return code === 'CONNECTION_LOSS' || code === 'NOT_CONNECTED' || code === 'SESSION_MOVED';
}
