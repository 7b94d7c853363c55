import { zookeeper } from '../../support/cluster/useCluster';
import { FLAWLESS } from '../../support/group/TestGroup';
import { GroupOffsets } from '../../support/GroupOffsets';
import type { LocalMember } from '../../support/members/LocalMember';
import { offsetsIn } from '../../support/members/readOn';
import { Producer } from '../../support/produce/Producer';
import {
  endsOf,
  inKafka,
  inZookeeper,
  newGroup,
  onEachRelease,
  SHORT_SESSIONS,
  storeInKafka,
  type Group,
} from '../support/migration';

const REWOUND = 2;
const STALE = 6;

async function storeInZookeeper(group: Group, offset: number): Promise<void> {
  for (const partition of group.partitions) {
    await zookeeper.mkdirp(group.offset(partition));
    await zookeeper.set(group.offset(partition), String(offset));
  }
}

/** The member stays at the rewound offsets while the group moves, and must then continue there. */
async function expectRewound(group: Group, member: LocalMember, move: () => Promise<void>): Promise<void> {
  const { topic, partitions } = group;
  const { connector, messages } = member;
  await group.until('old messages', () => partitions.every((n) => offsetsIn(messages, n).includes(STALE)));
  connector.pause([{ topic }]);
  const positions = partitions.map((partition) => ({ topic, partition, nextOffset: REWOUND }));
  for (const position of positions) await connector.seek(position);
  await connector.commitOffsets(positions);
  const before = messages.length;

  await move();
  await group.untilOwned(member, partitions);
  expect(messages).toHaveLength(before);
  connector.resume([{ topic }]);
  await group.settle();
  expect(partitions.map((n) => offsetsIn(messages.slice(before), n)[0])).toEqual([REWOUND, REWOUND]);
  group.excuse(({ offset }) => Number(offset >= REWOUND));
}

/** A group that has switched, and whose members have stopped. Kafka has none of its offsets any more. */
async function forgottenGroup(): Promise<Group> {
  const group = await newGroup({ partitions: 2 });
  const member = await group.join();
  await group.switch();
  await group.settle();
  await group.leave(member);
  await storeInKafka(group, -1);
  return group;
}

onEachRelease(() => {
  it.concurrent.each(['migrating', 'coordinator'] as const)(
    'a partition that was added just before the last copied commit is read from its start by a %s member',
    async (membership) => {
      await using group = await newGroup({ partitions: 1, load: false });
      await using producer = new Producer({ brokers: group.cluster.brokers, magic: 2 });
      const first = await group.join();
      await group.switch();
      await group.leave(first);
      await group.addPartitions(2);
      await producer.send(group.topic, 1, [{ value: 'first', timestamp: Date.now() - 1_000 }]);
      await producer.send(group.topic, 0, [{ value: 'committed' }]);
      // Like a copy from ZooKeeper, it has no epoch.
      await new GroupOffsets(group.cluster.brokers, group.name).store(group.topic, 0, 1);
      if (membership === 'coordinator') await group.finish();

      const { messages } = await group.join({
        properties: {
          'auto.offset.reset': 'largest',
          'group.membership': membership,
          'offsets.storage': 'kafka',
        },
      });
      await producer.send(group.topic, 1, [{ value: 'second' }]);
      await group.until('a message', () => offsetsIn(messages, 1).length > 0);
      expect(offsetsIn(messages, 1)[0]).toBe(0);
    },
  );

  describe('offsets that were rewound count, although the other store has larger ones,', () => {
    it.concurrent.each(['zookeeper', 'kafka'] as const)('in a switch from %s', async (store) => {
      await using group = await newGroup({ store, partitions: 2 });
      await expectRewound(group, await group.join(), async () => {
        await (store === 'kafka' ? storeInZookeeper : storeInKafka)(group, STALE);
        await group.switch();
      });
      expect(await group.end()).toEqual(FLAWLESS);
    });

    it.concurrent.each(['zookeeper', 'kafka', 'both'] as const)('on the way back to %s', async (store) => {
      await using group = await newGroup({ store, partitions: 2 });
      const member = await group.join();
      await group.switch();
      await group.settle();
      await expectRewound(group, member, async () => {
        await storeInZookeeper(group, STALE);
        await group.back();
      });
      expect(await group.end()).toEqual(FLAWLESS);
    });
  });

  describe('a topic that nobody reads at the moment', () => {
    it.concurrent.each(['zookeeper', 'kafka'] as const)(
      'keeps its offsets from %s in both directions, also those of a dead member',
      async (store) => {
        const other = `unread-${store}`;
        await using group = await newGroup({ store, topics: { [`read-${store}`]: 2, [other]: 2 } });
        const topics = { [other]: 1 };
        await group.join();
        const dead = await group.joinProcess({ topics, properties: SHORT_SESSIONS });
        await group.settle();
        const inOwnStore = store === 'kafka' ? inKafka : inZookeeper;
        await group.until('commits', async () => Math.min(...(await inOwnStore(group, other))) > 0);
        await group.kill(dead);
        await group.switch();
        expect(Math.min(...(await inKafka(group, other)))).toBeGreaterThan(0);

        const successor = await group.join({ topics, properties: { 'group.membership': 'coordinator' } });
        await group.settle();
        await group.leave(successor);
        await group.back();
        await group.join({ topics, properties: { 'group.membership': 'zookeeper' } });
        await group.settle();
        expect(await group.end()).toEqual(FLAWLESS);
      },
    );

    it.concurrent('loses an offset that only the other store has', async () => {
      await using group = await newGroup({ topics: { current: 2, former: 2 } });
      await storeInKafka(group, STALE, 'former');
      await group.join();
      await group.switch();
      expect(await inKafka(group, 'former')).toEqual([-1, -1]);
      await group.join({ topics: { former: 1 } });
      await group.settle();
      expect(await group.end()).toEqual(FLAWLESS);
    });
  });

  // spec/real/migration has brokers that delete them.
  describe("ZooKeeper's copy of the offsets", () => {
    it.concurrent('follows the commits at the coordinator', async () => {
      await using group = await newGroup({ partitions: 2 });
      const member = await group.join();
      await group.switch();
      await group.settle();
      await group.whileQuiet(async () => {
        await member.connector.commitOffsets();
        await group.untilStored();
        expect(await inKafka(group)).toEqual(await endsOf(group));
      });
      expect(await group.end()).toEqual(FLAWLESS);
    });

    it.concurrent('counts for a member that starts after Kafka has lost them', async () => {
      await using group = await forgottenGroup();
      await group.settle(await group.join());
      expect(await group.end()).toEqual(FLAWLESS);
    });

    it.concurrent('counts if the group then goes back without members', async () => {
      await using group = await forgottenGroup();
      await group.admin.switchToZookeeper(group.name, { waitMs: 90_000 });
      await group.untilPhase('zookeeper');
      await group.settle(await group.join({ properties: { 'group.membership': 'zookeeper' } }));
      expect(await group.end()).toEqual(FLAWLESS);
    });
  });
});
