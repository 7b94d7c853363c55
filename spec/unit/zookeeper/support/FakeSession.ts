import { posix } from 'node:path';

import type {
  Znode,
  ZnodeKind,
  ZnodeStat,
  ZookeeperSession,
} from '../../../../lib/zookeeper/ZookeeperSession';

type Part = Pick<
  ZookeeperSession,
  | 'id'
  | 'connection'
  | 'timeoutMs'
  | 'isValid'
  | 'setHeartbeatPath'
  | 'exists'
  | 'read'
  | 'readCached'
  | 'children'
  | 'createWithParents'
  | 'write'
  | 'replace'
  | 'remove'
>;

export const OWN_ID = '0x1';

interface FakeNode {
  readonly data: Buffer;
  readonly owner: string;
}

/** The part of a session that the registry needs, with nodes in memory. `before` may change them between requests. */
export class FakeSession implements Part {
  readonly id = OWN_ID;
  readonly timeoutMs = 1_000;
  connection = 1;
  isValid = true;
  heartbeatPath = '/';
  /** The nodes by path, without parents. */
  readonly nodes = new Map<string, FakeNode>();
  /** The requests, such as "create /a". */
  readonly asked: string[] = [];
  /** Called before each request. If it throws, the request fails with that error. */
  before: (request: string) => void = () => undefined;
  /** Called after each request, before its response. */
  after: (request: string) => void = () => undefined;
  /** The id of the last transaction. */
  #zxid = 0n;
  readonly #stats = new Map<string, Pick<ZnodeStat, 'createdBy' | 'updatedBy' | 'childrenDeleted'>>();

  /** For a constructor that needs the real type. */
  get session(): ZookeeperSession {
    return this as Part as ZookeeperSession;
  }

  put(path: string, data: string, owner: string): void {
    const updatedBy = (this.#zxid += 1n);
    const before = this.nodes.has(path) ? this.#stats.get(path) : undefined;
    this.#stats.set(path, { createdBy: updatedBy, childrenDeleted: 0, ...before, updatedBy });
    this.nodes.set(path, { data: Buffer.from(data), owner });
  }

  /** Whether the node existed. */
  delete(path: string): boolean {
    if (!this.nodes.delete(path)) return false;
    const parent = posix.dirname(path);
    const stat = this.#stats.get(parent);
    if (stat !== undefined) this.#stats.set(parent, { ...stat, childrenDeleted: stat.childrenDeleted + 1 });
    return true;
  }

  setHeartbeatPath(path: string): void {
    this.heartbeatPath = path;
  }

  exists(path: string): Promise<ZnodeStat | null> {
    return this.#respond(`exists ${path}`, () => this.#node(path));
  }

  read(path: string): Promise<Znode | null> {
    return this.#respond(`read ${path}`, () => this.#node(path));
  }

  readCached(path: string): Promise<Znode | null> {
    return this.read(path);
  }

  children(path: string): Promise<string[] | null> {
    return this.#respond(`children ${path}`, () => {
      const names = [...this.nodes.keys()].filter((name) => name.startsWith(`${path}/`));
      return names.map((name) => name.slice(path.length + 1));
    });
  }

  async createWithParents(
    path: string,
    data: Buffer | null,
    kind: ZnodeKind,
    check?: () => Promise<void>,
  ): Promise<'created' | 'exists'> {
    if (check) await check();
    return this.#respond(`create ${path}`, () => {
      if (this.nodes.has(path)) return 'exists';
      this.put(path, String(data ?? ''), kind === 'ephemeral' ? OWN_ID : '0x0');
      return 'created';
    });
  }

  replace(path: string, data: Buffer): Promise<'written' | 'absent'> {
    return this.write(path, data);
  }

  async write(path: string, data: Buffer, check?: () => Promise<void>): Promise<'written' | 'absent'> {
    if (check) await check();
    return this.#respond(`write ${path}`, () => {
      const node = this.nodes.get(path);
      if (node === undefined) return 'absent';
      this.put(path, data.toString(), node.owner);
      return 'written';
    });
  }

  remove(path: string): Promise<'removed' | 'absent'> {
    return this.#respond(`remove ${path}`, () => (this.delete(path) ? 'removed' : 'absent'));
  }

  #node(path: string): Znode | null {
    const node = this.nodes.get(path);
    const stat = this.#stats.get(path);
    if (node === undefined || stat === undefined) return null;
    return {
      ...stat,
      data: node.data,
      ephemeralOwner: node.owner,
      version: 0,
      childrenEver: 0,
      createdMs: 0,
    };
  }

  async #respond<T>(request: string, work: () => T): Promise<T> {
    this.asked.push(request);
    await Promise.resolve();
    this.before(request);
    const response = work();
    this.after(request);
    return response;
  }
}
