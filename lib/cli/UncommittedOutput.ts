import { ConnectorError } from '../common/errors';
import { keyOf, namesOf } from '../common/partitionNames';
import type { Message, NextOffset } from '../common/types';

/** The partitions in which `consume` has printed messages that are not committed yet. It fails if any remain. */
export class UncommittedOutput {
  /** The offset after each partition's last printed message. */
  readonly #ends = new Map<string, NextOffset>();

  printed({ topic, partition, offset }: Message): void {
    this.#ends.set(keyOf({ topic, partition }), { topic, partition, nextOffset: offset + 1 });
  }

  committed(offsets: readonly NextOffset[]): void {
    for (const at of offsets) {
      if (at.nextOffset >= (this.#ends.get(keyOf(at))?.nextOffset ?? 0)) this.#ends.delete(keyOf(at));
    }
  }

  assertNone(): void {
    if (this.#ends.size === 0) return;
    const names = namesOf([...this.#ends.values()]);
    const text = `printed messages of ${names} were not committed, so the group will get them again`;
    throw new ConnectorError('COMMIT_FAILED', text);
  }
}
