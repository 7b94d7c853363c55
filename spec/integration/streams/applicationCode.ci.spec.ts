import { setTimeout as delay } from 'node:timers/promises';

import { decoders, type ConsumerRebalanceListener } from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import type { EmbeddedGroup } from '../../support/group/embeddedGroup';
import type { GroupKind } from '../../support/group/Member';
import { TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { range } from '../../support/members/readOn';

const AT = { topic: 't', partition: 0 };

/** A group on a cluster of its own. Its topic has one partition with 100 messages. */
async function groupWith(membership: GroupKind): Promise<EmbeddedGroup> {
  const cluster = await startCluster();
  const properties = { 'rebalance.drain.timeout.ms': 50, 'metadata.max.age.ms': 1000 };
  const group = await TestGroup.on(cluster, { membership, topics: { t: 1 }, properties });
  cluster.produce('t', range(0, 100).map(String));
  return group.defer(() => cluster.stop());
}

function joinWithListener(
  group: TestGroup,
  listener: (member: LocalMember) => ConsumerRebalanceListener,
): Promise<LocalMember> {
  const member = group.prepare({ properties: { 'auto.commit.enable': false } });
  member.connector.setConsumerRebalanceListener(listener(member));
  return member.start();
}

/** The warnings and errors that a member has logged, or only those that contain these words. */
function loggedBy({ logged }: LocalMember, words = ''): string[] {
  return [...logged.warnings, ...logged.errors].filter((text) => text.includes(words));
}

function latch(): { readonly opened: Promise<void>; readonly open: () => void } {
  let open = (): void => undefined;
  return { opened: new Promise((resolve) => (open = resolve)), open: () => open() };
}

const offsetsOf = ({ messages }: LocalMember): number[] => messages.map(({ offset }) => offset);
const codesOf = ({ connector }: LocalMember): string[] => connector.health().problems.map(({ code }) => code);

describe.each(['zookeeper', 'coordinator'] as const)('in a %s group', (membership) => {
  describe('a slow beforeStartingFetchers', () => {
    it.concurrent('holds back delivery, also through the next rebalance, and is reported', async () => {
      await using group = await groupWith(membership);
      const database = latch();
      let calls = 0;
      const member = await joinWithListener(group, ({ connector }) => ({
        async beforeStartingFetchers() {
          if (++calls > 1) return;
          await database.opened;
          await connector.seek({ ...AT, nextOffset: 90 });
        },
      }));
      group.cluster.addPartitions('t', 2);
      await group.until(
        'the problem',
        () => member.owned.length === 2 && codesOf(member).includes('LISTENER_STALLED'),
      );
      expect(offsetsOf(member)).toEqual([]);
      expect(loggedBy(member, 'deliver nothing until')).toHaveLength(1);
      database.open();
      await member.untilReceived(10);
      expect(offsetsOf(member)).toEqual(range(90, 100));
      expect(codesOf(member)).toEqual([]);
    });

    it.concurrent('that fails late is called again before anything is delivered', async () => {
      await using group = await groupWith(membership);
      const timeout = latch();
      let calls = 0;
      const member = await joinWithListener(group, ({ connector }) => ({
        async beforeStartingFetchers() {
          if (++calls > 1) return connector.seek({ ...AT, nextOffset: 90 });
          await timeout.opened;
          throw new Error('the database is down');
        },
      }));
      timeout.open();
      await member.untilReceived(10);
      expect(offsetsOf(member)).toEqual(range(90, 100));
      expect(loggedBy(member, 'threw an error')).toHaveLength(1);
    });

    it.concurrent('that keeps failing late is a problem until it succeeds', async () => {
      await using group = await groupWith(membership);
      let isDown = true;
      const member = await joinWithListener(group, (own) => ({
        async beforeStartingFetchers() {
          if (!isDown) return own.connector.seek({ ...AT, nextOffset: 90 });
          const finished = (): number => own.eventsOf('rebalance:finished').length;
          const before = finished();
          await group.until('the end of the rebalance', () => finished() > before);
          throw new Error('the database is down');
        },
      }));
      await group.until('the problem', () => codesOf(member).includes('LISTENER_STALLED'));
      isDown = false;
      await member.untilReceived(10);
      expect(codesOf(member)).toEqual([]);
    });

    it.concurrent('does not hold up a shutdown', async () => {
      await using group = await groupWith(membership);
      const member = group.prepare({ properties: { 'rebalance.drain.timeout.ms': 250_000 } });
      const called = latch();
      member.connector.setConsumerRebalanceListener({
        beforeStartingFetchers: () => new Promise(() => called.open()),
      });
      const starting = member.start();
      await called.opened;
      await member.connector.shutdown();
      expect(offsetsOf(await starting)).toEqual([]);
    });
  });

  describe('an explicit commit', () => {
    it.concurrent.each([true, false])('seeds a new group (auto.commit.enable=%s)', async (isAutomatic) => {
      await using group = await groupWith(membership);
      const properties = { 'auto.offset.reset': 'largest', 'auto.commit.enable': isAutomatic } as const;
      const seeder = await group.join({ properties, consume: false });
      await seeder.connector.commitOffsets([{ ...AT, nextOffset: 95 }]);
      await group.leave(seeder);
      const reader = await group.join({ properties });
      await reader.untilReceived(5);
      expect(offsetsOf(reader)).toEqual(range(95, 100));
      expect([...loggedBy(seeder), ...loggedBy(reader)]).toEqual([]);
    });

    it.concurrent('that would go back is ignored with one warning', async () => {
      await using group = await groupWith(membership);
      const member = await group.join();
      await member.untilReceived(100);
      for (const nextOffset of [100, 100, 50, 40])
        await member.connector.commitOffsets([{ ...AT, nextOffset }]);
      expect(member.eventsOf('offsets:committed').at(-1)?.offsets).toEqual([{ ...AT, nextOffset: 100 }]);
      expect(loggedBy(member)).toEqual([expect.stringMatching(/ignored offset 50 of t\/0: 100 .*seek/)]);
    });
  });

  it.concurrent('resume does nothing for a partition that is not paused', async () => {
    await using group = await groupWith(membership);
    const member = await group.join();
    const { connector } = member;
    expect(() => connector.resume([AT, { topic: 't', partition: 7 }])).not.toThrow();
    await group.leave(member);
    expect(() => connector.resume([AT])).not.toThrow();
  });

  it.concurrent.each(['forEach', 'for await'])(
    '%s waits for the interrupted work of the last loop',
    async (loop) => {
      await using group = await groupWith(membership);
      const member = await group.join({
        properties: { 'consumer.timeout.ms': loop === 'forEach' ? 100 : -1 },
        consume: false,
      });
      // The short timeout must not have to cover a fetch, which can take longer on a busy machine.
      const isFetched = (): boolean =>
        member.connector.ownedPartitions().every(({ highWatermark }) => highWatermark >= 0);
      await group.until('the first fetch', isFetched);
      const [slow, first] = [latch(), new AbortController()];
      const log: string[] = [];
      await member.stream().forEach(
        async () => {
          group.cluster.addPartitions('t', 2);
          first.abort();
          await slow.opened;
          log.push('returned');
        },
        { signal: first.signal },
      );
      const options = { until: 'end' } as const;
      const work = ({ offset }: { offset: number }): number => log.push(String(offset));
      const iterate = async (): Promise<void> => {
        for await (const message of member.stream().messages(options)) work(message);
      };
      const second =
        loop === 'forEach' ? member.stream().forEach(work, { ...options, concurrency: 5 }) : iterate();
      await group.until(
        'the rebalance, and the next fetch',
        () =>
          member.connector.state === 'running' &&
          member.owned.length === 2 &&
          isFetched() &&
          member.connector.metrics()['bytes-queued'] > 0,
      );
      await delay(300); // time to overtake, and to time out
      slow.open();
      await second;
      expect(log).toEqual(['returned', ...range(0, 100).map(String)]);
    },
  );
});

it('a decoder that returns a promise is refused, and its rejection is handled', async () => {
  await using group = await groupWith('coordinator');
  const rejected = Promise.reject(new Error('broken'));
  rejected.catch(() => undefined);
  const caught = jest.spyOn(rejected, 'catch');
  const valueDecoder = (): Buffer => rejected as never;
  const member = await group.join({ consume: false, streams: { valueDecoder } });
  const called = jest.fn();
  await expect(
    member.stream().forEach(called, { until: 'end', retries: 3, onFailure: called }),
  ).rejects.toMatchObject({
    code: 'CONFIG_INVALID',
    message: expect.stringContaining(
      'value decoder returns a promise; wrap it in decoders.awaited',
    ) as string,
  });
  expect([called.mock.calls, caught.mock.calls.length]).toEqual([[], 1]);
});

it('the rejection of an asynchronous check of decoders.json is handled', () => {
  const rejected = Promise.reject(new Error('broken'));
  const caught = jest.spyOn(rejected, 'catch');
  const decode = decoders.json(() => rejected as unknown as boolean);
  expect(() => decode(Buffer.from('1'), { topic: 't', partition: 0, offset: 0, field: 'value' })).toThrow(
    'true or false',
  );
  expect(caught).toHaveBeenCalledTimes(1);
});
