/** Asks one broker about partition 0 of a topic, for the scripts in which brokers or logs differ. */
import type { Fields } from '../definitions/messageDefinition';
import { recordSet, someMessages } from '../records/sets';
import type { Stage } from '../Stage';
import { fetchFields } from './fetchLogs';
import { produceFields } from './produce';

export const BATCH_SIZE = 4;
const LATEST = -1;
const EARLIEST = -2;
const MAX_TIMESTAMP = -3;
const EARLIEST_LOCAL = -4;
/** The first version of Fetch with the epoch of the last fetched batch. */
const FIRST_WITH_LAST_EPOCH = 12;

export interface View {
  readonly broker: number;
  readonly topic: string;
  readonly topicId: string;
  readonly when: string;
}

/** Batches with different numbers have different messages. Resolves when all in-sync replicas have it. */
export async function writeBatch(stage: Stage, broker: number, topic: string, number: number): Promise<void> {
  const records = recordSet(stage.release.format, someMessages(BATCH_SIZE, number * BATCH_SIZE));
  await stage.look(broker, 'Produce', stage.newest('Produce'), produceFields(topic, [[0, records]], -1));
}

/** Metadata, messages and offsets. */
export async function requestView(stage: Stage, view: View): Promise<void> {
  const { broker, topic, topicId, when: note } = view;
  for (const version of stage.versions('Metadata')) {
    const fields = { topics: [{ name: topic }], ...(version >= 4 && { allowAutoTopicCreation: false }) };
    await stage.request(broker, 'Metadata', version, fields, { note });
  }
  for (const version of stage.versions('Fetch')) {
    await stage.request(broker, 'Fetch', version, fetchFields(topic, topicId, 0), { note });
  }
  for (const version of stage.versions('ListOffsets')) {
    for (const timestamp of [LATEST, EARLIEST, ...(version >= 8 ? [MAX_TIMESTAMP, EARLIEST_LOCAL, 0] : [])]) {
      const topics = [{ name: topic, partitions: [{ partitionIndex: 0, timestamp }] }];
      await stage.request(
        broker,
        'ListOffsets',
        version,
        { replicaId: -1, topics },
        { note: `time ${timestamp}, ${note}` },
      );
    }
  }
}

/** Everything that takes a leader epoch, with epochs before, at and after those that the partition has had. */
export async function requestEpochs(stage: Stage, view: View): Promise<void> {
  const { broker, topic, topicId, when } = view;
  const fetchOf = (more: Fields): Fields => ({
    ...fetchFields(topic, topicId, 0),
    topics: [{ topic, topicId, partitions: [{ partition: 0, partitionMaxBytes: 1000, ...more }] }],
  });
  for (const epoch of [-1, 0, 1, 2, 3, 4]) {
    const call = (api: string, version: number, what: string, fields: Fields): Promise<Fields> =>
      stage.request(broker, api, version, fields, { note: `${what} ${epoch}, ${when}` });
    const endOf = (more: Fields): Fields => ({
      topics: [{ topic, partitions: [{ partition: 0, ...more }] }],
    });
    for (const version of stage.versions('OffsetForLeaderEpoch')) {
      await call('OffsetForLeaderEpoch', version, 'end of epoch', endOf({ leaderEpoch: epoch }));
      if (version < 2) continue;
      await call(
        'OffsetForLeaderEpoch',
        version,
        'in epoch',
        endOf({ leaderEpoch: 0, currentLeaderEpoch: epoch }),
      );
    }
    for (const version of stage.versions('ListOffsets').filter((one) => one >= 4)) {
      const partitions = [{ partitionIndex: 0, timestamp: LATEST, currentLeaderEpoch: epoch }];
      await call('ListOffsets', version, 'in epoch', {
        replicaId: -1,
        topics: [{ name: topic, partitions }],
      });
    }
    for (const version of stage.versions('Fetch').filter((one) => one >= FIRST_WITH_LAST_EPOCH)) {
      await call('Fetch', version, 'in epoch', fetchOf({ fetchOffset: 4, currentLeaderEpoch: epoch }));
      for (const fetchOffset of [4, 8, 99]) {
        await call(
          'Fetch',
          version,
          `offset ${fetchOffset} after epoch`,
          fetchOf({ fetchOffset, lastFetchedEpoch: epoch }),
        );
      }
    }
  }
}
