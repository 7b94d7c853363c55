import { SUPER } from './acl/access';
import { OPEN } from './acl/AccessEntry';
import type { TreeChange } from './database/ChangeFeed';
import type { Database } from './database/Database';
import { ZookeeperError } from './protocol/ZookeeperError';
import { createRequest, FLAGS } from './requests/createRequest';
import { deleteRequest } from './requests/deleteRequest';
import { setDataRequest } from './requests/setDataRequest';
import type { Session } from './sessions/Session';
import type { WriteRequest } from './tree/Transaction';

/** The data and stat fields of a znode, as returned by `LocalSession.get`. */
export interface LocalNode {
  readonly data: Buffer;
  readonly version: number;
  readonly czxid: bigint;
  readonly mzxid: bigint;
  /** The id of the session that owns an ephemeral znode, or 0n for a persistent znode. */
  readonly ephemeralOwner: bigint;
}

/**
 * An in-process ZooKeeper session, used by the embedded brokers. It has no connection and no timeout, and ACLs do not
 * apply to it. All operations are synchronous, and throw a ZookeeperError if they fail. Paths are relative to the
 * session's chroot.
 */
export class LocalSession {
  readonly #database: Database;
  readonly #session: Session;
  readonly #chroot: string;
  readonly #expiryListeners = new Set<() => void>();
  #isOpen = true;

  /** @param chroot - the path that is prepended to all paths, such as "/kafka", or "" for none */
  constructor(database: Database, session: Session, chroot: string) {
    this.#database = database;
    this.#session = session;
    this.#chroot = chroot;
    session.onExpired = () => {
      this.#isOpen = false;
      for (const listener of [...this.#expiryListeners]) listener();
    };
  }

  /** The session id in hexadecimal, such as "0x15c0ffee". */
  get id(): string {
    return this.#session.idText;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  create(
    path: string,
    data: Buffer | string,
    { ephemeral = false }: { readonly ephemeral?: boolean } = {},
  ): void {
    const flags = ephemeral ? FLAGS.ephemeral : FLAGS.persistent;
    this.#write(createRequest({ path: this.#full(path), data: Buffer.from(data), acl: OPEN, flags }));
  }

  /** Creates a znode and any missing parents. Does nothing if the znode exists. */
  mkdirp(path: string): void {
    const names = this.#full(path).split('/').slice(1);
    for (let depth = 1; depth <= names.length; depth += 1) {
      const prefix = `/${names.slice(0, depth).join('/')}`;
      if (this.#database.tree.find(prefix) !== undefined) continue;
      this.#write(createRequest({ path: prefix, data: Buffer.alloc(0), acl: OPEN, flags: FLAGS.persistent }));
    }
  }

  set(path: string, data: Buffer | string, version = -1): void {
    this.#write(setDataRequest(this.#full(path), Buffer.from(data), version));
  }

  delete(path: string, version = -1): void {
    this.#write(deleteRequest(this.#full(path), version));
  }

  get(path: string): LocalNode | null {
    this.#requireOpen();
    const node = this.#database.tree.find(this.#full(path));
    if (node === undefined) return null;
    return { ...node.stat(), data: node.data ?? Buffer.alloc(0) };
  }

  /** Returns the sorted names of a znode's children, or null if the znode does not exist. */
  children(path: string): readonly string[] | null {
    this.#requireOpen();
    const node = this.#database.tree.find(this.#full(path));
    return node === undefined ? null : [...node.children].sort();
  }

  /**
   * Registers a listener for all committed changes under the chroot, which are delivered in order. Returns a function
   * that removes the listener.
   */
  onChange(listener: (change: TreeChange) => void): () => void {
    return this.#database.changes.subscribe((change) => {
      const path = this.#below(change.path);
      if (path !== null && this.#isOpen) listener({ ...change, path });
    });
  }

  /**
   * Registers a listener that is called when `expireSession` ends this session, but not when `close` does. Returns a
   * function that removes the listener.
   */
  onExpired(listener: () => void): () => void {
    this.#expiryListeners.add(listener);
    return () => this.#expiryListeners.delete(listener);
  }

  /** Closes the session and deletes its ephemeral znodes. */
  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#session.onExpired = null;
    this.#database.closeSession(this.#session);
    this.#database.changes.notify();
  }

  #write(request: WriteRequest): void {
    this.#requireOpen();
    this.#database.write({ sessionId: this.#session.id, ids: [SUPER], hasMoved: false }, request, null);
    this.#database.changes.notify();
  }

  #requireOpen(): void {
    if (!this.#isOpen) throw new ZookeeperError('SESSION_EXPIRED', this.id);
  }

  #full(path: string): string {
    if (this.#chroot === '') return path;
    return path === '/' ? this.#chroot : `${this.#chroot}${path}`;
  }

  /** Converts a full path to a path relative to the chroot. Returns null if the path is outside the chroot. */
  #below(path: string): string | null {
    if (this.#chroot === '') return path;
    if (path === this.#chroot) return '/';
    return path.startsWith(`${this.#chroot}/`) ? path.slice(this.#chroot.length) : null;
  }
}
