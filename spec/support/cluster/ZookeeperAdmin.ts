import { once } from 'node:events';
import type { Socket } from 'node:net';

import zookeeper, { type Client, type Exception, type Stat } from 'node-zookeeper-client';

import { withDeadline } from '../waitFor';

export interface ZookeeperNodeState {
  /** The node's data. It is null if the data is absent or empty, because the client cannot tell these cases apart. */
  readonly data: Buffer | null;
  /** A session id such as "0x15c0ffee", or "0x0" for a persistent node. */
  readonly ephemeralOwner: string;
  readonly version: number;
  /** The number of changes to the node's list of children. */
  readonly childrenVersion: number;
  readonly childrenCount: number;
  /** The id of the ZooKeeper transaction that created the node. Later transactions have higher ids. */
  readonly createdZxid: bigint;
  readonly modifiedZxid: bigint;
}

/** A callback of node-zookeeper-client. Its `Exception` is an `Error`, although the typings do not say so. */
type Callback<T> = (error: Error | Exception | null, value: T) => void;

/** A ZooKeeper client for specs, independent of the code under test. Each call has a timeout, and sets no watch. */
export class ZookeeperAdmin implements AsyncDisposable {
  readonly #client: Client;
  readonly #timeoutMs: number;

  private constructor(client: Client, timeoutMs: number) {
    this.#client = client;
    this.#timeoutMs = timeoutMs;
  }

  /** @param connect - a value of `zookeeper.connect`. If it has a chroot, the chroot does not have to exist yet. */
  static async connect(connect: string, options: { timeoutMs?: number } = {}): Promise<ZookeeperAdmin> {
    const timeoutMs = options.timeoutMs ?? 15_000;
    const client = zookeeper.createClient(connect, { sessionTimeout: 10_000, spinDelay: 100, retries: 3 });
    const connected = once(client, 'connected');
    client.connect();
    try {
      await withDeadline(connected, timeoutMs, `connection to ZooKeeper at ${connect}`);
    } catch (error) {
      abandon(client);
      throw error;
    }
    return new ZookeeperAdmin(client, timeoutMs);
  }

