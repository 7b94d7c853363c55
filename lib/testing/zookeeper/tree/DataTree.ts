import { HashOrder } from '../../util/HashOrder';
import { type AccessEntry, OPEN, READ_ONLY } from '../acl/AccessEntry';
import { ZookeeperError } from '../protocol/ZookeeperError';
import type { ZookeeperRelease } from '../protocol/ZookeeperRelease';
import { nameOf, parentOf } from './paths';
import { CONTAINER_OWNER, type NodeStat, TreeNode } from './TreeNode';

/** A change that was checked, with everything needed to apply it. */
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

/** The result of a change. */
export interface TxnResult {
  readonly path: string;
  /** Null if the response has no stat. */
  readonly stat: NodeStat | null;
}

/** A change that watches are notified of. */
export interface TreeEvent {
  readonly type: 'created' | 'deleted' | 'changed';
  readonly path: string;
  /** Access list of the node. */
  readonly acl: readonly AccessEntry[];
  readonly parentAcl: readonly AccessEntry[];
}

/** Initial number of buckets of Java's HashSet. */
const EPHEMERALS_CAPACITY = 16;

/** All nodes. Changes are applied without checks; Transaction checks them first. */
export class DataTree {
  readonly #nodes = new Map<string, TreeNode>();
  readonly #root: TreeNode;
  /** Paths by the session that owns them. Like real servers, this keeps empty sets. */
  readonly #ephemerals = new Map<bigint, HashOrder>();

  constructor(release: ZookeeperRelease) {
    this.#root = this.#addInitial('/', OPEN);
    this.#addInitial('/zookeeper', OPEN);
    this.#addInitial('/zookeeper/quota', OPEN);
    // Real servers set this list with version -1.
    if (release === '3.8') this.#addInitial('/zookeeper/config', READ_ONLY).aversion = -1;
  }

  /** Number of nodes as real servers count them, which includes the root twice. */
  get countedNodes(): number {
    return this.#nodes.size + 1;
  }

  /** Total size of paths and data, as real servers estimate it. */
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

  /** Like real servers, this accepts "" for the root. */
  find(path: string): TreeNode | undefined {
    return path === '' ? this.#root : this.#nodes.get(path);
  }

  /** @throws NO_NODE */
  node(path: string): TreeNode {
    const node = this.find(path);
    if (node === undefined) throw new ZookeeperError('NO_NODE', path);
    return node;
  }

  /** Number of nodes below the path, at any depth. Below "", which also means the root, "/" counts, too. */
  countBelow(path: string): number {
    const prefix = path === '/' ? path : `${path}/`;
    let count = 0;
    for (const one of this.#nodes.keys()) if (one !== path && one.startsWith(prefix)) count += 1;
    return count;
  }

  /** The node and everything below it. Parents come before their children. */
  *walk(path: string): Generator<readonly [path: string, node: TreeNode]> {
    // The last path is next. Not recursive, because clients can create trees of any depth.
    const ahead = [path];
    for (let at = ahead.pop(); at !== undefined; at = ahead.pop()) {
      const node = this.#nodes.get(at);
      if (node === undefined) continue;
      yield [at, node];
      const prefix = at === '/' ? at : `${at}/`;
      for (const name of [...node.children].sort().reverse()) ahead.push(prefix + name);
    }
  }

  /** Applies a change. Returns the event for watches, or null. */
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

  /** Removes the empty set of a session that has ended. */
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
