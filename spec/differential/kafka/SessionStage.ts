import type { Fields, Value } from './definitions/messageDefinition';
import type { Part } from './definitions/PartReader';
import type { Stage } from './Stage';

const SESSION = 'sessionId';

/** A consumer with a fetch session at broker 1: it names its partitions once, and later only the changes. */
export class SessionStage {
  readonly #stage: Stage;
  readonly #version: number;
  /** 0 until the broker has assigned one. */
  #id = 0;

  constructor(stage: Stage, version: number) {
    this.#stage = stage;
    this.#version = version;
  }

  async request(
    note: string,
    sessionEpoch: number,
    topics: readonly Value[],
    more: Fields = {},
    version = this.#version,
  ): Promise<void> {
    const fields = { maxWaitMs: 0, minBytes: 0, sessionId: this.#id, sessionEpoch, topics, ...more };
    const response = await this.#stage.request(1, 'Fetch', version, fields, {
      note,
      arrange: (parts) => parts.map((part) => this.#named(part)),
    });
    if (sessionEpoch === 0) this.#id = Number(response[SESSION] ?? 0);
  }

  /** Session ids are random, so only compare whether there is one and whether it stays the same. */
  #named(part: Part): Part {
    if (part.field !== SESSION) return part;
    const id = part.bytes.readInt32BE();
    if (id === 0) return part;
    return { ...part, bytes: Buffer.from(id === this.#id ? '<the session>' : '<a new session>') };
  }
}
