// Moving a ZooKeeper group from kafka-node's HighLevelConsumer to our members, on real servers.
import { joinHighLevelConsumer } from '../../support/clients/joinKafkaNode';
import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import { ownedBy, type Member } from '../../support/group/Member';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { rangeOf } from '../../support/ownership';
import { firstOffsets, replaceAndRollBack, stopAtEnd } from '../support/replacement';

/** Both clients must order partition 10 after 9, and give the odd one to the same member. */
const PARTITIONS = 11;

/** `TestGroup.settle` expects thread ids in the owner nodes, but a HighLevelConsumer writes its consumer id. */
async function settle(group: TestGroup, ...members: Member[]): Promise<void> {
  const wanted = rangeOf(
    group.topic,
    PARTITIONS,
    members.map(({ consumerId }) => consumerId),
  );
  await group.until('a range for each member', () => {
    const claims = members.flatMap((member) =>
      ownedBy(member).map((at) => wanted.get(at) === member.consumerId),
    );
    return claims.length === PARTITIONS && claims.every(Boolean);
  });
  await group.progress(...members);
}

describe("kafka-node's HighLevelConsumer on Kafka 0.8.2.2", () => {
  let cluster: RealCluster;
  beforeAll(async () => {
    cluster = await startCluster({ on: 'real', kafka: '0.8.2.2', brokers: 1 });
  });
  afterAll(() => cluster.stop());

  it('is replaced one member at a time under load, and back, without a loss', async () => {
    await using group = await TestGroup.on(cluster, { partitions: PARTITIONS, load: true });
    await replaceAndRollBack(group, {
      joinOld: () => joinHighLevelConsumer(group),
      joinOurs: () => group.join(),
      settle: (...members) => settle(group, ...members),
    });
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('continues exactly where our member stopped, and our member where it stopped', async () => {
    await using group = await TestGroup.on(cluster, { partitions: PARTITIONS, load: true });
    const old = joinHighLevelConsumer(group);
    await settle(group, old);
    const afterOld = await stopAtEnd(group, old);

    const ours = await group.join();
    await settle(group, ours);
    expect(firstOffsets(ours)).toEqual(afterOld);
    const afterOurs = await stopAtEnd(group, ours);

    const oldAgain = joinHighLevelConsumer(group);
    await settle(group, oldAgain);
    expect(firstOffsets(oldAgain)).toEqual(afterOurs);
    expect(await group.end()).toEqual(FLAWLESS);
  });
});
