import { randomOf } from '../randomOf';

/** A response as the server sent it, before any corruption. */
export interface Response {
  /** The response's bytes, including the length prefix. */
  readonly frame: Buffer;
  /**
   * The request that this response answers, including its length prefix. Null for a ZooKeeper watch event or any other
   * frame without a request.
   */
  readonly request: Buffer | null;
  /** The previous response on the same connection, as the server sent it. Null for the first response. */
  readonly previous: Buffer | null;
}

/** What a test proxy sends to the client in place of a server's response. */
export interface Corrupted {
  readonly bytes: Buffer;
  /**
   * How the proxy sends `bytes` and continues:
   * - `go-on`: sends them, and keeps forwarding responses.
   * - `end`: sends them, and closes the connection.
   * - `silence`: sends them, and then sends nothing more.
   * - `hold`: holds them back until it has sent the next response.
   */
  readonly then: 'go-on' | 'end' | 'silence' | 'hold';
}

/** One way to damage a response. */
export interface Corruption {
  readonly kind: string;
  /** How often this corruption is picked relative to the others: 2 means twice as often as 1. Default: 1. */
  readonly weight?: number;
  /** Whether the corrupted response may still look valid, in which case no client could detect the corruption. */
  readonly isPlausible?: boolean;
  /** Returns the corrupted response, or null if this corruption does not apply to the response. */
  apply(response: Response, chance: Chance): Corrupted | null;
}

/** A seeded random generator. The same seed always gives the same choices. */
export class Chance {
  readonly #next: () => number;

  constructor(seed: number) {
    this.#next = randomOf(seed);
  }

  /** Returns a random integer from 0 to `end` - 1. */
  below(end: number): number {
    return Math.floor(this.#next() * end);
  }

  between(from: number, end: number): number {
    return from + this.below(Math.max(1, end - from));
  }

  isTrue(share: number): boolean {
    return this.#next() < share;
  }

  of<T>(list: readonly T[]): T {
    const one = list[this.below(list.length)];
    if (one === undefined) throw new Error('the list is empty');
    return one;
  }

  bytes(count: number): Buffer {
    return Buffer.from(Array.from({ length: count }, () => this.below(256)));
  }

  shuffled<T>(list: readonly T[]): T[] {
    return list
      .map((item) => ({ item, key: this.#next() }))
      .sort((a, b) => a.key - b.key)
      .map(({ item }) => item);
  }
}

/** Picks corruptions in random order, like cards from a shuffled deck that has `weight` copies of each corruption. */
export class Deck {
  readonly #round: readonly Corruption[];
  readonly #chance: Chance;
  #cards: Corruption[] = [];

  constructor(corruptions: readonly Corruption[], chance: Chance) {
    this.#round = corruptions.flatMap((one) => new Array<Corruption>(one.weight ?? 1).fill(one));
    this.#chance = chance;
  }

  /**
   * Applies the first corruption in the deck that is applicable to `response`, and removes it from the deck.
   * Corruptions that are not applicable stay in the deck for later responses.
   */
  deal(response: Response): { readonly kind: string; readonly corrupted: Corrupted } | null {
    for (let round = 0; round < 2; round += 1) {
      for (const [index, card] of this.#cards.entries()) {
        const corrupted = card.apply(response, this.#chance);
        if (corrupted === null) continue;
        this.#cards.splice(index, 1);
        return { kind: card.kind, corrupted };
      }
      this.#cards.push(...this.#chance.shuffled(this.#round));
    }
    return null;
  }
}

/** Copies `frame`, lets `change` modify the copy, and returns the copy. */
export function changed(frame: Buffer, change: (copy: Buffer) => void): Buffer {
  const copy = Buffer.from(frame);
  change(copy);
  return copy;
}

export function ints(...values: readonly number[]): Buffer {
  const bytes = Buffer.alloc(4 * values.length);
  values.forEach((value, index) => bytes.writeInt32BE(value | 0, 4 * index));
  return bytes;
}

/** Joins the parts into a frame with the correct length prefix. */
export function framed(...parts: readonly Buffer[]): Buffer {
  const body = Buffer.concat(parts);
  return Buffer.concat([ints(body.length), body]);
}

export function goOn(bytes: Buffer): Corrupted {
  return { bytes, then: 'go-on' };
}
