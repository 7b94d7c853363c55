import type { ZookeeperCode } from '../protocol/ZookeeperError';
import type { WriteType } from '../tree/Transaction';

/** One of the operations of a transaction. */
export interface RecordedPart {
  readonly type: WriteType;
  /** Full path. If a sequential node was created, the path includes its number. */
  readonly path: string;
  /** The data to write; null for none. */
  readonly data: string | null;
  readonly result: 'ok' | ZookeeperCode;
}

/** A write that a session has requested. */
export interface RecordedOperation extends RecordedPart {
  /** `performance.now()`. */
  readonly atMs: number;
  /** Such as "0x15c0ffee". */
  readonly sessionId: string;
  /** Id of the transaction; refused writes have one, too. */
  readonly zxid: bigint;
  /** The operations of a multi, whose `path` is that of the first one; otherwise empty. */
  readonly parts: readonly RecordedPart[];
}

const MAX_OPERATIONS = 200_000;
/** Total length of paths and data, in characters. */
const MAX_SIZE = 64 * 1024 * 1024;

/**
 * The writes since the start, the oldest first. Above 200,000 operations, or 64 Mi characters of paths and data, the
 * oldest are dropped until half of that limit is left.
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
      // The newest operation is always kept.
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
