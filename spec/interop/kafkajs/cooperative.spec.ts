// kafkajs has no cooperative assignor, and must not switch a group of cooperative members to its own.
import { Kafka, logLevel } from 'kafkajs';

import { cluster, useBrokers } from '../../real/support/coordinators';
import { LOADED } from '../../support/group/loadedGroup';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { MoveWatch, NO_MOVES } from '../support/MoveWatch';
import { ours } from '../support/stickyClients';

describe.each(['3.9.1', '4.4.0'])('a cooperative group on Kafka %s', (kafka) => {
  useBrokers(kafka);

  it('refuses a kafkajs consumer, and reads on', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    const members = await Promise.all(['one', 'two'].map((name) => ours('cooperative-sticky')(group, name)));
    await group.settle();
    const moves = new MoveWatch(group, members);

    const client = new Kafka({ brokers: group.bootstrapServers.split(','), logLevel: logLevel.NOTHING });
    const consumer = client.consumer({ groupId: group.name });
    group.defer(() => consumer.disconnect());
    let refusal: Error | undefined;
    consumer.on(consumer.events.CRASH, ({ payload }) => (refusal = payload.error));
    await consumer.connect();
    await consumer.subscribe({ topic: group.topic });
    await consumer.run({ eachMessage: () => Promise.resolve() });

    expect(await group.until('the refusal', () => refusal)).toMatchObject({
      type: 'INCONSISTENT_GROUP_PROTOCOL',
    });
    expect(await moves.settle()).toEqual(NO_MOVES);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });
});
