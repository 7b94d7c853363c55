import { delay } from '../../../../lib/common/delay';
import type { Draw } from '../../../support/Draw';
import type { Fact } from '../check/History';
import { HOT_KEY, type GapKind } from '../plan/Schedule';
import type { Servers } from './World';

const MAX_PAUSE_MS = 400;
const GAP_SHARE = 0.6;
const COLD_KEYS = 50;

/** Writes messages with unique values to random partitions. */
export class Load {
  /** The number of partitions of each topic that exists. */
  readonly topics = new Map<string, number>();
  /** The first offset of each write, by partition. */
  readonly #starts = new Map<string, number[]>();
  readonly #servers: Servers;
  readonly #draw: Draw;
  readonly #record: (fact: Fact) => void;
  readonly #gapsOf: (topic: string) => readonly GapKind[];
  #count = 0;

  constructor(
    servers: Servers,
    draw: Draw,
    record: (fact: Fact) => void,
    gapsOf: (topic: string) => readonly GapKind[] = () => [],
  ) {
    this.#gapsOf = gapsOf;
    this.#servers = servers;
    this.#draw = draw;
    this.#record = record;
  }

  async run(signal: AbortSignal, hasHotKey = false): Promise<void> {
    const draw = this.#draw;
    const nextKey = hasHotKey ? () => (draw.chance(0.5) ? HOT_KEY : `k${draw.number(COLD_KEYS)}`) : undefined;
    while (!signal.aborted) {
      const [topic, partitions] = draw.one([...this.topics]);
      // The occasional large burst fills the members' fetch queues. Ignore errors, because a write may fail while
      // servers are down.
      await this.write(topic, draw.number(partitions), draw.one([1, 2, 5, 8, 30]), nextKey).catch(
        () => undefined,
      );
      await delay(draw.number(MAX_PAUSE_MS), signal);
    }
  }

  /**
   * Writes and records `count` messages, sometimes with an offset gap. Resolves with the offset of the first message.
   */
  async write(
    topic: string,
    partition: number,
    count: number,
    nextKey = (): string => `k${this.#draw.number(4)}`,
  ): Promise<number> {
    const messages = Array.from({ length: count }, () => ({
      key: nextKey(),
      value: `v${(this.#count += 1)}`,
    }));
    const gaps = this.#gapsOf(topic);
    const gap = gaps.length > 0 && this.#draw.chance(GAP_SHARE) ? this.#draw.one(gaps) : null;
    // Put a compaction gap before the messages, because compaction never removes a log's last message. Put the other
    // kinds of gap after the messages, because a log can end with a transaction marker.
    if (gap === 'compacted') this.leaveGap(gap, topic, partition);
    const first = await this.#servers.produce(topic, partition, messages, this.#draw.chance(0.2));
    const name = `${topic}/${partition}`;
    this.#starts.set(name, [...(this.#starts.get(name) ?? []), first]);
    for (const [index, { value }] of messages.entries()) {
      this.#record({ type: 'produced', partition: name, offset: first + index, value });
    }
    if (gap !== null && gap !== 'compacted') this.leaveGap(gap, topic, partition);
    return first;
  }

  leaveGap(kind: GapKind, topic: string, partition: number): void {
    const { leaveGap } = this.#servers;
    if (leaveGap === undefined) throw new Error('Real servers cannot play gaps');
    this.#record({
      type: 'gap',
      kind,
      partition: `${topic}/${partition}`,
      ...leaveGap(kind, topic, partition),
    });
  }

  /** Returns the end offset that the partition's log would have without its last `writes` writes. */
  endWithout(writes: number, partition: string): number {
    return this.#starts.get(partition)?.at(-writes) ?? 0;
  }
}
