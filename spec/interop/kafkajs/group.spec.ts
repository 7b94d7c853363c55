// Groups of our members and kafkajs consumers.
import { joinKafkajs } from '../../support/clients/joinKafkajs';
import { onEmbeddedBrokers } from '../../support/group/loadedGroup';
import { leadInTurn } from '../../support/group/scenarios';
import { FLAWLESS } from '../../support/group/TestGroup';

describe('a group of our members and kafkajs consumers', () => {
  it.each([
    { kafka: '0.10.2.2', strategy: 'range' },
    { kafka: '3.9.1', strategy: 'RoundRobinAssigner' },
  ] as const)(
    'shares the partitions on embedded brokers of $kafka with $strategy, whichever client leads, and loses nothing',
    async ({ kafka, strategy }) => {
      await using group = await onEmbeddedBrokers(kafka);
      await leadInTurn(group, () => joinKafkajs(group, { strategy }));
      expect(await group.flaws()).toEqual(FLAWLESS);
    },
  );
});
