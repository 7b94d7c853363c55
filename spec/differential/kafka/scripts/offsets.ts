import type { Fields, Value } from '../definitions/messageDefinition';
import type { Script } from '../script';
import { SILENCE_MS, type Stage } from '../Stage';
import { createTopic, deleteTopic } from '../topics';
import { coordinatorOf } from './coordinator';
import { notePaths } from './nodes';

const TOPIC = 'offsets';
const OTHER = 'offsets-other';
const UNKNOWN = 'offsets-nowhere';
const COMMIT_TIME = 1_600_000_000_000;
const METADATA_LIMIT = 4096;
/** Since this version, one request can read the offsets of several groups. */
const GROUPS_VERSION = 8;
/** Version 0 stores offsets in ZooKeeper, later versions in the offsets topic. */
const ZOOKEEPER_VERSION = 0;

function committed(
  topic: string,
  partitions: Readonly<Record<number, number>>,
  metadata: string | null = 'm',
): Fields {
  const entries = Object.entries(partitions).map(([index, offset]) => ({
    partitionIndex: Number(index),
    committedOffset: offset,
    committedLeaderEpoch: offset % 2 === 0 ? -1 : 3,
    committedMetadata: metadata,
  }));
  return { name: topic, partitions: entries };
}

function commitFields(version: number, groupId: string, topics: readonly Value[], more: Fields = {}): Fields {
  // In version 1, 0.8.2 takes the commit time from the client.
  const timed = topics.map((topic) => (version === 1 ? withTime(topic as Fields) : topic));
  const member = version === ZOOKEEPER_VERSION ? {} : { generationIdOrMemberEpoch: -1, memberId: '' };
  return { groupId, topics: timed, ...member, ...more };
}

function withTime(topic: Fields): Fields {
  const partitions = (topic['partitions'] as readonly Fields[]).map((one) => ({
    ...one,
    commitTimestamp: COMMIT_TIME,
  }));
  return { ...topic, partitions };
}

function fetchFields(
  version: number,
  groupId: string,
  topics: readonly Value[] | null,
  more: Fields = {},
): Fields {
  if (version < GROUPS_VERSION) return { groupId, topics, ...more };
  return { groups: [{ groupId, topics }], ...more };
}

async function run(stage: Stage): Promise<void> {
  await createTopic(stage, TOPIC, { assignment: [[1], [2], [1]] });
  await createTopic(stage, OTHER);
  for (const version of stage.versions('OffsetCommit')) await commits(stage, version);
  for (const version of stage.versions('OffsetFetch')) await fetches(stage, version);
  await afterRecreation(stage);
  stage.begin('Offsets in ZooKeeper');
  await notePaths(stage, '/consumers');
}

/** Brokers from 0.10.2 on drop the offsets of a deleted topic. */
async function afterRecreation(stage: Stage): Promise<void> {
  const [topic, group] = ['offsets-recreated', 'offsets-group-recreated'];
  const [commit, fetch] = [stage.newest('OffsetCommit'), stage.newest('OffsetFetch')];
  const coordinator = await coordinatorOf(stage, group);
  await createTopic(stage, topic);
  const fields = commitFields(commit, group, [committed(topic, { 0: 5 }), committed(OTHER, { 0: 7 })]);
  await stage.request(coordinator, 'OffsetCommit', commit, fields, { note: 'before a deletion' });
  await deleteTopic(stage, topic);
  await createTopic(stage, topic);
  const topics = [topic, OTHER].map((name) => ({ name, partitionIndexes: [0] }));
  await stage.request(coordinator, 'OffsetFetch', fetch, fetchFields(fetch, group, topics), {
    note: 'of a recreated topic',
  });
}

