// Groups with other clients on real brokers.
import { cluster, COORDINATORS, LATEST, useBrokers, useTappedBroker } from '../real/support/coordinators';
import { joinJava } from '../support/clients/joinJava';
import { joinKafkajs } from '../support/clients/joinKafkajs';
import { joinKcat } from '../support/clients/joinKcat';
import { LOADED, type LoadedGroup } from '../support/group/loadedGroup';
import type { Member } from '../support/group/Member';
import { leadInTurn } from '../support/group/scenarios';
import { FLAWLESS, TestGroup } from '../support/group/TestGroup';
import { isSince } from '../tools/matrix/releases';

interface Client {
  readonly name: string;
  /** The oldest brokers that it supports. */
  readonly since: string;
  readonly join: (group: LoadedGroup, reset: 'earliest' | 'latest') => Promise<Member>;
}

const CLIENTS: readonly Client[] = [
  {
    name: 'Java',
    since: '0.9',
    join: (group, reset) => joinJava(group, cluster.kafka, { 'auto.offset.reset': reset }),
  },
  { name: 'kcat', since: '0.9', join: joinKcat },
  {
    name: 'kafkajs',
    since: '0.10',
    join: (group, reset) => joinKafkajs(group, { fromBeginning: reset === 'earliest' }),
  },
];

describe.each(COORDINATORS)('a mixed group on Kafka %s', (kafka) => {
  const clients = CLIENTS.filter(({ since }) => isSince(kafka, since));
  // The tap keeps Kafka 0.9 from losing the requests of other clients when one of our members starts.
  if (kafka === '0.9.0.1') useTappedBroker(kafka);
  else useBrokers(kafka);

  it.each(clients)('shares the partitions with $name, whichever client leads', async ({ join }) => {
    await using group = await TestGroup.on(cluster, LOADED);
    await leadInTurn(group, () => join(group, 'earliest'));
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it.each(clients)(
    'with auto.offset.reset=latest is led by our member, then by $name with all clients',
    async (client) => {
      await using group = await TestGroup.on(cluster, { ...LOADED, partitions: 12 });
      const first = await group.join({ properties: LATEST });
      await group.settle(first);
      await group.countFromNow();
      const leader = await client.join(group, 'latest');
      await group.settle(first, leader);
      await first.stop();
      await group.settle(leader);
      const members = [leader, await group.join({ properties: LATEST })];
      await group.settle(...members);
      for (const { join } of clients.filter((other) => other !== client)) {
        members.push(await join(group, 'latest'));
        await group.settle(...members);
      }
      expect(await group.flaws()).toEqual(FLAWLESS);
    },
  );
});
