import { startCluster } from '../../support/cluster/startCluster';
import { LocalMember, sessionOf } from '../../support/members/LocalMember';
import { rangeOf } from '../../support/ownership';
import { randomOf } from '../../support/randomOf';
import { waitFor } from '../../support/waitFor';

const PARTITIONS = 40;
const LIMIT_MS = 90_000;

it('each partition has one owner and one reader after 10 of 30 members were replaced again and again', async () => {
  await using cluster = await startCluster({ topics: { t: PARTITIONS } });
  const random = randomOf(19);
  const live: LocalMember[] = [];
  const startsAndStops: Promise<unknown>[] = [];
  const until = (description: string, condition: () => boolean): Promise<boolean> =>
    waitFor(condition, { timeoutMs: LIMIT_MS, description });

  /** Does not wait for their rebalances, so that the next crashes interrupt these. */
  const add = async (count: number): Promise<void> => {
    for (let n = 0; n < count; n += 1) {
      const member = new LocalMember({
        zookeeperConnect: cluster.zookeeperConnect,
        group: 'g',
        topics: { t: 1 },
        // The periodic check must not repair what the watches have missed.
        properties: { 'metadata.max.age.ms': 600_000, 'zookeeper.session.timeout.ms': 30_000 },
      });
      live.push(member);
      startsAndStops.push(member.start().catch(() => undefined)); // it may crash while it starts
    }
    await until('all registrations', () => live.every((one) => one.eventsOf('rebalance:started').length > 0));
  };

  /** Without its session, the member can neither commit nor release anything. */
  const crashOne = (): void => {
    for (const member of live.splice(Math.floor(random() * live.length), 1)) {
      cluster.expireSession(sessionOf(member));
      startsAndStops.push(member.stop());
    }
  };

  try {
    await add(30);
    for (let round = 0; round < 5; round += 1) {
      for (let n = 0; n < 10; n += 1) crashOne();
      await add(10);
    }
    const wanted = rangeOf(
      't',
      PARTITIONS,
      live.map(({ consumerId }) => `${consumerId}-0`),
    );
    await until('the owner nodes of the range assignment', () => {
      const nodes = cluster.znodes('/consumers/g');
      return [...wanted].every(([at, thread]) => nodes.get(`/consumers/g/owners/${at}`) === thread);
    });
    cluster.produce(
      't',
      Array.from({ length: PARTITIONS }, (_, partition) => ({ partition, value: 'settled' })),
    );
    await until('all messages', () => live.flatMap(({ messages }) => messages).length >= PARTITIONS);
    const readers = live
      .flatMap(({ messages }) => messages)
      .map(({ partition, threadId }) => [`t/${partition}`, threadId]);
    expect(readers.sort()).toEqual([...wanted].sort());
  } finally {
    await Promise.all([...startsAndStops, ...live.map((member) => member.stop())]);
  }
});
