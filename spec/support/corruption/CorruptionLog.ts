import type { Corrupted } from './corruption';

const SHOWN_BYTES = 96;
const SHOWN = 12;

interface Entry {
  readonly kind: string;
  readonly link: LoggedLink;
  /** The position of the response's first byte in the data sent on the connection. */
  readonly atByte: number;
  readonly corrupted: Corrupted;
  isRead: boolean;
}

/** One connection of the process under test. */
export interface LoggedLink {
  readonly number: number;
  readonly port: number;
  /** The number of bytes passed to the network so far. */
  sentBytes: number;
}

/**
 * Records the corrupted responses that were sent. A response counts as delivered only if the process under test has
 * read at least its first byte. That process reports how many bytes it has read from each connection.
 */
export class CorruptionLog {
  /** The number of delivered responses, by kind. */
  readonly delivered = new Map<string, number>();
  deliveredCount = 0;
  readonly #seed: number;
  readonly #entries: Entry[] = [];
  /** The connections by client port, oldest first. A port can have several connections, because the OS reuses ports. */
  readonly #links = new Map<number, LoggedLink[]>();
  #linkCount = 0;

  constructor(seed: number) {
    this.#seed = seed;
  }

  connected(port: number): LoggedLink {
    const link = { number: (this.#linkCount += 1), port, sentBytes: 0 };
    this.#links.set(port, [...(this.#links.get(port) ?? []), link]);
    return link;
  }

  sent(link: LoggedLink, kind: string, corrupted: Corrupted): void {
    this.#entries.push({ kind, link, atByte: link.sentBytes, corrupted, isRead: false });
  }

  /** Called when the process under test has closed its connection from `port`, after reading this many bytes. */
  wasRead(port: number, bytes: number): void {
    const link = this.#links.get(port)?.shift();
    for (const entry of this.#entries) {
      if (entry.link !== link || entry.isRead || entry.atByte >= bytes) continue;
      entry.isRead = true;
      this.deliveredCount += 1;
      this.delivered.set(entry.kind, (this.delivered.get(entry.kind) ?? 0) + 1);
    }
  }

  /** Describes the run for an error message: the seed that repeats it, and the last corrupted responses. */
  describe(): string {
    const last = this.#entries.slice(-SHOWN).map(({ kind, link, corrupted: { bytes, then } }) => {
      const hex = bytes.subarray(0, SHOWN_BYTES).toString('hex') + (bytes.length > SHOWN_BYTES ? '…' : '');
      return `  connection ${link.number}: ${kind}, ${bytes.length} bytes, then ${then}: ${hex}`;
    });
    return [
      `Seed ${this.#seed}; ${this.#entries.length} corrupted responses sent, ${this.deliveredCount} delivered. The last ones:`,
      ...last,
    ].join('\n');
  }
}
