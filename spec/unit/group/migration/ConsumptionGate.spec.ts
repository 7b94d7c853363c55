import type { Driver } from '../../../../lib/group/Driver';
import type { GroupMembershipOptions } from '../../../../lib/group/GroupMembership';
import type { CreateDriver } from '../../../../lib/group/Member';
import { GatedMember, ConsumptionGate } from '../../../../lib/group/migration/ConsumptionGate';
import { brokerWith } from '../../fetch/support/consumption';
import { MemberUnderTest, Reader } from '../../fetch/support/MemberUnderTest';
import { clusterOf } from '../../fetch/support/parts';

class Probe extends GatedMember {
  get commitsAfterLoss(): boolean {
    return this.handover.prepareForLoss() !== null;
  }
}

/** The member never joins. */
const idleDriver: CreateDriver = () => ({ isCooperative: false }) as Driver;

describe('a migrating member that loses its session', () => {
  // While it waits, the connector's partitions belong to its member in the other group.
  it.each([
    ['reading', true],
    ['ending', true],
    ['waiting', false],
  ] as const)('in the state "%s" commits the finished work: %s', async (state, commits) => {
    await using broker = await brokerWith(3);
    const cluster = clusterOf([broker]);
    await using owner = new MemberUnderTest(cluster);
    const reader = new Reader(owner.stream);
    await owner.claim([0]);
    await reader.until(3);

    const options = { cluster, consumption: owner.consumption } as GroupMembershipOptions;
    const member = new Probe(
      owner.runs.context,
      options,
      idleDriver,
      new ConsumptionGate(state, () => undefined),
    );
    expect(member.commitsAfterLoss).toBe(commits);
  });
});
