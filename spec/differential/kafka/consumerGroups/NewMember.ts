import type { Fields, Value } from '../definitions/messageDefinition';
import type { Scene } from './Scene';
import { TOPIC } from './topics';

const API = 'ConsumerGroupHeartbeat';

/** Leaves out all that a member need not repeat. */
export const SHORT = { rebalanceTimeoutMs: -1, subscribedTopicNames: null, topicPartitions: null };
export const JOIN = { memberEpoch: 0, topicPartitions: [] };

/** A member with the protocol of KIP-848. It owns what it was last assigned. */
export class NewMember {
  readonly id: string;
  epoch = 0;
  owned: Value = [];
  readonly #scene: Scene;
  readonly #fields: Fields;

  constructor(scene: Scene, id: string, fields: Fields = {}) {
    this.id = id;
    this.#scene = scene;
    this.#fields = fields;
  }

  /** Sends a full request, and follows the response. */
  async beat(note: string, changes: Fields = {}): Promise<void> {
    const { errorCode, memberEpoch, assignment } = await this.send(note, changes);
    if (errorCode !== 0) return;
    this.epoch = Number(memberEpoch);
    this.owned = (assignment as Fields | null)?.['topicPartitions'] ?? this.owned;
  }

  /** The same, but as if the response were lost. */
  send(note: string, changes: Fields = {}, version = 1): Promise<Fields> {
    return this.#scene.request(API, version, `${this.id} ${note}`, this.request(changes));
  }

  /** Sends short requests, without recording them, until the coordinator has news. */
  untilNews(): Promise<void> {
    return this.#scene.until(`news for ${this.id}`, async () => {
      const { assignment, errorCode } = await this.#scene.look(API, 1, this.request(SHORT));
      return assignment !== null || errorCode !== 0;
    });
  }

  request(changes: Fields = {}): Fields {
    return {
      ...{ groupId: this.#scene.group, memberId: this.id, memberEpoch: this.epoch },
      ...{ rebalanceTimeoutMs: 60_000, subscribedTopicNames: [TOPIC], topicPartitions: this.owned },
      ...this.#fields,
      ...changes,
    };
  }
}

/** Three rounds are enough to revoke, release and assign. */
export async function settle(note: string, ...members: readonly NewMember[]): Promise<void> {
  for (const round of [1, 2, 3]) for (const member of members) await member.beat(`${note}, round ${round}`);
}
