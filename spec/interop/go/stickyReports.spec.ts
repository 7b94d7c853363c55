// With `sticky`, a Sarama leader passes on no reports.
import { cluster, LATEST, tap, useTappedBroker } from '../../real/support/coordinators';
import { joinGo } from '../../support/go/goPrograms';
import { LOADED, type LoadedGroup } from '../../support/group/loadedGroup';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { Generations } from '../support/Generations';
import { ours } from '../support/stickyClients';

const JOIN = {
  current: ours('sticky', LATEST),
  sarama: (group: LoadedGroup) => joinGo(group, 'sarama', 'sticky'),
};

useTappedBroker('4.4.0');

it.each([
  [['current'], 'current'],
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
