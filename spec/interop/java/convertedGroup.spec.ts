// A Java consumer with group.protocol=consumer makes the broker take over the assignment of a sticky group.
import { cluster, LATEST, useBrokers } from '../../real/support/coordinators';
import { joinJava } from '../../support/clients/joinJava';
import { LOADED } from '../../support/group/loadedGroup';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { CONSUMER, CONSUMER_RELEASES } from '../support/consumerProtocol';
import { MoveWatch } from '../support/MoveWatch';
import { listing } from '../support/stickyClients';

describe.each(CONSUMER_RELEASES)('a group on Kafka %s', (kafka) => {
  useBrokers(kafka);

  it.each([
    { assignor: 'cooperative-sticky', protocol: { interrupted: [] } },
    { assignor: 'sticky', protocol: {} },
  ])('with $assignor is converted to the new protocol and back', async ({ assignor, protocol }) => {
    await using group = await TestGroup.on(cluster, { ...LOADED, partitions: 12 });
    // The broker refuses to convert a group if an assignment has user data, which this setting may add.
    const properties = { ...listing(assignor), ...LATEST };
    const members = [await group.join({ properties }), await group.join({ properties })];
    await group.settle();
    await group.countFromNow();
    const moves = new MoveWatch(group, members);

    const java = await joinJava(group, '4.4.0', CONSUMER);
    expect(await moves.settle()).toMatchObject({ taken: 4, ...protocol });
    const third = await group.join({ properties });
    expect(await moves.settle()).toMatchObject({ taken: 2, ...protocol });
    await group.leave(java);
    expect(await moves.settle()).toMatchObject({ taken: 0, ...protocol });
    await group.leave(third);
    expect(await moves.settle()).toMatchObject({ taken: 0, ...protocol });
    expect(await group.flaws()).toEqual(FLAWLESS);
  });
});
