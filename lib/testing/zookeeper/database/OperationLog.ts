import type { ZookeeperCode } from '../protocol/ZookeeperError';
import type { WriteType } from '../tree/Transaction';

/** A recorded ZooKeeper write to one znode, either on its own or as part of a multi. */
export interface RecordedPart {
  /** The type of the write, such as "create" or "set". */
  readonly type: WriteType;
  /** The full path of the znode. If a sequential znode was created, the path includes its sequence number. */
  readonly path: string;
  /** The data that the request wanted to write, as text, or null if it had no data. */
  readonly data: string | null;
  /** The outcome of the write: "ok" if it succeeded, and otherwise the name of the ZooKeeper error. */
  readonly result: 'ok' | ZookeeperCode;
}

/** A record of a ZooKeeper write that a session requested, whether it succeeded or failed. */
export interface RecordedOperation extends RecordedPart {
  /** The time at which the write was processed, as a `performance.now()` value. */
  readonly atMs: number;
  /** The id of the session that requested the write, such as "0x15c0ffee". */
  readonly sessionId: string;
  /** The ZooKeeper transaction id. Every write gets one, even if it fails. */
  readonly zxid: bigint;
  /**
   * The individual operations of a multi, or an empty list for any other write. A multi's own `path` is the path of its
   * first operation.
   */
  readonly parts: readonly RecordedPart[];
}

const MAX_OPERATIONS = 200_000;
/** The limit on the total length of all recorded paths and data, in characters. */
const MAX_SIZE = 64 * 1024 * 1024;

/**
 * Records ZooKeeper writes, oldest first. When the log exceeds 200,000 operations or 64 Mi characters of paths and
 * data, the oldest operations are dropped until it is within half of both limits.
 */
export class OperationLog {
  #operations: RecordedOperation[] = [];
  #size = 0;

  get all(): readonly RecordedOperation[] {
    return this.#operations;
  }

  add(operation: RecordedOperation): void {
    this.#operations.push(operation);
    this.#size += sizeOf(operation);
    if (this.#operations.length > MAX_OPERATIONS || this.#size > MAX_SIZE) this.#forget();
  }

  #forget(): void {
    const { length } = this.#operations;
    let size = 0;
    let first = length;
    for (const operation of [...this.#operations].reverse()) {
      size += sizeOf(operation);
      const isTooMuch = length - first >= MAX_OPERATIONS / 2 || size > MAX_SIZE / 2;
      // This loop goes from the newest operation to the oldest. Stop when keeping one more operation would exceed the
      // limits. The newest operation is always kept, however large it is.
      if (isTooMuch && first < length) break;
      this.#size = size;
      first -= 1;
    }
    this.#operations = this.#operations.slice(first);
  }
}

function sizeOf({ path, data, parts }: RecordedOperation): number {
  return [{ path, data }, ...parts].reduce((sum, one) => sum + one.path.length + (one.data?.length ?? 0), 0);
}
