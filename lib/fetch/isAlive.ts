import type { TopicPartition } from '../common/types';
import { withinTime } from '../common/withinTime';
import type { BrokerConnection } from '../kafka/connection/BrokerConnection';
import { listOffsetsRequest } from '../kafka/protocol/listOffsets';

const LIMIT_MS = 5_000;

/**
 * Whether a broker responds on a second connection while the first one is silent. Any response about the partition will
 * do.
 */
export async function isAlive(
  { topic, partition }: TopicPartition,
  connect: (signal: AbortSignal) => Promise<BrokerConnection>,
  signal: AbortSignal,
): Promise<boolean> {
  const late = (): Error => new Error(`no response within ${LIMIT_MS} ms`);
  try {
    await withinTime({ limitMs: LIMIT_MS, late, signal }, async (ending) => {
      const connection = await connect(ending);
      try {
        const { listOffsets: version } = connection.versions;
        const question = { topic, partition, time: 'largest' } as const;
        await connection.request(listOffsetsRequest(version, [question], 'read_uncommitted'), {
          signal: ending,
        });
      } finally {
        connection.close();
      }
    });
    return true;
  } catch {
    return false;
  }
}
