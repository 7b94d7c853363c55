import type { ConnectorConfig, Message } from '../../../lib';
import { lostSessions } from '../../support/checker/excuses';
import { cluster, producer, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { LocalMember, type LocalMemberOptions } from '../../support/members/LocalMember';
import { offsetsIn, range } from '../../support/members/readOn';
import { storedOffset } from '../../support/ownership';
import { FaultProxy } from '../../support/proxy/FaultProxy';
import { waitFor } from '../../support/waitFor';
import { useClocksWithoutStalls } from '../../support/withoutStalls';

const LIMIT_MS = 90_000;
const MANUAL = { 'auto.commit.enable': false } as const;

let topics = 0;

useCluster({ kafka: '3.9.1' });
useClocksWithoutStalls();

/** Creates a topic with `count` messages in each partition. The group has the same name. */
async function topicWith(count: number, partitions = 1): Promise<string> {
  topics += 1;
  const topic = `topic-${topics}`;
  await cluster.createTopic(topic, { partitions });
  for (let partition = 0; partition < partitions; partition += 1) await produce(topic, partition, count);
  return topic;
}

async function produce(topic: string, partition: number, count: number): Promise<void> {
  if (count > 0)
    await producer.send(
      topic,
      partition,
      range(0, count).map((n) => ({ value: `${n}` })),
    );
}

function memberOf(
  topic: string,
  properties: Partial<ConnectorConfig> = {},
  more: Partial<LocalMemberOptions> = {},
): Promise<LocalMember> {
  return LocalMember.start({
    zookeeperConnect: cluster.zookeeperConnect,
    group: topic,
    topics: { [topic]: 1 },
    properties,
    ...more,
  });
}

function stored(topic: string, partition = 0): Promise<string | null> {
  return storedOffset(zookeeper, topic, topic, partition);
}

/** Reads the next messages and returns their offsets. The last one stays unprocessed. */
async function take(member: LocalMember, count: number): Promise<number[]> {
  const messages: Message[] = [];
  for await (const message of member.stream()) {
    messages.push(message);
    if (messages.length === count) break;
  }
  return messages.map(({ offset }) => offset);
}

const untilCount = (member: LocalMember, count: number): Promise<boolean> =>
  waitFor(() => member.messages.length >= count, {
    timeoutMs: LIMIT_MS,
    description: `${count} messages`,
    details: () => JSON.stringify(member.messages.slice(-5)),
  });

describe('after a loop over a stream ends', () => {
  it.each(['break', 'throw'] as const)(
    'with a %s, the next loop gets the last message again',
    async (how) => {
      const topic = await topicWith(6);
      await using member = await memberOf(topic, {}, { consume: false });
      const leave = async (): Promise<void> => {
        for await (const { offset } of member.stream()) {
          if (offset < 2) continue;
          if (how === 'break') break;
          throw new Error('the application failed');
        }
      };
      await leave().catch((error: unknown) => {
        if (!(error instanceof Error) || error.message !== 'the application failed') throw error;
      });
      await expect(take(member, 3)).resolves.toEqual([2, 3, 4]);
      await member.stop();
      await expect(stored(topic)).resolves.toBe('4');
    },
  );
});

describe('auto.commit.enable=false', () => {
  it('lets the next owner of a partition start at the offset that the application committed', async () => {
    const topic = await topicWith(10, 2);
    await using first = await memberOf(topic, MANUAL);
    await untilCount(first, 20);
    await first.connector.commitOffsets([
      { topic, partition: 0, nextOffset: 4 },
      { topic, partition: 1, nextOffset: 7 },
    ]);
    await using second = await memberOf(topic, MANUAL);
    await untilCount(second, 3);
    await waitFor(() => first.owned.length === 1 && second.owned.length === 1, {
      timeoutMs: LIMIT_MS,
      description: 'a partition each',
    });
    await produce(topic, 0, 1);
    await produce(topic, 1, 1);
    await untilCount(first, 21);
    await untilCount(second, 4);
    expect(offsetsIn(second.messages, 1)).toEqual(range(7, 11));
    expect(offsetsIn(first.messages, 0)).toEqual(range(0, 11)); // the partition it kept
    await first.stop();
    await second.stop();
    await expect(Promise.all([stored(topic, 0), stored(topic, 1)])).resolves.toEqual(['4', '7']);
  });

  it('lets the next member start at the offset that the application committed before the shutdown', async () => {
    const topic = await topicWith(10);
    await using first = await memberOf(topic, MANUAL);
    await untilCount(first, 10);
    await first.connector.commitOffsets([{ topic, partition: 0, nextOffset: 6 }]);
    await first.stop();
    await using second = await memberOf(topic, MANUAL);
    await untilCount(second, 4);
    await second.stop();
    expect(offsetsIn(second.messages, 0)).toEqual(range(6, 10));
  });

  it('with auto.offset.reset=largest loses the messages produced between runs until an offset is committed', async () => {
    const topic = await topicWith(3);
    const properties = { ...MANUAL, 'auto.offset.reset': 'largest' } as const;
    const started = async (): Promise<LocalMember> => {
      const member = await memberOf(topic, properties);
      await waitFor(() => member.eventsOf('offset:reset').length === 1, {
        timeoutMs: LIMIT_MS,
        description: 'the start position',
      });
      return member;
    };
    await using first = await started();
    await produce(topic, 0, 2);
    await untilCount(first, 2);
    await first.stop();
    await expect(stored(topic)).resolves.toBeNull();
    await produce(topic, 0, 2); // while no member runs
    await using second = await started();
    await produce(topic, 0, 2);
    await untilCount(second, 2);
    await second.connector.commitOffsets();
    await second.stop();
    await produce(topic, 0, 2);
    await using third = await memberOf(topic, properties);
    await untilCount(third, 2);
    await third.stop();
    expect([first, second, third].map(({ messages }) => offsetsIn(messages, 0))).toEqual([
      [3, 4],
      [7, 8],
      [9, 10],
    ]);
    expect(third.eventsOf('offset:reset')).toEqual([]);
  });
});

describe('auto.offset.reset=largest', () => {
  it('skips only the messages produced before the first claim, and later runs skip nothing', async () => {
    const topic = await topicWith(3);
    const properties = { 'auto.offset.reset': 'largest' } as const;
    await using first = await memberOf(topic, properties);
    await waitFor(() => first.eventsOf('offset:reset').length === 1, {
      timeoutMs: LIMIT_MS,
      description: 'the start position',
    });
    await first.stop(); // it has read nothing
    await produce(topic, 0, 4); // while no member runs
    await using second = await memberOf(topic, properties);
    await untilCount(second, 4);
    await second.stop();
    expect(first.messages).toEqual([]);
    expect(offsetsIn(second.messages, 0)).toEqual(range(3, 7));
    expect(second.eventsOf('offset:reset')).toEqual([]);
  });
});

describe('a commit while a message is being processed, followed by a simulated crash,', () => {
  /** The first member commits while it processes offset 5, and its session ends. Returns what the second one gets. */
  async function afterCrash(
    commit: (member: LocalMember, topic: string) => Promise<void>,
  ): Promise<number[]> {
    const topic = await topicWith(10);
    await using first = await memberOf(topic, MANUAL, { consume: false });
    let crash: () => void = () => undefined;
    const crashed = new Promise<void>((resolve) => (crash = resolve));
    let isCommitted = false;
    const loop = (async () => {
      for await (const { offset } of first.stream()) {
        if (offset !== 5) continue;
        await commit(first, topic);
        isCommitted = true;
        await crashed;
        return;
      }
    })();
    try {
      await waitFor(() => isCommitted, { timeoutMs: LIMIT_MS, description: 'the commit' });
      // Its id sorts first, so it gets the only partition when the first member is gone, and keeps it afterwards.
      const starting = memberOf(topic, { ...MANUAL, 'consumer.id': 'a' });
      await cluster.expireSession(first.eventsOf('session:connected').at(-1)?.sessionId ?? '');
      await using second = await starting;
      await waitFor(() => second.messages.at(-1)?.offset === 9, {
        timeoutMs: LIMIT_MS,
        description: 'the remaining messages',
      });
      await second.stop();
      return offsetsIn(second.messages, 0);
    } finally {
      crash();
      await loop;
    }
  }

  it('loses that message with stream.commitOffsets(), which says that it is done', async () => {
    await expect(afterCrash((member) => member.stream().commitOffsets())).resolves.toEqual(range(6, 10));
  });

  it('loses nothing with connector.commitOffsets(), which commits only the processed messages', async () => {
    await expect(afterCrash(({ connector }) => connector.commitOffsets())).resolves.toEqual(range(5, 10));
  });

  it('loses nothing with commitOffsets(offsets), which commits exactly the given offsets', async () => {
    const offsets = await afterCrash(({ connector }, topic) =>
      connector.commitOffsets([{ topic, partition: 0, nextOffset: 5 }]),
    );
    expect(offsets).toEqual(range(5, 10));
  });
});

describe('a network that goes silent for longer than the session', () => {
  it('causes no message loss; the new owner repeats only messages delivered since the last commit', async () => {
    const [server] = cluster.zookeeperServers;
    await using proxy = await FaultProxy.to(server ?? { host: '', port: 0 });
    await using group = await TestGroup.on(cluster, {
      load: true,
      properties: { 'auto.commit.interval.ms': 300 },
    });
    const cutOff = await group.join({
      zookeeperConnect: `${proxy.address}/kafka`,
      properties: { 'zookeeper.session.timeout.ms': 2000 },
    });
    const other = await group.join();
    await group.settle();
    const commits = cutOff.eventsOf('offsets:committed').length;
    await group.until('commits', () => cutOff.eventsOf('offsets:committed').length > commits + 1);

    proxy.blackHole();
    await group.until('the loss of the partitions', () => cutOff.eventsOf('partitions:lost').length > 0);
    // From here on, the cut-off member commits and delivers nothing.
    const had = cutOff.messages.length;
    await group.settle(other);
    expect(cutOff.messages).toHaveLength(had);

    proxy.heal();
    await group.settle();
    group.excuse(lostSessions(cutOff));
    expect(await group.end()).toEqual(FLAWLESS);
  });
});