  /** The id of this client's session in hexadecimal, such as "0x15c0ffee". */
  get sessionId(): string {
    return hex(this.#client.getSessionId());
  }

  async get(path: string): Promise<ZookeeperNodeState | null> {
    return this.#unlessMissing(null, `get ${path}`, (done: Callback<ZookeeperNodeState>) =>
      this.#client.getData(path, (error, data: Buffer | undefined, stat) => {
        if (error) done(error, null as never);
        else done(null, describe(data, stat));
      }),
    );
  }

  async exists(path: string): Promise<boolean> {
    return (await this.get(path)) !== null;
  }

  /** Returns the sorted names of a node's children, or an empty list if the node does not exist. */
  async children(path: string): Promise<string[]> {
    const names = await this.#unlessMissing([], `children of ${path}`, (done: Callback<string[]>) =>
      this.#client.getChildren(path, done),
    );
    return names.sort();
  }

  /**
   * Creates a node. The request is retried after a lost connection, so NODE_EXISTS may mean that the first attempt
   * succeeded.
   */
  async create(
    path: string,
    data: Buffer | string | null = null,
    options: { ephemeral?: boolean } = {},
  ): Promise<void> {
    const { EPHEMERAL, PERSISTENT } = zookeeper.CreateMode;
    const mode = options.ephemeral === true ? EPHEMERAL : PERSISTENT;
    await this.#ask(`create ${path}`, (done: Callback<string>) => {
      if (data === null) this.#client.create(path, mode, done);
      else this.#client.create(path, Buffer.from(data), mode, done);
    });
  }

  async set(path: string, data: Buffer | string, version = -1): Promise<void> {
    await this.#ask(`set ${path}`, (done: Callback<Stat>) =>
      this.#client.setData(path, Buffer.from(data), version, done),
    );
  }

  /** Creates the node and its missing parents. Does nothing if it exists. */
  async mkdirp(path: string): Promise<void> {
    const names = path.split('/').filter((name) => name !== '');
    for (let depth = 1; depth <= names.length; depth++) {
      const prefix = `/${names.slice(0, depth).join('/')}`;
      if (await this.exists(prefix)) continue;
      await this.create(prefix).catch((error: unknown) => {
        if (codeOf(error) !== 'NODE_EXISTS') throw error;
      });
    }
  }

  async remove(path: string, version = -1): Promise<void> {
    await this.#ask(`remove ${path}`, (done: Callback<undefined>) =>
      this.#client.remove(path, version, (error) => done(error, undefined)),
    );
  }

  /** Removes the node and everything below it. Does nothing if it is missing. */
  async removeRecursive(path: string): Promise<void> {
    for (const name of await this.children(path)) await this.removeRecursive(join(path, name));
    await this.remove(path).catch(async (error: unknown) => {
      // Another client may have added a child in the meantime.
      if (codeOf(error) === 'NOT_EMPTY') await this.removeRecursive(path);
      else if (codeOf(error) !== 'NO_NODE') throw error;
    });
  }

  /**
   * Reads the node at `path` and all its descendants. Returns a map from each node's path to its data as text, which is
   * "" if the node has no data.
   */
  async tree(path: string): Promise<Map<string, string>> {
    const found = new Map<string, string>();
    const walk = async (at: string): Promise<void> => {
      const node = await this.get(at);
      if (node === null) return;
      found.set(at, node.data?.toString('utf8') ?? '');
      for (const name of await this.children(at)) await walk(join(at, name));
    };
    await walk(path);
    return found;
  }

  async close(): Promise<void> {
    if (this.#client.getState() !== zookeeper.State.SYNC_CONNECTED) {
      abandon(this.#client);
      return;
    }
    const gone = once(this.#client, 'disconnected');
    this.#client.close();
    await withDeadline(gone, this.#timeoutMs, 'end of the ZooKeeper session');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  async #unlessMissing<T, M>(
    missing: M,
    description: string,
    call: (done: Callback<T>) => void,
  ): Promise<T | M> {
    try {
      return await this.#ask(description, call);
    } catch (error) {
      if (codeOf(error) === 'NO_NODE') return missing;
      throw error;
    }
  }

  #ask<T>(description: string, call: (done: Callback<T>) => void): Promise<T> {
    const response = new Promise<T>((resolve, reject) => {
      call((error, value) => {
        const failure: unknown = error;
        if (error) reject(failure);
        else resolve(value);
      });
    });
    return withDeadline(response, this.#timeoutMs, `ZooKeeper: ${description}`);
  }
}

/**
 * Shuts down a client that is not connected. Calling close() right away is unsafe: if a connect request is in flight,
 * node-zookeeper-client fails when the response arrives. Instead, this function prevents new connection attempts, and
 * closes the client if it connects anyway.
 */
function abandon(client: Client): void {
  const { connectionManager } = client as unknown as {
    connectionManager: { connect: () => void; socket?: Socket };
  };
  connectionManager.connect = () => undefined;
  client.once('connected', () => client.close());
  connectionManager.socket?.destroy();
}

function describe(data: Buffer | undefined, stat: Stat): ZookeeperNodeState {
  return {
    data: data === undefined || data.length === 0 ? null : data,
    ephemeralOwner: hex(stat.ephemeralOwner),
    version: stat.version,
    childrenVersion: stat.cversion,
    childrenCount: stat.numChildren,
    createdZxid: stat.czxid.readBigUInt64BE(),
    modifiedZxid: stat.mzxid.readBigUInt64BE(),
  };
}

function hex(id: Buffer): string {
  return `0x${id.readBigUInt64BE().toString(16)}`;
}

function join(parent: string, name: string): string {
  return parent === '/' ? `/${name}` : `${parent}/${name}`;
}

/** The name of ZooKeeper's error, such as NO_NODE. */
function codeOf(error: unknown): string | null {
  return error instanceof Error && 'name' in error ? error.name : null;
}
