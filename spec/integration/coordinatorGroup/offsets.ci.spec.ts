import { startCluster } from '../../support/cluster/startCluster';
import { committedOf, GROUP_G, numbered, untilReceived, valuesOf } from '../../support/group/embeddedGroup';
import { TestGroup } from '../../support/group/TestGroup';
import { waitFor } from '../../support/waitFor';

describe.each(['0.9', '0.10.2', '1.1', '3.9'] as const)('a group that brokers of %s coordinate', (kafka) => {
  it('shares the partitions, and orderly changes neither lose nor repeat messages', async () => {
    await using cluster = await startCluster({ kafka, brokers: 2 });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 6 } });
    cluster.produce('t', numbered(300, 'a'));
    const first = await group.join({ name: 'first' });
    await group.settle(first);
    const second = await group.join({ name: 'second' });
    await group.settle(first, second);
    cluster.produce('t', numbered(300, 'b'));
    await untilReceived([first, second], [...numbered(300, 'a'), ...numbered(300, 'b')]);
    await first.stop();
    await group.settle(second);
    cluster.produce('t', numbered(300, 'c'));
    const all = ['a', 'b', 'c'].flatMap((prefix) => numbered(300, prefix));
    await untilReceived([first, second], all);
    expect(valuesOf([first, second]).sort()).toEqual(all.sort());
  });
});

describe('the offsets of a coordinated group', () => {
  it('are read before a gained partition is fetched, again after an error', async () => {
    await using cluster = await startCluster({ taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 4 } });
    const tap = cluster.taps.of(1);
    cluster.produce('t', numbered(100, 'old'));
    const first = await group.join({ name: 'first' });
    const second = await group.join({ name: 'second' });
    await group.settle(first, second);
    await untilReceived([first, second], numbered(100, 'old'));
    const [late, refused] = [tap.hold('OffsetFetch', 'first'), tap.hold('OffsetFetch', 'first')];
    await second.stop();
    cluster.produce('t', numbered(100, 'new'));
    await late.arrived;
    expect(first.owned).toEqual([]);
    late.release(14);
    await refused.arrived;
    refused.release(-1);
    await untilReceived([first, second], [...numbered(100, 'old'), ...numbered(100, 'new')]);
    expect(valuesOf([first, second])).toHaveLength(200);
    expect(first.eventsOf('offset:reset').filter(({ why }) => why === 'out-of-range')).toEqual([]);
  });

  it('are committed before a member joins again, so the next owner repeats nothing', async () => {
    await using cluster = await startCluster({ kafka: '1.1' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 4 } });
    cluster.produce('t', numbered(1_000));
    const first = await group.join({ name: 'first' });
    await untilReceived([first], numbered(1_000));
    const second = await group.join({ name: 'second' });
    await group.settle(first, second);
    cluster.produce('t', numbered(100, 'later'));
    await untilReceived([first, second], [...numbered(1_000), ...numbered(100, 'later')]);
    expect(valuesOf([first, second])).toHaveLength(1_100);
  });

  it('are committed when the streams have stopped, so that no message comes after the commit', async () => {
    await using cluster = await startCluster({ kafka: '3.9', taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    const tap = cluster.taps.of(1);
    cluster.produce('t', numbered(10));
    const first = await group.join({ name: 'first' });
    await untilReceived([first], numbered(10));
    const held = tap.hold('OffsetCommit', 'first');
    const starting = group.join({ name: 'second' });
    await held.arrived;
    cluster.produce('t', numbered(10, 'later'));
    await new Promise((resolve) => setTimeout(resolve, 300)); // in which they would come
    expect(valuesOf([first])).toHaveLength(10);
    held.release();
    const second = await starting;
    await untilReceived([first, second], [...numbered(10), ...numbered(10, 'later')]);
    expect(valuesOf([first, second])).toHaveLength(20);
  });

  it('are stored when a member starts at the newest message, so nothing is skipped after a restart', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    cluster.produce('t', numbered(10, 'old'));
    const properties = { 'auto.offset.reset': 'largest' } as const;
    const first = await group.join({ name: 'first', properties });
    await first.stop();
    cluster.produce('t', numbered(10, 'missed'));
    const second = await group.join({ name: 'second', properties });
    const third = await group.join({ name: 'third', properties });
    await group.settle(second, third);
    await untilReceived([second, third], numbered(10, 'missed'));
    expect(valuesOf([first, second, third]).sort()).toEqual(numbered(10, 'missed').sort());
  });

  it('never go back when a member marks a message of a partition that it has lost and regained', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1 } });
    cluster.produce('t', numbered(10));
    const slow = await group.join({
      name: 'slow',
      consume: false,
      properties: { 'max.poll.interval.ms': 500 },
    });
    const loop = slow.stream('t').messages();
    await loop.next(); // stays in progress until the member has lost the partition
    const other = await group.join({ name: 'other' });
    await untilReceived([other], numbered(10));
    await other.stop();
    expect(committedOf(group)).toEqual([10]);
    const next = loop.next(); // marks the first message as processed
    await group.settle(slow);
    await slow.connector.commitOffsets();
    expect(committedOf(group)).toEqual([10]);
    cluster.produce('t', ['later']);
    const { value: message } = (await next) as IteratorResult<{ value: Buffer }, undefined>;
    expect(String(message?.value)).toBe('later');
  });

  it('of a partition without new messages are committed again, because old brokers delete them after a time', async () => {
    await using cluster = await startCluster({ kafka: '1.1', taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    cluster.produce('t', [
      { value: 'a', partition: 0 },
      { value: 'b', partition: 1 },
    ]);
    const member = await group.join({ name: 'member', properties: { 'auto.commit.interval.ms': 20 } });
    await untilReceived([member], ['a', 'b']);
    const commits = (partition: number): number =>
      cluster.taps
        .of(1)
        .requests('OffsetCommit')
        .flatMap(({ topics }) => topics)
        .flatMap(({ partitions }) => partitions)
        .filter((one) => one.partitionIndex === partition && one.committedOffset === 1).length;
    await waitFor(() => commits(0) > 3 && commits(1) > 3, {
      description: 'repeated commits of both partitions',
    });
    expect(committedOf(group)).toEqual([1, 1]);
  });
});

describe('a revoked partition of a coordinated group', () => {
  it('delivers nothing more, even if it comes straight back', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 4 } });
    const values = numbered(2_000);
    cluster.produce('t', values);
    const first = await group.join({ name: 'first', consume: false });
    const seen: string[] = [];
    let started = 0;
    const read = async (): Promise<void> => {
      for await (const { value } of first.stream('t')) {
        seen.push(String(value));
        if (seen.length % 50 === 0 && started < 3) {
          started += 1;
          await new Promise((resolve) => setTimeout(resolve, 5));
        }
      }
    };
    const reading = read();
    await waitFor(() => seen.length > 50, { description: 'the first messages' });
    const second = await group.join({ name: 'second' });
    await second.stop();
    await group.settle(first);
    await waitFor(() => new Set([...seen, ...valuesOf([second])]).size === values.length, {
      description: 'all messages',
    });
    await first.connector.shutdown();
    await reading;
    expect([...seen, ...valuesOf([second])]).toHaveLength(values.length);
  });
});
