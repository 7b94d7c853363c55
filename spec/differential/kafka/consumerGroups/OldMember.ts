import { ByteWriter } from '../../../support/produce/bytes';
import { type Fields, textOf } from '../definitions/messageDefinition';
import type { Scene } from './Scene';
import { TOPIC } from './topics';

export const ALL_PARTITIONS = [0, 1, 2, 3, 4];
/** The last version in which a member joins without asking for an id first. */
const WITHOUT_ID = 3;

/** A cooperative member with the classic protocol. It owns what it was last assigned. */
export class OldMember {
  id: string;
  generation = -1;
  owned: readonly number[] = [];
  readonly #scene: Scene;
  readonly #name: string;
  readonly #instanceId: string | null;

  /** A dynamic member has its name as its id, which only groups of KIP-848 accept. */
  constructor(scene: Scene, name: string, instanceId: string | null = null) {
    this.id = instanceId === null ? name : '';
    this.#scene = scene;
    this.#name = name;
    this.#instanceId = instanceId;
  }

  /** Starts a classic group, and assigns itself all partitions. */
  async found(changes: Fields = {}, assignment = assignmentOf(ALL_PARTITIONS)): Promise<void> {
    await this.joinWithoutId(changes);
    await this.sync('as the leader', {
      protocolType: changes['protocolType'] ?? 'consumer',
      assignments: [{ memberId: this.id, assignment }],
    });
  }

  /** Not recorded, since the id is random. */
  async joinWithoutId(changes: Fields = {}): Promise<void> {
    const version = this.#instanceId === null ? WITHOUT_ID : 9;
    this.#follow(
      await this.#scene.look('JoinGroup', version, this.joinRequest({ memberId: '', ...changes })),
    );
    this.#scene.stage.names.add(`id of ${this.#name}`, this.id);
  }

  async join(note: string, changes: Fields = {}, version = 9): Promise<void> {
    this.#follow(
      await this.#scene.request('JoinGroup', version, `${this.#name} ${note}`, this.joinRequest(changes)),
    );
  }

  async sync(note: string, changes: Fields = {}, version = 5): Promise<void> {
    const protocol = { protocolType: 'consumer', protocolName: 'cooperative-sticky' };
    const { errorCode, assignment } = await this.#request('SyncGroup', version, note, {
      ...protocol,
      ...changes,
    });
    if (errorCode === 0 && Buffer.isBuffer(assignment)) this.owned = partitionsIn(assignment);
  }

  /** A heartbeat, and a join if that asks for one. */
  async step(note: string): Promise<void> {
    if ((await this.beat(note))['errorCode'] === 0) return;
    await this.join(note);
    await this.sync(note);
  }

  beat(note: string, changes: Fields = {}): Promise<Fields> {
    return this.#request('Heartbeat', 4, note, changes);
  }

  joinRequest(changes: Fields = {}): Fields {
    return {
      ...this.#identity,
      ...{ protocolType: 'consumer', sessionTimeoutMs: 60_000, rebalanceTimeoutMs: 60_000 },
      protocols: [{ name: 'cooperative-sticky', metadata: subscriptionOf(1, this.owned) }],
      ...changes,
    };
  }

  get #identity(): Fields {
    return { groupId: this.#scene.group, memberId: this.id, groupInstanceId: this.#instanceId };
  }

  #request(api: string, version: number, note: string, fields: Fields): Promise<Fields> {
    return this.#scene.request(api, version, `${this.#name} ${note}`, {
      ...this.#identity,
      generationId: this.generation,
      ...fields,
    });
  }

  #follow({ errorCode, memberId, generationId }: Fields): void {
    if (errorCode !== 0) return;
    this.id = textOf(memberId);
    this.generation = Number(generationId);
  }
}

/** Version 0 cannot say what the member owns. */
export function subscriptionOf(version: 0 | 1, owned: readonly number[] = []): Buffer {
  const writer = new ByteWriter().int16(version).int32(1).string(TOPIC).bytes(Buffer.from('user data'));
  return (version === 0 ? writer : withPartitions(writer, owned)).toBuffer();
}

export function assignmentOf(partitions: readonly number[], userData = ''): Buffer {
  return withPartitions(new ByteWriter().int16(0), partitions).bytes(Buffer.from(userData)).toBuffer();
}

function withPartitions(writer: ByteWriter, partitions: readonly number[]): ByteWriter {
  writer.int32(1).string(TOPIC).int32(partitions.length);
  for (const partition of partitions) writer.int32(partition);
  return writer;
}

/** Of the only topic. */
function partitionsIn(assignment: Buffer): number[] {
  const countAt = 8 + TOPIC.length;
  if (assignment.length < countAt + 4) return [];
  return Array.from({ length: assignment.readInt32BE(countAt) }, (_, n) =>
    assignment.readInt32BE(countAt + 4 + 4 * n),
  );
}
