// With `sticky`, members of the previous release exchange reports with ours, and a Sarama leader passes on none.
import { cluster, LATEST, tap, useTappedBroker } from '../../real/support/coordinators';
import { joinGo } from '../../support/go/goPrograms';
import { LOADED, type LoadedGroup } from '../../support/group/loadedGroup';
import { FLAWLESS, NO_AUTO_COMMIT, TestGroup } from '../../support/group/TestGroup';
import { memberScriptOf } from '../../support/members/memberScriptOf';
import { PREVIOUS_RELEASE } from '../../support/previousRelease';
import { Generations } from '../support/Generations';
import { listing, ours } from '../support/stickyClients';

const JOIN = {
  current: ours('sticky', LATEST),
  earlier: async (group: LoadedGroup, name: string) => {
    const properties = { ...listing('sticky'), ...NO_AUTO_COMMIT, ...LATEST };
    return group.joinProcess({ name, script: await memberScriptOf(PREVIOUS_RELEASE), properties });
  },
  sarama: (group: LoadedGroup) => joinGo(group, 'sarama', 'sticky'),
};

useTappedBroker('4.4.0');

it.each([
  [['current'], 'current'],
  [['current'], 'earlier'],
  [['earlier'], 'current'],
  [['earlier', 'current'], 'earlier'],
  [['sarama', 'current'], 'current'],
] as const)(
  'partitions that are added beside %j are read from their start by a new member: %s',
  async (old, added) => {
    await using group = await TestGroup.on(cluster, { ...LOADED, partitions: 2 });
    using generations = new Generations(tap, group.name);
    for (const name of old) {
      await JOIN[name](group, name);
      await group.settle();
    }
    await group.countFromNow();
    await group.addPartitions(6);
    await JOIN[added](group, 'new');
    await group.settle();
    expect(generations.last).toEqual({ leader: old[0], assignor: 'sticky' });
    expect(await group.flaws()).toEqual(FLAWLESS);
  },
);
