import type { Corrupted } from './corruption';

const SHOWN_BYTES = 96;
const SHOWN = 12;

interface Entry {
  readonly kind: string;
  readonly link: LoggedLink;
  /** The number of bytes that had been sent on the connection before this corrupted response. */
  readonly atByte: number;
  readonly corrupted: Corrupted;
  isRead: boolean;
}

/** One connection of the process under test. */
export interface LoggedLink {
  readonly number: number;
  readonly port: number;
  /** The number of bytes sent to the process under test on this connection so far. */
  sentBytes: number;
}

/**
 * Records the corrupted responses that a proxy has sent to the process under test. A response counts as delivered only
 * once that process reports that it has read at least the response's first byte.
 */
export class CorruptionLog {
  /** The number of corrupted responses that the process under test has read, by kind of corruption. */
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

  /**
   * Records that the process under test read `bytes` bytes on the connection from client port `port`, and then closed
   * it. The corrupted responses that start within those bytes now count as delivered.
   */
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
