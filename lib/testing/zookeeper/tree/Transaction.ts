import { requireAccess } from '../acl/access';
import type { AccessEntry, AccessId } from '../acl/AccessEntry';
import type { JuteWriter } from '../protocol/JuteWriter';
import { ZookeeperError } from '../protocol/ZookeeperError';
import type { ZookeeperRelease } from '../protocol/ZookeeperRelease';
import type { DataTree, Txn, TxnResult } from './DataTree';

/** Kind of a write that a session has requested. */
export type WriteType = 'create' | 'set' | 'delete' | 'setAcl' | 'check' | 'multi';

/** One change of one node, as a client requests it. */
export interface WriteRequest {
  readonly type: Exclude<WriteType, 'multi'>;
  readonly path: string;
  /** The data to write; null for none. */
  readonly data: Buffer | null;
  /** Type of the result in the response to a multi. */
  readonly resultType: number;
  /** @throws ZookeeperError if the change is refused */
  prepare(transaction: Transaction): Txn;
  writeResult(result: TxnResult, response: JuteWriter): void;
}

/** The client that requests a change. */
export interface Author {
  readonly sessionId: bigint;
  readonly ids: readonly AccessId[];
  /** True if the client has moved its session to another server. */
  readonly hasMoved: boolean;
}

/** A node as it will be after the changes that were prepared before. */
export interface PreparedNode {
  readonly version: number;
  readonly aversion: number;
  readonly createdChildren: number;
  readonly childCount: number;
  readonly acl: readonly AccessEntry[];
  readonly owner: bigint;
}

/** Prepares the changes of one transaction. Nothing is applied until all of them have been checked. */
export class Transaction {
  readonly release: ZookeeperRelease;
  readonly author: Author;
  readonly #tree: DataTree;
  /** Nodes that earlier changes of this transaction will create or change; null for those that they will delete. */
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

  /** @throws NO_NODE */
  node(path: string): PreparedNode {
    const node = this.find(path);
    if (node === undefined) throw new ZookeeperError('NO_NODE', path);
    return node;
  }

  /** Notes that the node will be created or changed. */
  prepare(path: string, node: PreparedNode, changes: Partial<PreparedNode> = {}): void {
    const { version, aversion, createdChildren, childCount, acl, owner } = node;
    this.#prepared.set(path, { version, aversion, createdChildren, childCount, acl, owner, ...changes });
  }

  /** Notes that the node will be deleted. */
  prepareDeletion(path: string): void {
    this.#prepared.set(path, null);
  }

  /** @throws NO_AUTH */
  requireAccess(node: PreparedNode, permission: number, path: string): void {
    requireAccess(node.acl, permission, this.author.ids, path);
  }
}

/**
 * The version after the current one.
 *
 * @param expected - -1 for any
 * @throws BAD_VERSION
 */
export function nextVersion(current: number, expected: number, path: string): number {
  if (expected !== -1 && expected !== current) throw new ZookeeperError('BAD_VERSION', path);
  return (current + 1) | 0;
}
