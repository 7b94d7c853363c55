import { HashOrder } from '../../util/HashOrder';
import { type AccessEntry, OPEN, READ_ONLY } from '../acl/AccessEntry';
import { ZookeeperError } from '../protocol/ZookeeperError';
import type { ZookeeperRelease } from '../protocol/ZookeeperRelease';
import { nameOf, parentOf } from './paths';
import { CONTAINER_OWNER, type NodeStat, TreeNode } from './TreeNode';

/** A validated write, with everything that is needed to apply it to the tree. */
export type Txn =
  | {
      readonly kind: 'create';
      readonly path: string;
      readonly data: Buffer | null;
      readonly acl: readonly AccessEntry[];
      readonly owner: bigint;
    }
  | { readonly kind: 'delete'; readonly path: string }
  | { readonly kind: 'set'; readonly path: string; readonly data: Buffer | null; readonly version: number }
  | {
      readonly kind: 'setAcl';
      readonly path: string;
      readonly acl: readonly AccessEntry[];
      readonly version: number;
    }
  | { readonly kind: 'check'; readonly path: string };

/** The result of applying a write to the tree. */
export interface TxnResult {
  readonly path: string;
  /** The znode's stat after the write, or null if the znode no longer exists. */
  readonly stat: NodeStat | null;
}

/** A znode change that triggers watches. */
export interface TreeEvent {
  readonly type: 'created' | 'deleted' | 'changed';
  readonly path: string;
  /** The ACL of the znode that changed. */
  readonly acl: readonly AccessEntry[];
  readonly parentAcl: readonly AccessEntry[];
}

/** The initial bucket count of the Java HashSet in which a real server keeps a session's ephemeral paths. */
const EPHEMERALS_CAPACITY = 16;

/** The tree of all znodes. It applies writes without validating them, so they must first go through a Transaction. */
export class DataTree {
  readonly #nodes = new Map<string, TreeNode>();
  readonly #root: TreeNode;
  /**
   * The paths of the ephemeral znodes, keyed by the owning session's id. As on real servers, a session's set is kept
   * even when it becomes empty.
   */
  readonly #ephemerals = new Map<bigint, HashOrder>();

  constructor(release: ZookeeperRelease) {
    this.#root = this.#addInitial('/', OPEN);
    this.#addInitial('/zookeeper', OPEN);
    this.#addInitial('/zookeeper/quota', OPEN);
    // On real servers, /zookeeper/config has the ACL version -1.
    if (release === '3.8') this.#addInitial('/zookeeper/config', READ_ONLY).aversion = -1;
  }

  /**
   * The number of znodes as real servers report it. That is one more than the actual number, because real servers count
   * the root twice.
   */
  get countedNodes(): number {
    return this.#nodes.size + 1;
  }

  /** The total size of all paths and data, which is how real servers estimate their data size. */
  get approximateBytes(): number {
    let bytes = 0;
    for (const [path, { data }] of this.#nodes) bytes += path.length + (data?.length ?? 0);
    return bytes;
  }

  get ephemeralCount(): number {
    let count = 0;
    for (const paths of this.#ephemerals.values()) count += paths.size;
    return count;
  }

  get ephemerals(): ReadonlyMap<bigint, HashOrder> {
    return this.#ephemerals;
  }

  /** Returns the znode at a path, or undefined if it does not exist. As on real servers, "" also means the root. */
  find(path: string): TreeNode | undefined {
    return path === '' ? this.#root : this.#nodes.get(path);
  }

  /** Returns the znode at a path. Throws a ZookeeperError with NO_NODE if it does not exist. */
  node(path: string): TreeNode {
    const node = this.find(path);
    if (node === undefined) throw new ZookeeperError('NO_NODE', path);
    return node;
  }

  /**
   * Returns the number of descendants of a znode. Both "/" and "" refer to the root, but the result for "" is one
   * higher, because it includes the root itself.
   */
  countBelow(path: string): number {
    const prefix = path === '/' ? path : `${path}/`;
    let count = 0;
    for (const one of this.#nodes.keys()) if (one !== path && one.startsWith(prefix)) count += 1;
    return count;
  }

  /** Iterates over a znode and all its descendants, with parents before their children. */
  *walk(path: string): Generator<readonly [path: string, node: TreeNode]> {
    // Use an explicit stack of paths instead of recursion, because clients can create arbitrarily deep trees.
    const ahead = [path];
    for (let at = ahead.pop(); at !== undefined; at = ahead.pop()) {
      const node = this.#nodes.get(at);
      if (node === undefined) continue;
      yield [at, node];
      const prefix = at === '/' ? at : `${at}/`;
      for (const name of [...node.children].sort().reverse()) ahead.push(prefix + name);
    }
  }

  /** Applies a validated write. Returns the event that triggers watches, or null if the write triggers none. */
  apply(txn: Txn, zxid: bigint, timeMs: number): TreeEvent | null {
    switch (txn.kind) {
      case 'create':
        return this.#create(txn.path, new TreeNode({ ...txn, zxid, timeMs }), zxid);
      case 'delete':
        return this.delete(txn.path, zxid);
      case 'set': {
        const node = this.node(txn.path);
        node.data = txn.data;
        node.version = txn.version;
        node.mzxid = zxid;
        node.mtimeMs = timeMs;
        return { type: 'changed', path: txn.path, acl: node.acl, parentAcl: [] };
      }
      case 'setAcl': {
        const node = this.node(txn.path);
        node.acl = txn.acl;
        node.aversion = txn.version;
        return null;
      }
      case 'check':
        return null;
    }
  }

  delete(path: string, zxid: bigint): TreeEvent {
    const node = this.node(path);
    const parent = this.node(parentOf(path));
    this.#nodes.delete(path);
    parent.removeChild(nameOf(path));
    parent.pzxid = zxid;
    this.#ephemerals.get(node.owner)?.delete(path);
    return { type: 'deleted', path, acl: node.acl, parentAcl: parent.acl };
  }

  /** Removes the set of ephemeral paths of a session that has ended. The znodes themselves are not deleted. */
  forgetOwner(owner: bigint): void {
    this.#ephemerals.delete(owner);
  }

  #create(path: string, node: TreeNode, zxid: bigint): TreeEvent {
    const parent = this.node(parentOf(path));
    parent.createdChildren += 1;
    parent.pzxid = zxid;
    parent.addChild(nameOf(path));
    this.#nodes.set(path, node);
    if (node.owner !== 0n && node.owner !== CONTAINER_OWNER) this.#ephemeralsOf(node.owner).add(path);
    return { type: 'created', path, acl: node.acl, parentAcl: parent.acl };
  }

  #ephemeralsOf(owner: bigint): HashOrder {
    const known = this.#ephemerals.get(owner);
    if (known !== undefined) return known;
    const made = new HashOrder(EPHEMERALS_CAPACITY);
    this.#ephemerals.set(owner, made);
    return made;
  }

  #addInitial(path: string, acl: readonly AccessEntry[]): TreeNode {
    const node = new TreeNode({ data: Buffer.alloc(0), acl, owner: 0n, zxid: 0n, timeMs: 0 });
    this.#nodes.set(path, node);
    if (path !== '/') this.#nodes.get(parentOf(path) || '/')?.addChild(nameOf(path));
    return node;
  }
}