async function commits(stage: Stage, version: number): Promise<void> {
  const group = `offsets-group-${version}`;
  const coordinator = version === ZOOKEEPER_VERSION ? 1 : await coordinatorOf(stage, group);
  const call = (
    note: string,
    topics: readonly Value[],
    more: Fields = {},
    broker = coordinator,
  ): Promise<Fields> =>
    stage.request(broker, 'OffsetCommit', version, commitFields(version, group, topics, more), { note });
  await call('a generation of an unknown group', [committed(TOPIC, { 0: 1 })], {
    generationIdOrMemberEpoch: 3,
  });
  await call('one', [committed(TOPIC, { 0: 7 })]);
  await call('more', [committed(TOPIC, { 0: 8, 1: 3, 2: 2 ** 40 }, 'ü'), committed(OTHER, { 0: 0 }, null)]);
  await call('back', [committed(TOPIC, { 0: 5 }, '')]);
  await call('negative', [committed(OTHER, { 0: -1 })]);
  await call('unknown partition', [committed(TOPIC, { 0: 6, 9: 1 })]);
  await call('unknown topic', [committed(UNKNOWN, { 0: 1 }), committed(OTHER, { 0: 4 })]);
  await call('illegal topic', [committed('offsets nowhere', { 0: 1 })]);
  await call('nothing', []);
  await call('metadata of the maximum length', [committed(TOPIC, { 1: 4 }, 'x'.repeat(METADATA_LIMIT))]);
  await call('metadata too long', [committed(TOPIC, { 0: 1, 1: 1 }, 'x'.repeat(METADATA_LIMIT + 1))]);
  if (version === ZOOKEEPER_VERSION) return;
  await call('wrong broker', [committed(TOPIC, { 0: 1 })], {}, coordinator === 1 ? 2 : 1);
  await call('a generation without a member', [committed(TOPIC, { 0: 1 })], { generationIdOrMemberEpoch: 3 });
  const member = { generationIdOrMemberEpoch: 3, memberId: 'nobody' };
  await call('unknown member', [committed(TOPIC, { 0: 1 })], member);
  await call('empty group id', [committed(TOPIC, { 0: 1 })], { groupId: '' });
}

async function fetches(stage: Stage, version: number): Promise<void> {
  // The group with the newest commits in the same store.
  const group = `offsets-group-${version === ZOOKEEPER_VERSION ? 0 : stage.newest('OffsetCommit')}`;
  const coordinator = version === ZOOKEEPER_VERSION ? 1 : await coordinatorOf(stage, group);
  const of = (name: string, ...partitionIndexes: readonly number[]): Value => ({ name, partitionIndexes });
  const call = (
    note: string,
    topics: readonly Value[] | null,
    id = group,
    broker = coordinator,
  ): Promise<Fields> =>
    stage.request(broker, 'OffsetFetch', version, fetchFields(version, id, topics), { note });
  await call('one', [of(TOPIC, 0)]);
  await call('more', [of(TOPIC, 2, 0, 1), of(OTHER, 0)]);
  await call('one partition twice', [of(OTHER, 0, 0)]);
  await call('unknown partition', [of(TOPIC, 0, 9)]);
  await call('unknown topic', [of(UNKNOWN, 0)]);
  await call('illegal topic', [of('offsets nowhere', 0)]);
  await call('nothing', []);
  await call('empty group id', [of(TOPIC, 0)], '');
  if (version >= 2) await call('all', null);
  if (version === ZOOKEEPER_VERSION) {
    await call('a group without offsets', [of(TOPIC, 0, 1)], 'offsets-of-nobody');
    return;
  }
  const nobody = 'offsets-of-nobody';
  await call('a group without offsets', [of(TOPIC, 0, 1)], nobody, await coordinatorOf(stage, nobody));
  await call('wrong broker', [of(TOPIC, 0)], group, coordinator === 1 ? 2 : 1);
  if (version >= 2) await call('all, wrong broker', null, group, coordinator === 1 ? 2 : 1);
  if (version >= 7) {
    const fields = fetchFields(version, group, [of(TOPIC, 0)], { requireStable: true });
    await stage.request(coordinator, 'OffsetFetch', version, fields, { note: 'stable' });
  }
  if (version < GROUPS_VERSION) return;
  const groups = [group, nobody, ''].map((groupId) => ({ groupId, topics: [of(TOPIC, 1)] }));
  await stage.request(
    coordinator,
    'OffsetFetch',
    version,
    { groups: groups.slice(0, 1) },
    { note: 'one group' },
  );
  await stage.request(
    coordinator,
    'OffsetFetch',
    version,
    { groups: [] },
    {
      note: 'no groups',
      // Real brokers do not respond to a request without groups.
      timeoutMs: SILENCE_MS,
    },
  );
}

export const offsets: Script = { subject: 'Offsets', run };
