import type { Script } from '../script';
import { NewMember } from './NewMember';
import { OldMember } from './OldMember';
import { Scene } from './Scene';

/** For brokers with only `range`, at most two members, and no conversion. */
export const limits: Script = {
  subject: 'Limits',
  async run(stage) {
    const scene = await Scene.open(stage, 'limited');
    const [a, old] = [new NewMember(scene, 'a'), new OldMember(scene, 'old')];
    await a.send('wants an assignor that is off', { serverAssignor: 'uniform' });
    await a.beat('joins');
    await old.join('joins');
    await new NewMember(scene, 'third').send('joins');
    await new OldMember(scene, 'third').join('joins');
    await a.beat('is a member of the full group');
    await a.send('leaves', { memberEpoch: -1 });
    await old.sync('is alone');
    await old.step('is alone');
    await scene.describe('not converted back');

    const classic = await Scene.open(stage, 'classic');
    await new OldMember(classic, 'old').found();
    await new NewMember(classic, 'a').send('may not convert the group');
  },
};

export const protocolOff: Script = {
  subject: 'The protocol is off',
  async run(stage) {
    const scene = await Scene.open(stage, 'off');
    await new NewMember(scene, 'a').send('joins');
    await scene.describe('unknown');
    const resources = [
      { resourceType: 32, resourceName: 'off', configurationKeys: ['consumer.session.timeout.ms'] },
    ];
    await scene.request('DescribeConfigs', 4, 'session', { resources });
  },
};
