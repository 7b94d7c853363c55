import { waitFor } from '../../../support/waitFor';
import { textOf, type Fields } from '../definitions/messageDefinition';
import { assignmentsOf, GroupStage, joinFields, protocolsOf } from '../GroupStage';
import type { Script } from '../script';
import type { Stage } from '../Stage';
import { createTopic } from '../topics';

/** Since this version, a member without an id is refused and told the id with which to join again. */
const ID_REQUIRED_VERSION = 4;
/** Since this version, one request can remove several members. */
const MEMBERS_VERSION = 3;
const REBALANCE_IN_PROGRESS = 27;
const LIMIT_MS = 5000;
/** How long the coordinator waits for members to rejoin before it removes them. */
const SHORT_REBALANCE_MS = 400;
const TOPIC = 'groups';

/** Versions that a client of one release would use together. */
interface Versions {
  readonly join: number;
  readonly sync: number;
  readonly heartbeat: number;
  readonly leave: number;
  readonly commit: number;
}

async function run(stage: Stage): Promise<void> {
  if (stage.versions('JoinGroup').length === 0) return;
  await createTopic(stage, TOPIC);
  for (const join of stage.versions('JoinGroup')) {
    const versions = {
      join,
      sync: Math.min(join, stage.newest('SyncGroup')),
      heartbeat: Math.min(join, stage.newest('Heartbeat')),
      leave: Math.min(join, stage.newest('LeaveGroup')),
      commit: Math.min(join + 1, stage.newest('OffsetCommit')),
    };
    const group = await GroupStage.open(stage, `group-${join}`);
    const a = await alone(group, versions);
    await commits(group, versions, a);
    const b = await together(group, versions, a);
    await described(stage, group);
    await listed(stage, group);
    await deleted(stage, group, join, ['with members']);
    await apart(group, versions, a, b);
    await deleted(stage, group, join, ['without members', 'again']);
    if (join === 1 || join === stage.newest('JoinGroup'))
      await late(await GroupStage.open(stage, `group-late-${join}`), versions);
  }
}

async function deleted(
  stage: Stage,
  group: GroupStage,
  join: number,
  notes: readonly string[],
): Promise<void> {
  const { length } = stage.versions('DeleteGroups');
  if (length === 0) return;
  const topics = [
    { name: 'missing', partitions: [{ partitionIndex: 0 }] },
    { name: TOPIC, partitions: [{ partitionIndex: 0 }] },
  ];
  for (const note of notes) {
    // Only in some groups, because a group may go with its last offset.
    for (const version of join % 2 === 0 ? stage.versions('OffsetDelete') : [])
      await group.requestFromAll('OffsetDelete', version, note, { groupId: group.group, topics });
    await group.requestFromAll('DeleteGroups', join % length, note, { groupsNames: [group.group] });
  }
}

/** Joins without an id. Returns the id with which to join again, or '' if the version does not require it. */
async function requestMemberId(
  group: GroupStage,
  version: number,
  member: string,
  more: Fields = {},
): Promise<string> {
  if (version < ID_REQUIRED_VERSION) return '';
  const response = await group.request(
    member,
    'JoinGroup',
    version,
    'without an id',
    joinFields(member, '', more),
  );
  return textOf(response['memberId']);
}

async function alone(group: GroupStage, { join, sync, heartbeat }: Versions): Promise<string> {
  const id = await requestMemberId(group, join, 'a');
  const joined = await group.request('a', 'JoinGroup', join, 'alone', joinFields('a', id));
  const memberId = textOf(joined['memberId']);
  const member = { memberId, generationId: 1 };
  const assignments = assignmentsOf({ [memberId]: 'all of it', nobody: 'nothing' });
  await group.request('a', 'Heartbeat', heartbeat, 'before the assignment', member);
  await group.request('a', 'SyncGroup', sync, 'wrong generation', {
    ...member,
    generationId: 7,
    assignments,
  });
  await group.request('a', 'SyncGroup', sync, 'unknown member', {
    ...member,
    memberId: 'nobody',
    assignments,
  });
  const named = sync >= 5 ? { protocolType: 'consumer', protocolName: 'range' } : {};
  if (sync >= 5) {
    await group.request('a', 'SyncGroup', sync, 'another protocol type', {
      ...member,
      ...named,
      protocolType: 'other',
    });
    await group.request('a', 'SyncGroup', sync, 'another protocol', {
      ...member,
      ...named,
      protocolName: 'other',
    });
  }
  await group.request('a', 'SyncGroup', sync, 'alone', { ...member, ...named, assignments });
  await group.request('a', 'SyncGroup', sync, 'again', { ...member, ...named, assignments: [] });
  await group.request('a', 'Heartbeat', heartbeat, 'good', member);
  await group.request('a', 'Heartbeat', heartbeat, 'wrong generation', { ...member, generationId: 2 });
  await group.request('a', 'Heartbeat', heartbeat, 'unknown member', { ...member, memberId: 'nobody' });
  return memberId;
}

