import type { Message } from '../../../lib';

export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Entry {
  /**
   * How long the handler takes for this message. The time is chosen when the message is produced, so that it does not
   * depend on the order of delivery.
   */
  readonly workMs: number;
  readonly sentMs: number;
  /** When the handler first started on the message, and when it first finished. Each is Infinity until then. */
  begunMs: number;
  finishedMs: number;
  finishes: number;
}

export const isLive = (partition: number): boolean => partition % 2 === 1;

/** Records when each message was produced, and when and how often the handler processed it. */
export class Ledger {
  /** The entry of each message, indexed by partition and then by offset. */
  readonly #entries: Entry[][] = [];

  add(partition: number, workMs: number): void {
    const entry = { workMs, sentMs: Date.now(), begunMs: Infinity, finishedMs: Infinity, finishes: 0 };
    (this.#entries[partition] ??= []).push(entry);
  }

  begin({ partition, offset }: Message): Entry {
    const entry = this.#entries[partition]?.[offset];
    if (entry === undefined) throw new Error(`Partition ${partition} has no offset ${offset}`);
    entry.begunMs = Math.min(entry.begunMs, Date.now());
    return entry;
  }

  finish(entry: Entry): void {
    entry.finishedMs = Math.min(entry.finishedMs, Date.now());
    entry.finishes += 1;
  }

  get hasBacklogs(): boolean {
    return this.#entries.every((entries, partition) => isLive(partition) || entries.at(-1)?.finishes === 0);
  }

  get repeats(): number {
    return this.#entries.flat().reduce((sum, { finishes }) => sum + Math.max(0, finishes - 1), 0);
  }

  get unfinished(): number {
    return this.#entries.flat().filter(({ finishes }) => finishes === 0).length;
  }

  /** How long each message has waited for the handler, in one list that is ordered by partition and then by offset. */
  get waitsMs(): number[] {
    return this.#entries.flat().map(({ sentMs, begunMs }) => Math.min(begunMs, Date.now()) - sentMs);
  }

  perSecond({ fromMs, toMs }: Period): number {
    const finished = this.#entries
      .flat()
      .filter(({ finishedMs }) => finishedMs >= fromMs && finishedMs < toMs);
    return (1_000 * finished.length) / (toMs - fromMs);
  }

  /**
   * Returns the longest time that a message waited for the handler, counting only the part of a wait that falls within
   * one of `periods`. Considers only the odd-numbered ("live") partitions, which get a steady flow of messages instead
   * of a backlog.
   */
  longestLiveWaitMs(periods: readonly Period[]): number | null {
    const live = this.#entries.filter((_, partition) => isLive(partition)).flat();
    const waits = periods.flatMap(({ fromMs, toMs }) =>
      live.map(({ sentMs, begunMs }) => Math.min(begunMs, toMs) - Math.max(sentMs, fromMs)),
    );
    return waits.length === 0 ? null : Math.max(...waits);
  }
}
