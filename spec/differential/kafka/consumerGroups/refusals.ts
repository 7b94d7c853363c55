import type { Fields } from '../definitions/messageDefinition';
import { textOf } from '../definitions/messageDefinition';
import type { Script } from '../script';
import { NewMember } from './NewMember';
import { Scene } from './Scene';

/** Changes to a valid join. */
const INVALID: readonly Fields[] = [
  { memberId: ' ', memberEpoch: 1 },
  { memberId: '', memberEpoch: -1 },
  { instanceId: '' },
  { rackId: ' ' },
  { rebalanceTimeoutMs: -1 },
  { topicPartitions: null },
  { topicPartitions: [{ topicId: '1'.repeat(32), partitions: [] }] },
  { subscribedTopicNames: null },
  { memberEpoch: 1 },
  { memberEpoch: -1 },
  { memberEpoch: -2 },
  { memberEpoch: -2, instanceId: 'i' },
  { memberEpoch: -3 },
  { serverAssignor: 'sticky' },
  { serverAssignor: '' },
  { serverAssignor: 'sticky', memberEpoch: -1 },
];

export const refusals: Script = {
  subject: 'Refusals',
  async run(stage) {
    const scene = await Scene.open(stage, 'refusals');
    const member = new NewMember(scene, 'a');
    for (const version of stage.versions('ConsumerGroupHeartbeat')) {
      for (const changes of INVALID) await member.send(`with ${JSON.stringify(changes)}`, changes, version);
    }
    await member.send('without an id', { memberId: '' });
    await member.send('with a broken regular expression', { subscribedTopicRegex: '(' });
    await scene.request(
      'ConsumerGroupHeartbeat',
      1,
      'at the other broker',
      member.request(),
      scene.otherBroker,
    );
    await scene.describe('after all that');
    await member.beat('with an empty regular expression', {
      subscribedTopicNames: null,
      subscribedTopicRegex: '',
    });

    const joined = await scene.look(
      'ConsumerGroupHeartbeat',
      0,
      member.request({ memberId: '', memberEpoch: 0 }),
    );
    const id = textOf(joined['memberId']);
    stage.names.add('id from the broker', id);
    await member.send(
      'and one with an id from the broker',
      { memberId: id, memberEpoch: Number(joined['memberEpoch']) },
      0,
    );

    const nameless = await Scene.open(stage, '');
    await new NewMember(nameless, 'a').send('joins');
    await nameless.describe('without a name');
  },
};
