// Groups of our members and kafkajs consumers.
import { flawsBesideKafkajs, joinKafkajs } from '../../support/clients/joinKafkajs';
import { FLAWLESS, GroupScene } from '../../support/members/GroupScene';

describe('a group of our members and kafkajs consumers', () => {
  it.each([
    { kafka: '0.10.2.2', strategy: 'range' },
    { kafka: '3.9.1', strategy: 'RoundRobinAssigner' },
  ] as const)(
    'shares the partitions on embedded brokers of $kafka with $strategy, whichever client leads, and loses nothing',
    async ({ kafka, strategy }) => {
      await using scene = await GroupScene.embedded(kafka);
      await scene.leadInTurn(() => joinKafkajs(scene, { strategy }));
      expect(await flawsBesideKafkajs(scene)).toEqual(FLAWLESS);
    },
  );
});
