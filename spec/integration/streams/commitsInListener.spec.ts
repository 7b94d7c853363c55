import type { NextOffset } from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import { TestGroup } from '../../support/group/TestGroup';
import { sessionOf } from '../../support/members/LocalMember';

describe('commitOffsets with a list', () => {
  /** A member that commits the offsets of its messages in `beforeReleasingPartitions`, and these others. */
  async function sinkOf(group: TestGroup, others: NextOffset[] = []) {
    const member = group.prepare({ properties: { 'auto.commit.enable': false } });
    const { connector, messages } = member;
    const offsets = () => [...others, ...messages.map((at) => ({ ...at, nextOffset: at.offset + 1 }))];
    connector.setConsumerRebalanceListener({
      beforeReleasingPartitions: () => connector.commitOffsets(offsets()),
    });
    return member.start();
  }

  it('in the rebalance listener lets a member rejoin after a lost session', async () => {
    await using cluster = await startCluster();
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    const member = await sinkOf(group);
    cluster.produce('t', ['before']);
    await member.untilReceived(1);

    cluster.expireSession(sessionOf(member));
    await group.until('the loss', () => member.eventsOf('partitions:lost').length > 0);
    cluster.produce('t', ['after']);

    await group.until('the next message', () => member.messages.at(-1)?.value === 'after');
    expect(member.logged.warnings).toContainEqual(
      expect.stringMatching(/ignored the offsets of t\/0 .*does not own/),
    );
  });

  it('commits the owned partitions in the rebalance listener, but rejects elsewhere', async () => {
    await using cluster = await startCluster();
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    const foreign = { topic: 't', partition: 7, nextOffset: 5 };
    const member = await sinkOf(group, [foreign]);
    cluster.produce('t', ['a', 'b']);
    await member.untilReceived(2);

    await expect(member.connector.commitOffsets([foreign])).rejects.toMatchObject({ code: 'NOT_OWNED' });
    await member.stop();

    expect([...(await group.stored())]).toEqual([['t/0', 2]]);
  });
});
