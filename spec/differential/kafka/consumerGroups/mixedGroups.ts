import type { Fields } from '../definitions/messageDefinition';
import type { Script } from '../script';
import type { Stage } from '../Stage';
import { NewMember, settle } from './NewMember';
import { ALL_PARTITIONS, assignmentOf, OldMember, subscriptionOf } from './OldMember';
import { Scene } from './Scene';

/** `range` puts a static member first. With `uniform`, the random id of a classic member would decide. */
const FIRST = { serverAssignor: 'range', instanceId: 'first' };

const protocolWith = (metadata: Buffer, name = 'cooperative-sticky'): Fields => ({
  protocols: [{ name, metadata }],
});

async function run(stage: Stage): Promise<void> {
  await thereAndBack(await Scene.open(stage, 'converted'));
  await classicNewcomers(await Scene.open(stage, 'mixed'));
  await staticChange(await Scene.open(stage, 'static change'));
  await lateJoin(await Scene.open(stage, 'late join'));
  await emptyGroups(await Scene.open(stage, 'emptied'));
  await refusedConversions(stage);
}

function describeAsClassic(scene: Scene, note: string): Promise<Fields> {
  return scene.request('DescribeGroups', 6, note, { groups: [scene.group] });
}

async function thereAndBack(scene: Scene): Promise<void> {
  const [old, added] = [new OldMember(scene, 'old'), new NewMember(scene, 'new', FIRST)];
  await old.found();
  await scene.describe('classic');
  await added.send('without a join', { memberEpoch: 1 });
  await added.beat('converts the group');
  await scene.describe('converted');
  await old.sync('has missed the change');
  await old.step('is asked to release');
  await scene.commit('before the release', 2, old.id, old.generation);
  await added.beat('waits');
  await old.step('releases');
  await scene.commit('with the former generation', 2, old.id, old.generation - 1);
  await scene.fetchOffsets('with the former generation', old.id, old.generation - 1);
  await added.beat('gets its partitions');
  await old.step('is done');
  await added.send('leaves', { memberEpoch: -1 });
  await describeAsClassic(scene, 'converted back');
  await scene.commit('before the next generation', 2, old.id, old.generation);
  await old.step('leads again');
  await describeAsClassic(scene, 'stable');
}

async function classicNewcomers(scene: Scene): Promise<void> {
  const [a, old, eager] = [
    new NewMember(scene, 'a'),
    new OldMember(scene, 'old'),
    new OldMember(scene, 'eager'),
  ];
  await a.beat('joins');
  const { errorCode } = await scene.look('JoinGroup', 9, old.joinRequest({ memberId: '' }));
  scene.stage.note('JoinGroup without an id', [
    { field: 'errorCode', bytes: Buffer.from(JSON.stringify(errorCode)) },
  ]);
  await old.join('of another type', { protocolType: 'connect' });
  await old.join('without protocols', { protocols: [] });
  await old.join('with a malformed subscription', protocolWith(Buffer.from('x')));
  await old.join('with an unknown instance id', { groupInstanceId: 'i' });
  await old.beat('is no member yet');
  for (const version of [2, 6, 9]) await old.join('joins', {}, version);
  await old.sync('with another generation', { generationId: 9 });
  await old.sync('with another protocol', { protocolName: 'range' });
  await old.sync('with another type', { protocolType: 'connect' });
  await old.sync('in the place of a new member', { memberId: a.id, generationId: a.epoch });
  await old.beat('in the place of a new member', { memberId: a.id, generationId: a.epoch });
  await old.beat('with another generation', { generationId: 9 });
  for (const version of [0, 5]) await old.sync('has nothing yet', {}, version);
  await old.step('waits');
  await settle('releases', a);
  await old.step('gets its partitions');
  await eager.join('without a common protocol', protocolWith(subscriptionOf(0), 'range'));
  await eager.join('with version 0', protocolWith(subscriptionOf(0)));
  await old.join('lists nothing', protocolWith(subscriptionOf(0)));
  await old.sync('lists nothing');
  await scene.describe('with two classic members');
  const leave = (note: string, ...ids: string[]): Promise<Fields> =>
    scene.request('LeaveGroup', 5, note, {
      groupId: scene.group,
      members: ids.map((memberId) => ({ memberId })),
    });
  await scene.request('LeaveGroup', 0, 'of a stranger', { groupId: scene.group, memberId: 'stranger' });
  await leave('of a stranger', 'stranger');
  await leave('of both classic members', old.id, 'stranger', eager.id);
  await a.beat('is alone');
  await leave('of a new member', a.id);
  await scene.describe('empty');
}

async function staticChange(scene: Scene): Promise<void> {
  const [old, back] = [new OldMember(scene, 'old', 'i'), new OldMember(scene, 'back', 'i')];
  const added = new NewMember(scene, 'new', { instanceId: 'i' });
  await old.found();
  await added.beat('replaces a classic member');
  await old.beat('is fenced');
  await old.join('is fenced');
  await back.joinWithoutId();
  await back.sync('has replaced the last new member');
  await back.beat('has replaced the last new member');
  await describeAsClassic(scene, 'converted back');
  await added.send('has been replaced');
}

async function lateJoin(scene: Scene): Promise<void> {
  const [old, added] = [new OldMember(scene, 'old'), new NewMember(scene, 'new')];
  await old.found({ rebalanceTimeoutMs: 5000 });
  await added.beat('converts the group');
  await old.beat('is asked to join');
  await scene.untilGone(old.id);
  await old.beat('has not joined in time');
  await added.beat('gets all');
}

/** An empty group takes the type of its next member, and keeps its offsets. */
async function emptyGroups(scene: Scene): Promise<void> {
  const [old, added] = [new OldMember(scene, 'old'), new NewMember(scene, 'new')];
  await scene.commit('creates a classic group', 9, '', -1);
  await added.beat('joins');
  await scene.fetchOffsets('after the change', added.id, added.epoch);
  await added.send('leaves', { memberEpoch: -1 });
  await old.sync('in the empty group');
  await old.beat('in the empty group');
  await old.found();
  await describeAsClassic(scene, 'classic again');
  await scene.fetchOffsets('after the second change', null, -1);
}

async function refusedConversions(stage: Stage): Promise<void> {
  const reasons: Readonly<Record<string, Parameters<OldMember['found']>>> = {
    'user data': [{}, assignmentOf(ALL_PARTITIONS, 'user data')],
    'another type': [{ protocolType: 'connect' }],
    'a malformed assignment': [{}, Buffer.from('x')],
  };
  for (const [reason, founding] of Object.entries(reasons)) {
    const scene = await Scene.open(stage, reason);
    const old = new OldMember(scene, 'old');
    await old.found(...founding);
    await new NewMember(scene, 'new').send('is refused');
    await old.beat('goes on');
  }

  const scene = await Scene.open(stage, 'interrupted');
  await new OldMember(scene, 'old').found({}, assignmentOf(ALL_PARTITIONS, 'user data'));
  const waiting = await stage.connection(scene.coordinator, 'waiting');
  stage.send(waiting, 'JoinGroup', 3, new OldMember(scene, 'waiting').joinRequest({ memberId: '' }));
  await scene.until('the rebalance', async () => {
    const described = await scene.look('DescribeGroups', 0, { groups: [scene.group] });
    return JSON.stringify(described).includes('PreparingRebalance');
  });
  await new NewMember(scene, 'new').send('is refused during a rebalance');
  await stage.receive(waiting, 'JoinGroup', 3, { note: 'ended by the refused member' });
}

export const mixedGroups: Script = { subject: 'Both protocols', run };