async function commits(group: GroupStage, { commit }: Versions, memberId: string): Promise<void> {
  const partitions = [{ partitionIndex: 0, committedOffset: 3, committedMetadata: '' }];
  for (const generationIdOrMemberEpoch of [1, 2, -1]) {
    const fields = { memberId, generationIdOrMemberEpoch, topics: [{ name: TOPIC, partitions }] };
    await group.request('a', 'OffsetCommit', commit, `in generation ${generationIdOrMemberEpoch}`, fields);
  }
  const stranger = {
    memberId: 'nobody',
    generationIdOrMemberEpoch: 1,
    topics: [{ name: TOPIC, partitions }],
  };
  await group.request('a', 'OffsetCommit', commit, 'by an unknown member', stranger);
}

/** A second member joins. The first one learns of it from its heartbeat and joins again. */
async function together(group: GroupStage, { join, sync, heartbeat }: Versions, a: string): Promise<string> {
  const id = await requestMemberId(group, join, 'b');
  await group.send('b', 'JoinGroup', join, joinFields('b', id));
  await rebalanceOf(group, a, 1);
  await group.request('a', 'Heartbeat', heartbeat, 'while another joins', { memberId: a, generationId: 1 });
  await group.request('a', 'SyncGroup', sync, 'while another joins', { memberId: a, generationId: 1 });
  await group.request('a', 'JoinGroup', join, 'both', joinFields('a', a));
  const joined = await group.receive('b', 'JoinGroup', join, 'both');
  const b = textOf(joined['memberId']);
  const named = sync >= 5 ? { protocolType: 'consumer', protocolName: 'range' } : {};
  await group.send('b', 'SyncGroup', sync, { memberId: b, generationId: 2, ...named });
  const assignments = assignmentsOf({ [a]: 'one half', [b]: 'the other half' });
  await group.request('a', 'SyncGroup', sync, 'both', {
    memberId: a,
    generationId: 2,
    ...named,
    assignments,
  });
  await group.receive('b', 'SyncGroup', sync, 'both');
  for (const [member, memberId] of [
    ['a', a],
    ['b', b],
  ] as const) {
    await group.request(member, 'Heartbeat', heartbeat, 'by both', { memberId, generationId: 2 });
  }
  const other = joinFields('c', '', { protocols: protocolsOf('c', 'sticky') });
  await group.request('c', 'JoinGroup', join, 'another protocol', other);
  const otherType = joinFields('c', '', { protocolType: 'connect' });
  await group.request('c', 'JoinGroup', join, 'another protocol type', otherType);
  return b;
}

async function rebalanceOf(group: GroupStage, memberId: string, generationId: number): Promise<void> {
  await waitFor(
    async () => {
      const response = await group.look('Heartbeat', 0, { memberId, generationId });
      return response['errorCode'] === REBALANCE_IN_PROGRESS;
    },
    { timeoutMs: LIMIT_MS, description: `a rebalance of ${group.group}` },
  );
}

async function described(stage: Stage, group: GroupStage): Promise<void> {
  for (const version of stage.versions('DescribeGroups')) {
    const names = [group.group, 'group-of-nobody'];
    for (const name of names)
      await group.requestFromAll('DescribeGroups', version, `of ${name}`, { groups: [name] });
    await group.requestFromAll('DescribeGroups', version, 'of no group', { groups: [] });
    const elsewhere = { note: 'elsewhere' };
    await stage.request(group.otherBroker, 'DescribeGroups', version, { groups: names }, elsewhere);
    if (version < 3) continue;
    const fields = { groups: [group.group], includeAuthorizedOperations: true };
    await group.requestFromAll('DescribeGroups', version, 'with authorized operations', fields);
  }
}

