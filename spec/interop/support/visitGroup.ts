import { BrokerConnection, type BrokerAddress } from '../../support/produce/BrokerConnection';
import { ByteWriter, type ByteReader } from '../../support/produce/bytes';

const SESSION_MS = 30_000;
const LIMIT_MS = 90_000;
const API_KEYS = { JoinGroup: 11, LeaveGroup: 13, SyncGroup: 14 };

interface Visit {
  readonly kafka: string;
  readonly group: string;
  readonly subscription: Buffer;
}

/** Joins a group that has a leader, and leaves it again. Resolves with each "topic/partition" that it was given. */
export async function visitGroup(
  coordinator: BrokerAddress,
  { kafka, group, subscription }: Visit,
): Promise<string[]> {
  const connection = new BrokerConnection(coordinator, { timeoutMs: LIMIT_MS });
  const ask = async (
    api: keyof typeof API_KEYS,
    apiVersion: number,
    body: ByteWriter,
  ): Promise<ByteReader> => {
    const request = { apiKey: API_KEYS[api], apiVersion, body: body.toBuffer() };
    const response = await connection.ask({ ...request, read: (reader) => reader });
    if (apiVersion > 0) response.int32(); // throttle time
    const errorCode = response.int16();
    if (errorCode !== 0) throw new Error(`${api} has failed with error ${errorCode}`);
    return response;
  };
  try {
    const version = kafka.startsWith('0.') ? 0 : 2; // no version works on all releases
    const join = new ByteWriter().string(group).int32(SESSION_MS);
    if (version > 0) join.int32(SESSION_MS); // rebalance timeout
    join.string('').string('consumer').int32(1).string('range').bytes(subscription);
    const joined = await ask('JoinGroup', version, join);
    const generation = joined.int32();
    joined.string(); // assignor
    joined.string(); // leader
    const memberId = joined.string();

    const sync = new ByteWriter().string(group).int32(generation).string(memberId).int32(0);
    const synced = await ask('SyncGroup', 0, sync);
    await ask('LeaveGroup', 0, new ByteWriter().string(group).string(memberId));
    return readAssignment(synced);
  } finally {
    connection.close();
  }
}

function readAssignment(reader: ByteReader): string[] {
  if (reader.int32() === 0) return [];
  reader.int16(); // version
  const byTopic = reader.array(() => {
    const topic = reader.string();
    return reader.array(() => `${topic}/${reader.int32()}`);
  });
  return byTopic.flat();
}
