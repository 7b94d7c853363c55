// Groups with other clients on real brokers.
import { cluster, COORDINATORS, LATEST, useBrokers, useTappedBroker } from '../real/support/coordinators';
import { joinJava } from '../support/clients/joinJava';
import { flawsBesideKafkajs, joinKafkajs } from '../support/clients/joinKafkajs';
import { joinKcat } from '../support/clients/joinKcat';
import { FLAWLESS, GroupScene, type LeavingPeer } from '../support/members/GroupScene';
import { isSince } from '../tools/matrix/releases';

interface Client {
  readonly name: string;
  /** The oldest brokers that it supports. */
  readonly since: string;
  readonly join: (scene: GroupScene, reset: 'earliest' | 'latest') => Promise<LeavingPeer>;
}

const CLIENTS: readonly Client[] = [
  {
    name: 'Java',
    since: '0.9',
    join: (scene, reset) => joinJava(scene, cluster.kafka, { 'auto.offset.reset': reset }),
  },
  { name: 'kcat', since: '0.9', join: joinKcat },
  {
    name: 'kafkajs',
    since: '0.10',
    join: (scene, reset) => joinKafkajs(scene, { fromBeginning: reset === 'earliest' }),
  },
];

describe.each(COORDINATORS)('a mixed group on Kafka %s', (kafka) => {
  const clients = CLIENTS.filter(({ since }) => isSince(kafka, since));
  // The tap keeps Kafka 0.9 from losing the requests of other clients when one of our members starts.
  if (kafka === '0.9.0.1') useTappedBroker(kafka);
  else useBrokers(kafka);

  it.each(clients)('shares the partitions with $name, whichever client leads', async ({ join }) => {
    await using scene = await GroupScene.on(cluster);
    await scene.leadInTurn(() => join(scene, 'earliest'));
    expect(await flawsBesideKafkajs(scene)).toEqual(FLAWLESS);
  });

  it.each(clients)(
    'with auto.offset.reset=latest is led by our member, then by $name with all clients',
    async (client) => {
      await using scene = await GroupScene.on(cluster, 12);
      const first = await scene.join(LATEST);
      await scene.untilShared(first);
      await scene.countFromNow();
      const leader = scene.add(await client.join(scene, 'latest'));
      await scene.untilShared(first, leader);
      await first.stop();
      await scene.untilShared(leader);
      const members = [leader, await scene.join(LATEST)];
      await scene.untilShared(...members);
      for (const { join } of clients.filter((other) => other !== client)) {
        members.push(scene.add(await join(scene, 'latest')));
        await scene.untilShared(...members);
      }
      expect(await flawsBesideKafkajs(scene)).toEqual(FLAWLESS);
    },
  );
});
