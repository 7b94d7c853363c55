// Groups of our members and kafkajs consumers.
import { joinKafkajs } from '../../support/clients/joinKafkajs';
import { startCluster } from '../../support/cluster/startCluster';
import { LOADED } from '../../support/group/loadedGroup';
import { leadInTurn } from '../../support/group/scenarios';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { replaceAndRollBack } from '../support/replacement';

describe('a group of our members and kafkajs consumers', () => {
  it.each([
    { kafka: '0.10.2.2', strategy: 'range' },
    { kafka: '3.9.1', strategy: 'RoundRobinAssigner' },
  ] as const)(
    'shares the partitions on embedded brokers of $kafka with $strategy, whichever client leads, and loses nothing',
    async ({ kafka, strategy }) => {
      await using cluster = await startCluster({ on: 'embedded', kafka, brokers: 2 });
      await using group = await TestGroup.on(cluster, LOADED);
      await leadInTurn(group, () => joinKafkajs(group, { strategy }));
      expect(await group.flaws()).toEqual(FLAWLESS);
    },
  );

  it('replaces live kafkajs members one at a time with the default strategies, and back, without a loss', async () => {
    await using cluster = await startCluster({ on: 'embedded', kafka: '3.9.1', brokers: 2 });
    await using group = await TestGroup.on(cluster, LOADED);
    await replaceAndRollBack(group, {
      joinOld: () => joinKafkajs(group, { strategy: 'RoundRobinAssigner' }),
      joinOurs: () => group.join({ properties: { 'isolation.level': 'read_committed' } }),
      settle: (...members) => group.settle(...members),
    });
    expect(await group.flaws()).toEqual(FLAWLESS);
  });
});
