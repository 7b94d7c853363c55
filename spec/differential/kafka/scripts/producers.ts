import { GZIP } from '../../../support/records/compress';
import { waitFor } from '../../../support/waitFor';
import type { Fields } from '../definitions/messageDefinition';
import type { Part } from '../definitions/PartReader';
import { CLOCK } from '../KnownNames';
import { compressedFields } from '../records/compressedFields';
import { FIRST_TIME, recordSet, someMessages } from '../records/sets';
import type { Script } from '../script';
import type { Stage } from '../Stage';
import { createTopic, learnTopicId } from '../topics';
import { fetchFields } from './fetchLogs';
import { formatOfProduce, produceFields } from './produce';

const TOPIC = 'producers';
const APPEND_TIME = 'append-time';
const LIMITED = 'limited-time';
/** Later versions of Produce explain the errors of single records, which embedded brokers leave out. */
const LAST_WITHOUT_RECORD_ERRORS = 7;
const LIMIT_MS = 10_000;

async function run(stage: Stage): Promise<void> {
  if (stage.release.format > 0) await appendTime(stage);
  if (stage.versions('InitProducerId').length === 0) return;
  await createTopic(stage, TOPIC, { assignment: [[1], [1]] });
  await futureTimes(stage);
  await producerIdsReady(stage);
  let producer: Fields = {};
  for (const version of stage.versions('InitProducerId')) {
    const fields = { transactionalId: null, transactionTimeoutMs: 60_000 };
    producer = await stage.request(1, 'InitProducerId', version, fields, { note: 'for a new producer' });
    await stage.request(2, 'InitProducerId', version, fields, { note: 'from another broker' });
    if (version < 3) continue;
    const again = { ...fields, producerId: Number(producer['producerId']), producerEpoch: 0 };
    await stage.request(1, 'InitProducerId', version, again, { note: 'for a producer with an id' });
    await stage.request(
      1,
      'InitProducerId',
      version,
      { ...again, producerEpoch: -1 },
      { note: 'without an epoch' },
    );
  }
  const id = Number(producer['producerId']);
  for (const version of stage.versions('Produce').filter((one) => one >= 3)) {
    const numbered = (note: string, sequence: number, epoch = version, producerId = id): Promise<Fields> => {
      const records = recordSet(2, someMessages(2), { producer: { id: producerId, epoch, sequence } });
      return stage.request(1, 'Produce', version, produceFields(TOPIC, [[0, records]], -1), { note });
    };
    // Each version uses a new epoch, in which the sequence numbers start at 0.
    await numbered('first sequence numbers', 0);
    await numbered('next sequence numbers', 2);
    await numbered('a duplicate', 2);
    await numbered('a duplicate of the first', 0);
    await numbered('a gap', 9);
    await numbered('an overlap', 1);
    await numbered('after the gap', 4);
    await numbered('an old epoch', 6, version - 1);
    await numbered('a new epoch that does not start at 0', 5, version + 1);
    await numbered('an unknown producer', 3, 0, 4242 + version);
  }
  const fields = fetchFields(TOPIC, await learnTopicId(stage, TOPIC), 0);
  await stage.request(1, 'Fetch', stage.newest('Fetch'), fields, { note: 'the resulting log' });
}

/**
 * Waits for the producer ids. A broker requests its block of ids when it first needs one, and returns an error until
 * then.
 */
async function producerIdsReady(stage: Stage): Promise<void> {
  for (const { id } of stage.side.brokers) {
    await waitFor(
      async () => {
        const fields = { transactionalId: null, transactionTimeoutMs: 60_000 };
        return (await stage.look(id, 'InitProducerId', 0, fields))['errorCode'] === 0;
      },
      { timeoutMs: LIMIT_MS, description: `producer ids of broker ${id}` },
    );
  }
}

/** Messages with the broker's timestamps. */
async function appendTime(stage: Stage): Promise<void> {
  const topicId = await createTopic(stage, APPEND_TIME, {
    config: { 'message.timestamp.type': 'LogAppendTime' },
  });
  for (const version of stage.versions('Produce')) {
    for (const codec of [0, GZIP]) {
      const records = recordSet(formatOfProduce(version), someMessages(2), { codec });
      const note = `append time, codec ${codec}`;
      await stage.request(1, 'Produce', version, produceFields(APPEND_TIME, [[0, records]]), { note });
    }
  }
  for (const version of stage.versions('Fetch')) {
    await stage.request(1, 'Fetch', version, fetchFields(APPEND_TIME, topicId, 0), {
      note: 'append time',
      arrange: (parts) => clockedChecksums(compressedFields(parts)),
    });
  }
}

/** Timestamps in the future, with the release's limit and with that of a topic. */
async function futureTimes(stage: Stage): Promise<void> {
  await createTopic(stage, LIMITED, { config: { 'message.timestamp.after.max.ms': '7200000' } });
  for (const [topic, partition] of [
    [TOPIC, 1],
    [LIMITED, 0],
    [APPEND_TIME, 0],
  ] as const) {
    for (const minutes of [55, 65, 125]) {
      for (const codec of [0, GZIP]) {
        const later = Date.now() + minutes * 60_000 - FIRST_TIME;
        const fields = produceFields(topic, [[partition, recordSet(2, [{ value: 'x', later }], { codec })]]);
        const note = `${minutes} minutes ahead in ${topic}, codec ${codec}`;
        await stage.request(1, 'Produce', LAST_WITHOUT_RECORD_ERRORS, fields, { note });
      }
    }
  }
}

/** The checksum of a message includes its timestamp. */
function clockedChecksums(parts: readonly Part[]): readonly Part[] {
  return parts.map((part) => (part.field.endsWith('.crc') ? { ...part, field: part.field + CLOCK } : part));
}

export const producers: Script = { subject: 'Producers', run };
