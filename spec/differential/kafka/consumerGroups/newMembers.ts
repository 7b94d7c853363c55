import type { Fields } from '../definitions/messageDefinition';
import type { Script } from '../script';
import { addPartition, createTopic, deleteTopic } from '../topics';
import { JOIN, NewMember, settle, SHORT } from './NewMember';
import { Scene } from './Scene';
import { OTHER_TOPIC, TOPIC } from './topics';

const GROUP_RESOURCE = 32;

/** The first member has all partitions, and the second has just joined. */
async function twoMembers(scene: Scene, ofFirst: Fields = {}): Promise<[NewMember, NewMember]> {
  const members: [NewMember, NewMember] = [new NewMember(scene, 'a', ofFirst), new NewMember(scene, 'b')];
  for (const member of members) await member.beat('joins');
  return members;
}

/** Must run while there is no other group. */
export const descriptions: Script = {
  subject: 'Descriptions',
  async run(stage) {
    const scene = await Scene.open(stage, 'described');
    const { group } = scene;
    await scene.describe('unknown');
    const [a, b] = await twoMembers(scene, { instanceId: 'i', rackId: 'r' });
    for (const version of stage.versions('ConsumerGroupDescribe')) {
      const fields = { groupIds: [group], includeAuthorizedOperations: version === 1 };
      await scene.request('ConsumerGroupDescribe', version, 'reconciling', fields);
      await scene.request('ConsumerGroupDescribe', version, 'at the other broker', fields, scene.otherBroker);
    }
    for (const version of [0, 5, 6]) {
      await scene.request('DescribeGroups', version, 'not classic', {
        groups: [group],
        includeAuthorizedOperations: true,
      });
    }
    for (const version of stage.versions('ListGroups')) await scene.request('ListGroups', version, 'all', {});
    for (const filter of [
      { typesFilter: ['Consumer'] },
      { typesFilter: ['classic'] },
      { statesFilter: ['reconciling'] },
      { statesFilter: ['Stable'] },
    ]) {
      await scene.request('ListGroups', 5, JSON.stringify(filter), filter);
    }
    for (const version of stage.versions('DescribeConfigs')) {
      const configurationKeys = ['consumer.session.timeout.ms', 'consumer.heartbeat.interval.ms', 'unknown'];
      for (const resourceName of [group, 'unknown', '']) {
        const resources = [{ resourceType: GROUP_RESOURCE, resourceName, configurationKeys }];
        await scene.request(
          'DescribeConfigs',
          version,
          `of "${resourceName}"`,
          { resources, includeSynonyms: version === 2 },
          scene.otherBroker,
        );
      }
    }
    const remove = (note: string): Promise<Fields> =>
      scene.request('DeleteGroups', 2, note, { groupsNames: [group] });
    await remove('with members');
    await a.send('leaves', { memberEpoch: -1 });
    await scene.describe('assigning');
    await b.beat('is alone');
    await scene.describe('stable');
    await b.send('leaves', { memberEpoch: -1 });
    await scene.describe('empty');
    await scene.commit('without members', 2, '', -1);
    await scene.commit('of a former member', 9, b.id, b.epoch);
    await b.beat('comes back', JOIN);
    await b.send('leaves again', { memberEpoch: -1 });
    await remove('without members');
    await b.send('after the deletion');
    await scene.fetchOffsets('after the deletion', b.id, b.epoch);
  },
};

export const assignments: Script = {
  subject: 'Assignments',
  async run(stage) {
    for (const serverAssignor of [null, 'range']) {
      const scene = await Scene.open(stage, `assignor ${serverAssignor}`);
      const members: NewMember[] = [];
      for (const id of ['zoe', 'adam', 'mia', 'static', 'ben', 'idle']) {
        members.push(new NewMember(scene, id, { serverAssignor, instanceId: id === 'static' ? 'z' : null }));
        await settle(`with ${id}`, ...members.toReversed());
      }
      await scene.describe('with more members than partitions');
      for (const member of members.splice(0, 3)) await member.send('leaves', { memberEpoch: -1 });
      await settle('with three', ...members);
    }
    const scene = await Scene.open(stage, 'unequal');
    const a = new NewMember(scene, 'a', { subscribedTopicNames: [TOPIC, OTHER_TOPIC] });
    const b = new NewMember(scene, 'b', { subscribedTopicNames: [OTHER_TOPIC] });
    const none = new NewMember(scene, 'none', { subscribedTopicNames: [] });
    await settle('with unequal subscriptions', a, b, none);
    await b.beat('wants another assignor', { serverAssignor: 'range' });
    await b.beat('wants nothing', { subscribedTopicNames: [] });
    await b.beat('releases all', { subscribedTopicNames: [] });
    await a.beat('takes all');
  },
};

