import { withoutIndices, type Piece } from '../Comparison';
import type { BrokerAddress } from '../../support/cluster/clusterFiles';
import type { Part } from './definitions/PartReader';

/** The brokers use this machine's clock. No time that a script writes is near the present. */
const CLOCK_MARGIN_MS = 600_000;

/** Suffixes of field names that give the reason why the field is not compared. */
export const CLOCK = ' (depends on the clock)';
export const OTHER_ENCODER = ' (depends on the compressor)';

/** Random ids of clusters and topics in text form. */
const RANDOM_ID = /[\w-]{22}/g;
const UUID_LENGTH = 36;
const UUID = /[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g;

/** The value that a field must have in this cluster, and the name that replaces it in every cluster. */
export interface Expected {
  readonly bytes: Buffer;
  readonly name: string;
}

/** Replaces values that differ between clusters, such as ports and random ids, with names. */
export class KnownNames {
  readonly #brokers: readonly BrokerAddress[];
  readonly #isControllerRandom: boolean;
  /** Names by value, with each byte as one character. */
  readonly #known = new Map<string, string>();
  /** Replacements for UUIDs, such as those in member ids. They are numbered in order of appearance. */
  readonly #uuids = new Map<string, string>();
  /** Number of replacements, by field name without indices. */
  readonly mapped = new Map<string, number>();

  /** @param isControllerRandom - brokers without ZooKeeper name a random broker as the controller */
  constructor(brokers: readonly BrokerAddress[], isControllerRandom: boolean) {
    this.#isControllerRandom = isControllerRandom;
    this.#brokers = brokers;
  }

  /** Gives this value a name, which replaces it in all later fields. */
  add(name: string, bytes: Buffer | string): void {
    this.#known.set(Buffer.from(bytes).toString('latin1'), `<${name}>`);
  }

  /** Replaces all known values in a text. */
  inText(text: string): string {
    return text.replaceAll(RANDOM_ID, (id) => this.#known.get(id) ?? id);
  }

  /** @param expected - by field name without indices */
  translate({ field, bytes }: Part, expected: Readonly<Record<string, Expected>> = {}): Piece {
    const plain = withoutIndices(field);
    const wanted = expected[plain];
    if (wanted?.bytes.equals(bytes)) return this.#name(field, Buffer.from(`<${wanted.name}>`));
    if (plain.endsWith('port') && bytes.length === 4) {
      const broker = this.#brokers.find(({ port }) => port === bytes.readInt32BE());
      if (broker !== undefined) return this.#name(field, Buffer.from(`<port of broker ${broker.id}>`));
    }
    if (this.#isRandomController(plain, bytes)) return this.#name(field, Buffer.from('<any broker>'));
    if (bytes.length === 8 && Math.abs(Number(bytes.readBigInt64BE()) - Date.now()) < CLOCK_MARGIN_MS) {
      return { field: field + CLOCK, bytes };
    }
    const known = this.#known.get(bytes.toString('latin1'));
    const translated = known === undefined ? this.#number(bytes) : Buffer.from(known);
    return translated === bytes ? { field, bytes } : this.#name(field, translated);
  }

  #isRandomController(field: string, bytes: Buffer): boolean {
    if (!this.#isControllerRandom || field !== 'controllerId') return false;
    return this.#brokers.some(({ id }) => id === bytes.readInt32BE());
  }

  #number(bytes: Buffer): Buffer {
    if (bytes.length < UUID_LENGTH) return bytes;
    const text = bytes.toString('latin1');
    const numbered = text.replaceAll(UUID, (uuid) => {
      const name = this.#uuids.get(uuid) ?? `<uuid ${this.#uuids.size + 1}>`;
      this.#uuids.set(uuid, name);
      return name;
    });
    return numbered === text ? bytes : Buffer.from(numbered, 'latin1');
  }

  #name(field: string, bytes: Buffer): Piece {
    const plain = withoutIndices(field);
    this.mapped.set(plain, (this.mapped.get(plain) ?? 0) + 1);
    return { field, bytes };
  }
}
