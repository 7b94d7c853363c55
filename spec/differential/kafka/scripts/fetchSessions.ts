import type { Fields, Value } from '../definitions/messageDefinition';
import type { Part } from '../definitions/PartReader';
import { recordSet } from '../records/sets';
import type { Script } from '../script';
import type { Stage } from '../Stage';
import { createTopic } from '../topics';
import { fillTopic } from './fetchLogs';
import { produceFields } from './produce';

const FIRST_VERSION = 7;
const SESSION = 'sessionId';

/** A consumer with a fetch session: it names its partitions once, and later only the changes. */
class Session {
  readonly #stage: Stage;
  readonly #version: number;
  /** 0 until the broker has assigned one. */
  #id = 0;

  constructor(stage: Stage, version: number) {
    this.#stage = stage;
    this.#version = version;
  }

  get id(): number {
    return this.#id;
  }

  async request(
    note: string,
    sessionEpoch: number,
    topics: readonly Value[],
    more: Fields = {},
  ): Promise<void> {
    const fields = { maxWaitMs: 0, minBytes: 0, sessionId: this.#id, sessionEpoch, topics, ...more };
    const response = await this.#stage.request(1, 'Fetch', this.#version, fields, {
      note,
      arrange: (parts) => parts.map((part) => this.#named(part)),
    });
    if (this.#id === 0) this.#id = Number(response[SESSION] ?? 0);
  }

  /** Session ids are random, so only compare whether there is one and whether it stays the same. */
  #named(part: Part): Part {
    if (part.field !== SESSION) return part;
    const id = part.bytes.readInt32BE();
    if (id === 0) return part;
    if (this.#id === 0) return { ...part, bytes: Buffer.from('<a new session>') };
    return id === this.#id ? { ...part, bytes: Buffer.from('<the session>') } : part;
  }
}

async function run(stage: Stage): Promise<void> {
  for (const version of stage.versions('Fetch').filter((one) => one >= FIRST_VERSION)) {
    const topic = `fetch-session-${version}`;
    const topicId = await createTopic(stage, topic, { assignment: [[1], [1]] });
    await fillTopic(stage, topic, 0, 1);
    const requested = (partition: number, fetchOffset: number): Value => {
      return { topic, topicId, partitions: [{ partition, fetchOffset, partitionMaxBytes: 1000 }] };
    };
    const add = async (partition: number): Promise<void> => {
      const fields = produceFields(topic, [[partition, recordSet(2, [{ value: 'new' }])]]);
      await stage.look(1, 'Produce', stage.newest('Produce'), fields);
    };
    const session = new Session(stage, version);
    await session.request('without a session', -1, [requested(0, 0)]);
    await session.request('new session', 0, [requested(0, 4), requested(1, 0)]);
    await session.request('no new messages', 1, []);
    await add(1);
    await session.request('new messages in one partition', 2, []);
    await session.request('at the same position again', 3, []);
    await session.request('at the next position', 4, [requested(1, 1)]);
    await session.request('back', 5, [requested(0, 1)]);
    const forgottenTopicsData = [{ topic, topicId, partitions: [0] }];
    await session.request('one partition forgotten', 6, [], { forgottenTopicsData });
    await add(0);
    await add(1);
    await session.request('new messages in the other partition', 7, []);
    await session.request('an old epoch', 3, []);
    await session.request('a future epoch', 12, []);
    await session.request('continues afterwards', 8, [requested(1, 99)]);
    await session.request('unknown', 1, [], { sessionId: session.id === 1 ? 2 : 1 });
    await session.request('end of the session', -1, [requested(0, 5)]);
    await session.request('after the end of the session', 9, []);
  }
}

export const fetchSessions: Script = { subject: 'Fetch with sessions', run };
