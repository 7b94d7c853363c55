import { textOf, type Fields } from '../definitions/messageDefinition';
import { assignmentsOf, GroupStage, joinFields } from '../GroupStage';
import type { Script } from '../script';
import type { Stage } from '../Stage';

const STATIC_VERSION = 5;
const INSTANCE = 'spec-instance';

async function run(stage: Stage): Promise<void> {
  if (stage.versions('JoinGroup').length === 0) return;
  const group = await GroupStage.open(stage, 'group-errors');
  const wrong: [string, Fields][] = [
    ['empty group id', { groupId: '' }],
    ['unknown member', { memberId: 'nobody' }],
    ['session timeout too short', { sessionTimeoutMs: 5999 }],
    ['session timeout too long', { sessionTimeoutMs: 1_800_001 }],
    ['no protocols', { protocols: [] }],
    ['no protocol type', { protocolType: '' }],
    ['neither', { protocolType: '', protocols: [] }],
  ];
  for (const version of stage.versions('JoinGroup')) {
    for (const [index, [note, fields]] of wrong.entries()) {
      // Use a new group each time, because a coordinator may create the group before it notices the error.
      const group = await GroupStage.open(stage, `group-wrong-${version}-${index}`);
      await group.request('a', 'JoinGroup', version, note, joinFields('a', '', fields));
    }
  }
  for (const api of ['Heartbeat', 'SyncGroup', 'LeaveGroup']) {
    for (const version of stage.versions(api)) {
      const isLeave = api === 'LeaveGroup';
      const member = isLeave && version >= 3 ? { members: [{ memberId: 'nobody' }] } : { memberId: 'nobody' };
      const fields = { ...member, ...(isLeave ? {} : { generationId: 1 }) };
      await group.request('a', api, version, 'for an unknown group', {
        groupId: 'group-of-nobody',
        ...fields,
      });
      await group.request('a', api, version, 'for an empty group id', { groupId: '', ...fields });
      await stage.request(
        group.otherBroker,
        api,
        version,
        { groupId: group.group, ...fields },
        { note: 'elsewhere' },
      );
    }
  }
  const join = stage.newest('JoinGroup');
  const elsewhere = { groupId: group.group, ...joinFields('a', '') };
  await stage.request(group.otherBroker, 'JoinGroup', join, elsewhere, { note: 'elsewhere' });
  for (const version of stage.versions('JoinGroup').filter((one) => one >= STATIC_VERSION)) {
    await staticMember(await GroupStage.open(stage, `group-static-${version}`), version);
  }
}

/** A static member that rejoins replaces its previous member id, which is then refused. */
async function staticMember(group: GroupStage, version: number): Promise<void> {
  const instance = { groupInstanceId: INSTANCE };
  const join = (note: string, memberId: string): Promise<Fields> =>
    group.request('a', 'JoinGroup', version, note, joinFields('a', memberId, instance));
  const first = textOf((await join('first join', ''))['memberId']);
  const assignments = assignmentsOf({ [first]: 'all of it' });
  const sync = Math.min(version, 5);
  await group.request('a', 'SyncGroup', sync, 'static', {
    memberId: first,
    generationId: 1,
    assignments,
    ...instance,
  });
  const second = textOf((await join('second join', ''))['memberId']);
  for (const memberId of [first, second]) {
    const which = memberId === first ? 'the old id' : 'the new id';
    const member = { memberId, generationId: 1, ...instance };
    await group.request('a', 'Heartbeat', 4, which, member);
    await group.request('a', 'SyncGroup', sync, which, { ...member, assignments: [] });
    if (memberId === first) await join(which, memberId);
  }
  await group.untilDescribed(second);
  await group.requestFromAll('DescribeGroups', 5, 'with a static member', { groups: [group.group] });
  const leave = (note: string, members: readonly Fields[]): Promise<Fields> =>
    group.request('a', 'LeaveGroup', 5, note, { members });
  await leave('with the old id', [{ memberId: first, ...instance }]);
  await leave('with the instance id', [{ memberId: '', ...instance }]);
  await leave('again', [{ memberId: '', ...instance }]);
}

export const groupErrors: Script = { subject: 'Group errors', run };
