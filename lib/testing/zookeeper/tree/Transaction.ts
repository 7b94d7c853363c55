import { requireAccess } from '../acl/access';
import type { AccessEntry, AccessId } from '../acl/AccessEntry';
import type { JuteWriter } from '../protocol/JuteWriter';
import { ZookeeperError } from '../protocol/ZookeeperError';
import type { ZookeeperRelease } from '../protocol/ZookeeperRelease';
import type { DataTree, Txn, TxnResult } from './DataTree';

/** The type of a ZooKeeper write operation. */
export type WriteType = 'create' | 'set' | 'delete' | 'setAcl' | 'check' | 'multi';

/** A parsed client request to write a single znode. */
export interface WriteRequest {
  readonly type: Exclude<WriteType, 'multi'>;
  readonly path: string;
  /** The data to write, or null if the request has no data. */
  readonly data: Buffer | null;
  /** The op code that identifies this operation's result in a multi response. */
  readonly resultType: number;
  /**
   * Validates the write, and returns the change to apply to the tree.
   * @throws ZookeeperError if the write is rejected
   */
  prepare(transaction: Transaction): Txn;
  writeResult(result: TxnResult, response: JuteWriter): void;
}

/** The client that requested a write. */
export interface Author {
  readonly sessionId: bigint;
  readonly ids: readonly AccessId[];
  /** True if the client has moved its session to another server. */
  readonly hasMoved: boolean;
}

/** The state that a znode will have once the earlier writes of the current transaction are applied. */
export interface PreparedNode {
  readonly version: number;
  readonly aversion: number;
  readonly createdChildren: number;
  readonly childCount: number;
  readonly acl: readonly AccessEntry[];
  readonly owner: bigint;
}

/**
 * Validates the writes of one transaction, each against the state that the earlier writes will produce. Nothing is
 * applied to the tree until all writes have passed.
 */
export class Transaction {
  readonly release: ZookeeperRelease;
  readonly author: Author;
  readonly #tree: DataTree;
  /**
   * The future state of each znode that this transaction has touched so far, by path. Null means that it will be
   * deleted.
   */
  readonly #prepared = new Map<string, PreparedNode | null>();

  constructor(release: ZookeeperRelease, tree: DataTree, author: Author) {
    this.release = release;
    this.#tree = tree;
    this.author = author;
  }

  find(path: string): PreparedNode | undefined {
    const prepared = this.#prepared.get(path);
    return prepared === undefined ? this.#tree.find(path) : (prepared ?? undefined);
  }

  /** Returns a znode as this transaction sees it. Throws a ZookeeperError with NO_NODE if it does not exist. */
  node(path: string): PreparedNode {
    const node = this.find(path);
    if (node === undefined) throw new ZookeeperError('NO_NODE', path);
    return node;
  }

  /** Records that this transaction will create or change a znode. */
  prepare(path: string, node: PreparedNode, changes: Partial<PreparedNode> = {}): void {
    const { version, aversion, createdChildren, childCount, acl, owner } = node;
    this.#prepared.set(path, { version, aversion, createdChildren, childCount, acl, owner, ...changes });
  }

  /** Records that this transaction will delete a znode. */
  prepareDeletion(path: string): void {
    this.#prepared.set(path, null);
  }

  /** Throws a ZookeeperError with NO_AUTH unless the requesting client has the permission on the znode. */
  requireAccess(node: PreparedNode, permission: number, path: string): void {
    requireAccess(node.acl, permission, this.author.ids, path);
  }
}

/**
 * Checks a znode's version against the version in a request, and returns the incremented version.
 * @param expected - the version that the znode must have, or -1 to accept any version
 * @throws ZookeeperError with BAD_VERSION if the versions differ
 */
export function nextVersion(current: number, expected: number, path: string): number {
  if (expected !== -1 && expected !== current) throw new ZookeeperError('BAD_VERSION', path);
  return (current + 1) | 0;
}
