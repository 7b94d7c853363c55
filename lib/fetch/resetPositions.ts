import type { ConnectorError } from '../common/errors';
import type { Events } from '../common/events';
import { keyOf } from '../common/partitionNames';
import type { ResolvedConfig } from '../config/configTable';
import type { BrokerConnection } from '../kafka/connection/BrokerConnection';
import { NONE } from '../kafka/protocol/errorCodes';
import { listOffsetsRequest } from '../kafka/protocol/listOffsets';
import type { PartitionTopicInfo } from '../stream/PartitionTopicInfo';
import { partitionFailure } from './fetchErrors';

/**
 * Looks up the start of partitions whose position is unknown or out of range (`auto.offset.reset`). Returns the errors
 * of those for which the broker returned no offset.
 */
export async function resetPositions(
  infos: readonly PartitionTopicInfo[],
  connection: BrokerConnection,
  { broker, config, events }: { broker: string; config: ResolvedConfig; events: Events },
  signal: AbortSignal,
): Promise<ReadonlyMap<PartitionTopicInfo, ConnectorError>> {
  const asked = infos.map((info) => ({ info, revision: info.revision }));
  const timeFor = ({ isAdded, outOfRangeOffset }: PartitionTopicInfo): 'smallest' | 'largest' =>
    isAdded && outOfRangeOffset === null ? 'smallest' : config['auto.offset.reset'];
  const response = await connection.request(
    listOffsetsRequest(
      connection.versions.listOffsets,
      infos.map((info) => ({ topic: info.topic, partition: info.partition, time: timeFor(info) })),
      config['isolation.level'],
    ),
    { signal, timeoutMs: config['socket.timeout.ms'] },
  );
  const offsets = new Map(response.map((one) => [keyOf(one), one]));
  const failures = new Map<PartitionTopicInfo, ConnectorError>();
  for (const { info, revision } of asked) {
    if (info.revision !== revision) continue; // a seek has set the position
    const listed = offsets.get(keyOf(info));
    const { topic, partition, outOfRangeOffset: from } = info;
    if (listed === undefined || listed.offset === null) {
      failures.set(info, partitionFailure(info, from, listed?.errorCode ?? NONE, broker));
      continue;
    }
    const { offset: to } = listed;
    events.emit('offset:reset', { topic, partition, from, to, why: from === null ? 'none' : 'out-of-range' });
    info.outOfRangeOffset = null;
    info.fetchOffset = to;
    info.resetsInARow += 1;
    // If nothing was delivered before, set the position at once, so that a rebalance before the next message keeps it.
    if (info.processedOffset === from) info.restartAt(to);
    // Otherwise the reset goes through the queue, because earlier messages are still delivered.
    else info.queue.put({ kind: 'reset', info, revision, nextOffset: to });
  }
  return failures;
}
