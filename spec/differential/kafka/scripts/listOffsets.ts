import type { Fields } from '../definitions/messageDefinition';
import { FIRST_TIME } from '../records/sets';
import type { Script } from '../script';
import type { Stage } from '../Stage';
import { createTopic } from '../topics';
import { fillTopic } from './fetchLogs';

const TOPIC = 'list-offsets';
const LATEST = -1;
const EARLIEST = -2;
const MAX_TIMESTAMP = -3;
const EARLIEST_LOCAL = -4;
const LATEST_TIERED = -5;

async function run(stage: Stage): Promise<void> {
  await createTopic(stage, TOPIC, { assignment: [[1], [2], [1]] });
  await fillTopic(stage, TOPIC, 0);
  for (const version of stage.versions('ListOffsets')) {
    const call = (
      note: string,
      partitionIndex: number,
      timestamp: number,
      more: Fields = {},
    ): Promise<Fields> => {
      const partitions = [{ partitionIndex, timestamp, ...more }];
      return stage.request(
        1,
        'ListOffsets',
        version,
        { replicaId: -1, topics: [{ name: TOPIC, partitions }] },
        { note },
      );
    };
    const times = [LATEST, EARLIEST, MAX_TIMESTAMP, EARLIEST_LOCAL, LATEST_TIERED, -6];
    const between = [0, 2500, 5000, 11_000, 11_001].map((later) => FIRST_TIME + later);
    for (const time of [...times, 0, ...between, 4e12]) {
      // Version 0 uses the modification time of the log files, which is the broker's time.
      if (version === 0 && (time > 0 || time < EARLIEST)) continue;
      await call(`time ${time}`, 0, time);
      await call(`time ${time} in an empty partition`, 2, time);
    }
    for (const maxNumOffsets of version === 0 ? [-1, 0, 1, 2, 10] : []) {
      for (const time of [LATEST, EARLIEST, 4e12, 0]) {
        await call(`${maxNumOffsets} offsets before time ${time}`, 0, time, { maxNumOffsets });
      }
    }
    await call('unknown partition', 8, LATEST);
    await call('not the leader', 1, LATEST);
    for (const currentLeaderEpoch of version >= 4 ? [0, 1] : []) {
      await call(`epoch ${currentLeaderEpoch}`, 0, LATEST, { currentLeaderEpoch });
    }
    await others(stage, version);
  }
}

async function others(stage: Stage, version: number): Promise<void> {
  const of = (name: string, ...indices: readonly number[]): Fields => ({
    name,
    partitions: indices.map((partitionIndex) => ({ partitionIndex, timestamp: LATEST })),
  });
  const call = (note: string, fields: Fields): Promise<Fields> =>
    stage.request(1, 'ListOffsets', version, { replicaId: -1, ...fields }, { note });
  await call('unknown topic', { topics: [of('list-nowhere', 0)] });
  await call('illegal topic', { topics: [of('list nowhere', 0)] });
  await call('nothing', { topics: [] });
  await call('several', { topics: [of(TOPIC, 2, 0, 1, 7), of('list-nowhere', 0)] });
  await call('one partition twice', { topics: [of(TOPIC, 0, 0)] });
  await call('by a debugging consumer', { topics: [of(TOPIC, 1)], replicaId: -2 });
  if (version >= 2) await call('committed', { topics: [of(TOPIC, 0)], isolationLevel: 1 });
}

export const listOffsets: Script = { subject: 'ListOffsets', run };
