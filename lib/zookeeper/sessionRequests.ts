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

/**
 * The maximum size of a znode's path and data together. Servers close the connection if a packet exceeds 1 MiB, and
 * some room is left for the header.
 */
const MAX_BYTES = 1024 * 1024 - 1024;

/** The maximum number of attempts to create a znode whose parents are being deleted concurrently. */
const MAX_ROUNDS = 5;

/** The parts of a `ZookeeperSession` that `SessionRequests` uses. */
export interface RequestGate {
  readonly client: ZookeeperClient;
  /** Returns the kind of ACL for a new znode at this path. */
  accessOf(path: string): ZnodeAccess;
  /** Resolves when the session is connected. Rejects if the deadline passes or the session has ended. */
  ready(path: string, deadline: Deadline): Promise<void>;
  /** Returns the error to reject requests with if the session has ended, and undefined while it is alive. */
  finalError(path: string): ConnectorError | undefined;
}

interface Change<Result> {
  readonly path: string;
  readonly deadline: Deadline;
  /** The data to be written. It is used here only to check the size limit. */
  readonly data: Buffer | null;
  /**
   * Called before each attempt, once there is a connection. If it rejects, the operation rejects with the same error.
   */
  readonly check?: (() => Promise<void>) | undefined;
  attempt(): Promise<unknown>;
  readonly done: Result;
  /** Maps the error codes that are expected outcomes of this operation to the results to return for them. */
  readonly results: { readonly [Code in FailureCode]?: Result };
  /**
   * Called after a connection loss to find out whether the operation was applied. Returns its result, `repeat` if it is
   * safe to retry, or `unknown`.
   */
  settle(): Promise<Result | 'repeat' | 'unknown'>;
}

/**
 * Sends the requests of a ZooKeeper session, and converts failures to results or ConnectorErrors. Every request ends
 * within one session timeout.
 *
 * If the connection is lost before the response arrives, a read is simply retried. A write may already have been
 * applied, so it is retried only if repeating it is harmless. To decide that, this class may first read the znode.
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

  readCached(path: string): Promise<Znode | null> {
    const deadline = this.#deadline();
    // Do not watch a missing znode. If it never came back, the watch would stay until the session ends.
    return this.#orAbsent(path, false, deadline, () => this.#gate.client.readCached(path, deadline));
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
      // The missing parent is the chroot itself, which a consumer must not create.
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
        // The response to the delete was lost, and a znode exists at the path. Our delete may have succeeded, and
        // another session may have created a new znode there since. So do not repeat the delete if the znode belongs to
        // another session.
        return node.ephemeralOwner === '0x0' || node.ephemeralOwner === client.sessionId
          ? 'repeat'
          : 'unknown';
      },
    });
  }

  recreate(path: string, data: Buffer): Promise<'recreated' | 'absent'> {
    const deadline = this.#deadline();
    const { client } = this.#gate;
    /** The znode as it was before the most recent attempt to replace it. */
    let old: ZnodeStat | undefined;
    return this.#change({
      path,
      data,
      deadline,
      attempt: async () => {
        // Only a znode of this session may be recreated. A ZooKeeper transaction cannot check the owner of a znode, so
        // check the owner just before the transaction, on the same connection.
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

  /** Runs a read, and retries it on the next connection if the connection is lost. */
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

  /**
   * Runs a read, and returns null if the znode does not exist. ZooKeeper sets no watch when reading a missing znode, so
   * if `watch` is true, the watch is set with `exists` instead.
   */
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
      // The znode was created between the read and the `exists` call, so read it again.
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
      if (change.check) {
        await change.check();
        // The session may have been lost during the check, and a lost session can still have a connection.
        const finalError = this.#gate.finalError(path);
        if (finalError) throw finalError;
      }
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
