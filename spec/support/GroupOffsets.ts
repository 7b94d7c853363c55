import { BrokerConnection, type BrokerAddress } from './produce/BrokerConnection';
import { ByteWriter } from './produce/bytes';
import type { Request } from './produce/requests';
import { waitFor } from './waitFor';

const RESPONSE_MS = 10_000;
const LIMIT_MS = 90_000;

interface Coordinator extends BrokerAddress {
  readonly id: number;
}

/**
 * Reads and writes the offsets that a group has stored with its coordinator. This class has its own encoder, so it does
 * not depend on the code under test. Each call looks up the coordinator, and retries until the coordinator responds.
 */
export class GroupOffsets {
  readonly #brokers: readonly BrokerAddress[];
  readonly #group: string;

  /** @param brokers - the brokers to ask for the group's coordinator; any subset of the running brokers will do */
  constructor(brokers: readonly BrokerAddress[], group: string) {
    this.#brokers = brokers;
    this.#group = group;
  }

  coordinator(): Promise<Coordinator> {
    return waitFor(() => this.#findCoordinator(), {
      timeoutMs: LIMIT_MS,
      description: `the coordinator of ${this.#group}`,
    });
  }

  /** Resolves with the committed offset of a partition, or with -1 if there is none. */
  stored(topic: string, partition: number): Promise<number> {
    return this.#untilRight(fetchRequest(this.#group, topic, partition));
  }

  async store(topic: string, partition: number, nextOffset: number): Promise<void> {
    await this.#untilRight(commitRequest(this.#group, topic, partition, nextOffset));
  }

  async #findCoordinator(): Promise<Coordinator | null> {
    for (const broker of this.#brokers) {
      const found = await asked(broker, findRequest(this.#group)).catch(() => null);
      if (found !== null) return found;
    }
    return null;
  }

  async #untilRight(request: Request<number | null>): Promise<number> {
    const result = await waitFor(
      async () => {
        const value = await asked(await this.coordinator(), request);
        return value === null ? null : { value };
      },
      { timeoutMs: LIMIT_MS, description: `the response of the coordinator of ${this.#group}` },
    );
    return result.value;
  }
}

async function asked<T>(broker: BrokerAddress, request: Request<T>): Promise<T> {
  const connection = new BrokerConnection(broker, { timeoutMs: RESPONSE_MS });
  try {
    return await connection.ask(request);
  } finally {
    connection.close();
  }
}

/** Builds a FindCoordinator request. Its result is null if the response contains an error. */
function findRequest(group: string): Request<Coordinator | null> {
  return {
    apiKey: 10,
    apiVersion: 0,
    body: new ByteWriter().string(group).toBuffer(),
    read: (response) => {
      const errorCode = response.int16();
      const coordinator = { id: response.int32(), host: response.string(), port: response.int32() };
      return errorCode === 0 ? coordinator : null;
    },
  };
}

function fetchRequest(group: string, topic: string, partition: number): Request<number | null> {
  const body = new ByteWriter().string(group).int32(1).string(topic).int32(1).int32(partition);
  return {
    apiKey: 9,
    apiVersion: 1,
    body: body.toBuffer(),
    read: (response) => {
      if (response.int32() !== 1) return null; // a 3.9 broker that is not the coordinator lists no topics
      response.string();
      response.int32(); // one partition
      response.int32();
      const offset = response.int64();
      response.string(); // metadata
      return response.int16() === 0 ? offset : null;
    },
  };
}

function commitRequest(
  group: string,
  topic: string,
  partition: number,
  offset: number,
): Request<number | null> {
  const body = new ByteWriter().string(group).int32(-1).string('');
  body.int32(1).string(topic).int32(1).int32(partition).int64(offset).int64(-1).string('');
  return {
    apiKey: 8,
    apiVersion: 1,
    body: body.toBuffer(),
    read: (response) => {
      response.int32(); // one topic
      response.string();
      response.int32(); // one partition
      response.int32();
      return response.int16() === 0 ? offset : null;
    },
  };
}
