import { HashOrder } from '../../util/HashOrder';
import type { AccessEntry } from '../acl/AccessEntry';
import type { JuteWriter } from '../protocol/JuteWriter';

/** The special owner value that marks a container znode inside the server. Clients see an ephemeralOwner of 0. */
export const CONTAINER_OWNER = -(2n ** 63n);

/** The initial bucket count of the Java HashSet in which a real server keeps the names of a znode's children. */
const CHILDREN_CAPACITY = 8;

/** The stat structure of a znode, as sent to clients. */
export interface NodeStat {
  readonly czxid: bigint;
  readonly mzxid: bigint;
  /** The creation time, in milliseconds since 1970. */
  readonly ctimeMs: number;
  readonly mtimeMs: number;
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
  readonly ephemeralOwner: bigint;
  readonly dataLength: number;
  readonly numChildren: number;
  readonly pzxid: bigint;
}

export interface NodeOrigin {
  readonly data: Buffer | null;
  readonly acl: readonly AccessEntry[];
  /** The owning session's id for an ephemeral znode, CONTAINER_OWNER for a container, and otherwise 0n. */
  readonly owner: bigint;
  readonly zxid: bigint;
  readonly timeMs: number;
}

export class TreeNode {
  data: Buffer | null;
  acl: readonly AccessEntry[];
  version = 0;
  aversion = 0;
  /**
   * How many children have ever been created under this znode. It is also the next sequence number for a sequential
   * child.
   */
  createdChildren = 0;
  mzxid: bigint;
  mtimeMs: number;
  pzxid: bigint;
  /** The owning session's id for an ephemeral znode, CONTAINER_OWNER for a container, and otherwise 0n. */
  readonly owner: bigint;
  readonly czxid: bigint;
  readonly ctimeMs: number;
  readonly #children = new HashOrder(CHILDREN_CAPACITY);

  constructor({ data, acl, owner, zxid, timeMs }: NodeOrigin) {
    this.data = data;
    this.acl = acl;
    this.owner = owner;
    this.czxid = this.mzxid = this.pzxid = zxid;
    this.ctimeMs = this.mtimeMs = timeMs;
  }

  get childCount(): number {
    return this.#children.size;
  }

  /** The names of the children, in the order in which a real server lists them (Java HashSet order). */
  get children(): readonly string[] {
    return this.#children.values();
  }

  addChild(name: string): void {
    this.#children.add(name);
  }

  removeChild(name: string): void {
    this.#children.delete(name);
  }

  stat(): NodeStat {
    return {
      czxid: this.czxid,
      mzxid: this.mzxid,
      ctimeMs: this.ctimeMs,
      mtimeMs: this.mtimeMs,
      version: this.version,
      // `cversion` counts the creations and deletions of children. The number of deletions is the number of children
      // ever created minus the number that still exist.
      cversion: this.createdChildren * 2 - this.childCount,
      aversion: this.aversion,
      ephemeralOwner: this.owner === CONTAINER_OWNER ? 0n : this.owner,
      dataLength: this.data?.length ?? 0,
      numChildren: this.childCount,
      pzxid: this.pzxid,
    };
  }
}

export function writeStat(stat: NodeStat, response: JuteWriter): void {
  response
    .int64(stat.czxid)
    .int64(stat.mzxid)
    .int64(BigInt(stat.ctimeMs))
    .int64(BigInt(stat.mtimeMs))
    .int32(stat.version)
    .int32(stat.cversion)
    .int32(stat.aversion)
    .int64(stat.ephemeralOwner)
    .int32(stat.dataLength)
    .int32(stat.numChildren)
    .int64(stat.pzxid);
}