/** Lists all groups of this coordinator. */
async function listed(stage: Stage, group: GroupStage): Promise<void> {
  for (const version of stage.versions('ListGroups')) {
    await group.requestFromAll('ListGroups', version, 'all', {});
    if (version >= 4)
      await group.requestFromAll('ListGroups', version, 'stable', { statesFilter: ['Stable'] });
    if (version >= 4)
      await group.requestFromAll('ListGroups', version, 'in an unknown state', { statesFilter: ['Odd'] });
    for (const typesFilter of version < 5 ? [] : [['classic'], ['consumer'], ['odd']]) {
      await group.requestFromAll('ListGroups', version, `of type ${typesFilter.join()}`, { typesFilter });
    }
  }
}

function leaving(version: number, memberId: string): Fields {
  return version < MEMBERS_VERSION ? { memberId } : { members: [{ memberId }] };
}

/** The second member leaves. The first one is alone again, and leaves later. */
async function apart(group: GroupStage, versions: Versions, a: string, b: string): Promise<void> {
  const { join, sync, heartbeat, leave } = versions;
  await group.request('b', 'LeaveGroup', leave, 'an unknown member', leaving(leave, 'nobody'));
  await group.request('b', 'LeaveGroup', leave, 'the second member', leaving(leave, b));
  await group.request('b', 'LeaveGroup', leave, 'the second member, again', leaving(leave, b));
  await group.request('b', 'Heartbeat', heartbeat, 'after leaving', { memberId: b, generationId: 2 });
  await group.request('a', 'Heartbeat', heartbeat, 'after the other member has left', {
    memberId: a,
    generationId: 2,
  });
  await group.request('a', 'JoinGroup', join, 'alone again', joinFields('a', a));
  const assignments = assignmentsOf({ [a]: 'all again' });
  await group.request('a', 'SyncGroup', sync, 'alone again', { memberId: a, generationId: 3, assignments });
  await group.request(
    'a',
    'JoinGroup',
    join,
    'by the leader, with the same subscription',
    joinFields('a', a),
  );
  if (leave >= MEMBERS_VERSION) {
    await group.request('a', 'LeaveGroup', leave, 'nobody', { members: [] });
    const members = [{ memberId: a }, { memberId: 'nobody' }, { memberId: '', groupInstanceId: 'nobody' }];
    await group.request('a', 'LeaveGroup', leave, 'several', { members });
  } else await group.request('a', 'LeaveGroup', leave, 'the first member', leaving(leave, a));
  await group.requestFromAll('DescribeGroups', 0, 'of an empty group', { groups: [group.group] });
}

/** The coordinator removes a member that does not rejoin in time. */
async function late(group: GroupStage, { join, sync, heartbeat, leave }: Versions): Promise<void> {
  const short = { rebalanceTimeoutMs: SHORT_REBALANCE_MS };
  const first = await requestMemberId(group, join, 'a', short);
  const a = textOf(
    (await group.request('a', 'JoinGroup', join, 'in time', joinFields('a', first, short)))['memberId'],
  );
  const assignments = assignmentsOf({ [a]: 'all of it' });
  await group.request('a', 'SyncGroup', sync, 'in time', { memberId: a, generationId: 1, assignments });
  const second = await requestMemberId(group, join, 'b', short);
  const joined = await group.request(
    'b',
    'JoinGroup',
    join,
    'alone after the timeout',
    joinFields('b', second, short),
  );
  await group.request('a', 'Heartbeat', heartbeat, 'too late', { memberId: a, generationId: 1 });
  await group.request('a', 'JoinGroup', join, 'too late', joinFields('a', a, short));
  // Otherwise its session would expire while later scripts list the groups.
  await group.request('b', 'LeaveGroup', leave, 'at the end', leaving(leave, textOf(joined['memberId'])));
}

export const groups: Script = { subject: 'Groups', run };
