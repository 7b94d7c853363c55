import type { CommittedOffset } from '../../../../lib/cluster/TopicIdentity';
import type { ConnectorError } from '../../../../lib/common/errors';
import { keyOf } from '../../../../lib/common/partitionNames';
import type { NextOffset, TopicPartition } from '../../../../lib/common/types';
import { NO_EPOCH } from '../../../../lib/kafka/protocol/leaderEpoch';
import type { OffsetStore, CommittedOffsets, WriteOptions } from '../../../../lib/offsets/OffsetStore';

export function withoutEpoch(nextOffset: number): CommittedOffset {
  return { nextOffset, leaderEpoch: NO_EPOCH };
}

/** Stores committed in memory. Writes can be delayed and made to fail. */
export class MemoryOffsetStore implements OffsetStore {
  forgets = false;
  readonly stored = new Map<string, number | ConnectorError>();
  /** Each written position as "topic/partition=position", in order. */
  readonly writes: string[] = [];
  /** The options of each `write` call. */
  readonly calls: WriteOptions[] = [];
  /** The errors of these partitions, by key. */
  readonly failing = new Map<string, ConnectorError>();
  /** The error with which whole reads and writes reject. */
  rejection: Error | null = null;
  isClosed = false;
  #gate: Promise<void> = Promise.resolve();

  read(partitions: readonly TopicPartition[]): Promise<CommittedOffsets> {
    if (this.rejection !== null) return Promise.reject(this.rejection);
    const committedOffsetOf = (key: string): CommittedOffset | null | ConnectorError => {
      const stored = this.stored.get(key) ?? null;
      return typeof stored === 'number' ? withoutEpoch(stored) : stored;
    };
    return Promise.resolve(new Map(partitions.map(keyOf).map((key) => [key, committedOffsetOf(key)])));
  }

  async write(
    toCommit: readonly NextOffset[],
    options: WriteOptions,
  ): Promise<ReadonlyMap<string, ConnectorError>> {
    this.calls.push(options);
    for (const at of toCommit) this.writes.push(`${keyOf(at)}=${at.nextOffset}`);
    await this.#gate;
    if (this.rejection !== null) throw this.rejection;
    const errors = new Map<string, ConnectorError>();
    for (const at of toCommit) {
      const key = keyOf(at);
      const failure = this.failing.get(key);
      if (failure === undefined) this.stored.set(key, at.nextOffset);
      else errors.set(key, failure);
    }
    return errors;
  }

  close(): void {
    this.isClosed = true;
  }

  /** Writes do not finish until the returned function is called. */
  block(): () => void {
    let open = (): void => undefined;
    this.#gate = new Promise((resolve) => (open = resolve));
    return open;
  }
}
