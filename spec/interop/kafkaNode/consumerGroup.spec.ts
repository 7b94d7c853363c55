// Moving a coordinator group from kafka-node's ConsumerGroup to our members, on real brokers.
import { joinConsumerGroup } from '../../support/clients/joinKafkaNode';
import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import { LOADED } from '../../support/group/loadedGroup';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { firstOffsets, replaceAndRollBack, stopAtEnd } from '../support/replacement';

describe.each([
  { kafka: '0.10.2.2', protocol: 'range' },
  { kafka: '3.9.1', protocol: 'roundrobin' },
] as const)("kafka-node's ConsumerGroup with $protocol on Kafka $kafka", ({ kafka, protocol }) => {
  const properties = { 'partition.assignment.strategy': protocol };
  let cluster: RealCluster;
  beforeAll(async () => {
    cluster = await startCluster({ on: 'real', kafka, brokers: 1 });
  });
  afterAll(() => cluster.stop());

  it('is replaced one member at a time under load, and back, without a loss', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    await replaceAndRollBack(group, {
      joinOld: () => joinConsumerGroup(group, protocol),
      joinOurs: () => group.join({ properties }),
      settle: (...members) => group.settle(...members),
    });
    expect(await group.end()).toEqual(FLAWLESS);
  });

  it('continues exactly where our member stopped, and our member where it stopped', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    const old = joinConsumerGroup(group, protocol);
    await group.settle();
    const afterOld = await stopAtEnd(group, old);

    const ours = await group.join({ properties });
    await group.settle();
    expect(firstOffsets(ours)).toEqual(afterOld);
    const afterOurs = await stopAtEnd(group, ours);

    const oldAgain = joinConsumerGroup(group, protocol);
    await group.settle();
    expect(firstOffsets(oldAgain)).toEqual(afterOurs);
    expect(await group.end()).toEqual(FLAWLESS);
  });
});
