import type { Fields, Value } from '../definitions/messageDefinition';
import { recordSet } from '../records/sets';
import type { Script } from '../script';
import { SessionStage } from '../SessionStage';
import type { Stage } from '../Stage';
import { createTopic, deleteTopic } from '../topics';
import { fillTopic } from './fetchLogs';
import { produceFields } from './produce';

const FIRST_VERSION = 7;
const FIRST_BY_TOPIC_ID = 13;
const TWO_PARTITIONS = { assignment: [[1], [1]] };
const UNKNOWN_ID = 'ef'.repeat(16);

/** A topic as requests name it. */
interface Named extends Fields {
  readonly topic: string;
  readonly topicId: string;
}

async function run(stage: Stage): Promise<void> {
  const versions = stage.versions('Fetch').filter((one) => one >= FIRST_VERSION);
  for (const version of versions) await changes(stage, version);
  for (const version of versions.filter(
    (one) => one === FIRST_BY_TOPIC_ID - 1 || one === FIRST_BY_TOPIC_ID,
  )) {
    await order(stage, version);
    await recreation(stage, version);
  }
}

async function changes(stage: Stage, version: number): Promise<void> {
  const named = await filledTopic(stage, `fetch-session-${version}`);
  const session = new SessionStage(stage, version);
  await session.request('without a session', -1, [at(named, 0, 0)]);
  await session.request('new session', 0, [at(named, 0, 4), at(named, 1, 0)]);
  await session.request('no new messages', 1, []);
  await add(stage, named, 1);
  await session.request('new messages in one partition', 2, []);
  await session.request('at the same position again', 3, []);
  await session.request('at the next position', 4, [at(named, 1, 1)]);
  await session.request('back', 5, [at(named, 0, 1)]);
  await session.request('one partition forgotten', 6, [], forget(named, 0));
  await add(stage, named, 0);
  await add(stage, named, 1);
  await session.request('new messages in the other partition', 7, []);
  await session.request('an old epoch', 3, []);
  await session.request('a future epoch', 12, []);
  const otherKind = version < FIRST_BY_TOPIC_ID ? FIRST_BY_TOPIC_ID : FIRST_BY_TOPIC_ID - 1;
  await session.request('with and without topic ids', 8, [], {}, otherKind);
  await session.request('continues afterwards', 8, [at(named, 1, 99)]);
  await session.request('the error again', 9, []);
  await session.request('after the error', 10, [at(named, 1, 2)]);
  await session.request('a partition added at its end', 11, [at(named, 0, 5)]);
  await session.request('unknown', 1, [], { sessionId: 1 });
  await session.request('replaced', 0, [at(named, 0, 5)]);
  await session.request('all forgotten', 1, [], forget(named, 0));
  await session.request('after all were forgotten', 2, []);
  await session.request('without partitions', 0, []);
  await session.request('end of the session', -1, [at(named, 0, 5)]);
  await session.request('after the end of the session', 1, []);
}

/** With room for only one batch in each response, the partitions take turns. */
async function order(stage: Stage, version: number): Promise<void> {
  const one = await filledTopic(stage, `fetch-order-${version}`);
  const other = await filledTopic(stage, `fetch-order-other-${version}`);
  await add(stage, one, 1);
  const session = new SessionStage(stage, version);
  const small = { maxBytes: 1 };
  await session.request(
    'three partitions with messages',
    0,
    [at(one, 0, 0), at(other, 0, 0), at(one, 1, 0)],
    small,
  );
  for (const epoch of [1, 2, 3, 4]) await session.request(`turn ${epoch}`, epoch, [], small);
  await session.request('with room for all', 5, []);
  const unknown = { topic: 'fetch-nowhere', topicId: UNKNOWN_ID };
  await session.request('unknown ones first', 0, [at(one, 9, 0), at(unknown, 0, 0), at(one, 0, 4)]);
  await session.request('unknown ones again', 1, []);
  await session.request('an unknown one forgotten', 2, [], forget(unknown, 0));
}

async function recreation(stage: Stage, version: number): Promise<void> {
  const old = await filledTopic(stage, `fetch-recreated-${version}`);
  const session = new SessionStage(stage, version);
  await session.request('before a deletion', 0, [at(old, 0, 4)]);
  await deleteTopic(stage, old.topic);
  await session.request('of a deleted topic', 1, []);
  const recreated = await filledTopic(stage, old.topic);
  await session.request('of a recreated topic', 2, []);
  await session.request('with the old id', 3, [at(old, 0, 0)]);
  await session.request('with the new id', 4, [at(recreated, 1, 0)], forget(old, 0));
  await session.request('a new session with the old id', 0, [at(old, 0, 0)]);
}

/** Partition 0 has four messages, partition 1 none. */
async function filledTopic(stage: Stage, topic: string): Promise<Named> {
  const topicId = await createTopic(stage, topic, TWO_PARTITIONS);
  await fillTopic(stage, topic, 0, 1);
  return { topic, topicId };
}

async function add(stage: Stage, { topic }: Named, partition: number): Promise<void> {
  const fields = produceFields(topic, [[partition, recordSet(2, [{ value: 'new' }])]]);
  await stage.look(1, 'Produce', stage.newest('Produce'), fields);
}

function at(named: Named, partition: number, fetchOffset: number): Value {
  return { ...named, partitions: [{ partition, fetchOffset, partitionMaxBytes: 1000 }] };
}

function forget(named: Named, partition: number): Fields {
  return { forgottenTopicsData: [{ ...named, partitions: [partition] }] };
}

export const fetchSessions: Script = { subject: 'Fetch with sessions', run };