export const epochs: Script = {
  subject: 'Epochs',
  async run(stage) {
    const scene = await Scene.open(stage, 'epochs');
    const [a, b] = await twoMembers(scene);
    const all = a.owned;
    await b.send('repeats its join', JOIN);
    await b.send('repeats its join again', JOIN);
    await a.beat('is asked to release', SHORT);
    await a.send('is not asked again', SHORT);
    await a.send('has not released', { topicPartitions: all });
    await b.beat('waits');
    const kept = a.owned;
    const c = new NewMember(scene, 'c');
    await c.beat('joins');
    await a.beat('releases, and is asked for more');
    await a.send('releases, but misses the response');
    await a.send('with the previous epoch and no list', SHORT);
    await a.send('with the previous epoch and too much', { topicPartitions: kept });
    await a.send('with the previous epoch and an empty topic', {
      topicPartitions: [{ topicId: '1'.repeat(32), partitions: [] }],
    });
    await a.send('with an older epoch', { memberEpoch: 1 });
    await a.send('with a later epoch', { memberEpoch: 9 });
    await a.send('joins again', JOIN);
    await scene.commit('with the previous epoch', 9, a.id, a.epoch);
    await scene.fetchOffsets('with the previous epoch', a.id, a.epoch);
    await a.beat('with the previous epoch');
    await b.beat('gets its partitions', SHORT);
    for (const version of [2, 8, 9]) await scene.commit('with the epoch', version, a.id, a.epoch);
    await scene.commit('with a later epoch', 9, a.id, 9);
    await scene.commit('of a stranger', 9, 'stranger', a.epoch);
    await scene.commit('of no member', 9, '', -1);
    for (const [memberId, epoch] of [
      [a.id, a.epoch],
      [a.id, -1],
      [null, -1],
      [null, a.epoch],
      ['', -1],
      ['stranger', 1],
    ] as const) {
      await scene.fetchOffsets(`of ${memberId} in epoch ${epoch}`, memberId, epoch);
    }
    await scene.request('OffsetFetch', 7, 'without a member', { groupId: scene.group, topics: null });
    await a.send('leaves', { memberEpoch: -1 });
    await a.send('leaves again', { memberEpoch: -1 });
    await a.send('has left');
    await b.beat('gets more');
    await a.beat('joins with the same id', JOIN);
    await b.beat('lists nothing', { topicPartitions: [] });
    await settle('at last', a, b, c);
  },
};

export const staticMembers: Script = {
  subject: 'Static members',
  async run(stage) {
    const scene = await Scene.open(stage, 'static');
    const [a, b] = await twoMembers(scene, { instanceId: 'i' });
    const next = new NewMember(scene, 'next', { instanceId: 'i' });
    await settle('together', a, b);
    await next.send('comes too early');
    await a.send('repeats its join', JOIN);
    await a.send('with an unknown instance id', { instanceId: 'other' });
    await a.send('without its instance id', { instanceId: null });
    await next.send('leaves in its place', { memberEpoch: -2 });
    await a.send('leaves for a restart', { memberEpoch: -2 });
    await a.send('leaves again', { memberEpoch: -2 });
    await scene.describe('during the restart');
    await scene.commit('during the restart', 9, a.id, a.epoch);
    await a.send('has left');
    await b.beat('notices nothing');
    await a.beat('comes back with its id', JOIN);
    await a.send('leaves for another restart', { memberEpoch: -2 });
    await next.beat('takes over');
    await a.send('is fenced');
    await a.send('leaves though it is fenced', { memberEpoch: -1 });
    await scene.commit('of the fenced member', 9, a.id, a.epoch);
    const c = new NewMember(scene, 'c');
    await c.beat('joins');
    await next.beat('is asked to release');
    await next.send('leaves instead', { memberEpoch: -2 });
    await settle('without it', b, c);
    await a.beat('takes over with another topic', { ...JOIN, subscribedTopicNames: [OTHER_TOPIC] });
    await a.send('leaves for good', { memberEpoch: -1 });
    await a.send('has left for good');
  },
};

export const topicChanges: Script = {
  subject: 'Topics that change',
  async run(stage) {
    const topic = 'changing';
    const a = new NewMember(await Scene.open(stage, 'changes'), 'a', { subscribedTopicNames: [topic] });
    await a.beat('joins without its topic');
    const changes = {
      creation: () => createTopic(stage, topic, { assignment: [[1, 2]] }),
      growth: () => addPartition(stage, topic, 2),
      deletion: () => deleteTopic(stage, topic),
      'second creation': () => createTopic(stage, topic),
    };
    for (const [name, change] of Object.entries(changes)) {
      await change();
      await a.untilNews();
      await settle(`after the ${name}`, a);
    }
  },
};

export const deadlines: Script = {
  subject: 'Deadlines',
  async run(stage) {
    const slow = await Scene.open(stage, 'slow');
    const [a, b] = await twoMembers(slow, { rebalanceTimeoutMs: 500 });
    await a.send('is asked to release');
    await a.untilNews();
    await a.send('has not released in time');
    await b.beat('gets all');

    const silent = await Scene.open(stage, 'silent');
    const [left, gone] = await twoMembers(silent, { instanceId: 'i' });
    await left.send('leaves for a restart', { memberEpoch: -2 });
    for (const { id } of [left, gone]) await silent.untilGone(id);
    await silent.describe('after the sessions');
    await gone.send('comes too late');
  },
};

export const restart: Script = {
  subject: 'A restart of the coordinator',
  async run(stage) {
    const scene = await Scene.open(stage, 'restart');
    const [a, b] = await twoMembers(scene);
    await a.beat('is asked to release');
    await stage.side.stopBroker(scene.coordinator);
    await stage.side.startBroker(scene.coordinator);
    await Scene.open(stage, scene.group);
    await scene.describe('after the restart');
    await settle('after the restart', a, b);
  },
};
