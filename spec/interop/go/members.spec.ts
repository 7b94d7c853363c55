// Groups of our members with Sarama and with franz-go, on real brokers.
import { cluster, LATEST, tap, useTappedBroker } from '../../real/support/coordinators';
import { joinGo } from '../../support/go/goPrograms';
import { LOADED } from '../../support/group/loadedGroup';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { Generations } from '../support/Generations';
import { ours } from '../support/stickyClients';

const STRATEGIES = ['range', 'roundrobin', 'sticky', 'cooperative-sticky'];

useTappedBroker('4.4.0');

describe.each(['sarama', 'franz-go'] as const)('a group with %s', (client) => {
  it.each(STRATEGIES)('loses and repeats nothing with %s, whichever client leads', async (assignor) => {
    await using group = await TestGroup.on(cluster, LOADED);
    using generations = new Generations(tap, group.name);
    const expectLeader = async (leader: string): Promise<void> => {
      await group.settle();
      expect(generations.last).toEqual({ leader, assignor });
    };
    const other = await joinGo(group, client, assignor);
    await expectLeader(client);
    const member = await ours(assignor, LATEST)(group, 'ours');
    await expectLeader(client);
    await group.leave(other);
    await expectLeader('ours');
    await joinGo(group, client, assignor);
    await expectLeader('ours');
    await group.leave(member);
    await expectLeader(client);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });
});
