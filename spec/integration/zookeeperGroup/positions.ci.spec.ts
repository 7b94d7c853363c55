import { performance } from 'node:perf_hooks';

import { compareDeliveries } from '../../support/checker/deliveries';
import { cluster, producer, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { LocalMember } from '../../support/members/LocalMember';
import type { ProducedAt } from '../../support/produce/SteadyLoad';
import { BUSY_MS, waitFor } from '../../support/waitFor';
import { complete, LIMIT_MS, local, owned, produceTo, storedOf } from '../support/groups';

describe.each([
  { kafka: '0.8.2.2', brokers: 3 },
  { kafka: '3.9.1', brokers: 2 },
])('a group on Kafka $kafka with $brokers brokers', ({ kafka, brokers }) => {
  useCluster({ kafka, brokers });

  it('keeps the start position of auto.offset.reset=largest if a rebalance comes before the first commit', async () => {
    await cluster.createTopic('latest', { partitions: 4 });
    for (const partition of [0, 1, 2, 3]) {
      await producer.send('latest', partition, [{ value: 'old' }, { value: 'old' }, { value: 'old' }]);
    }
    const properties = { 'auto.offset.reset': 'largest' } as const;
    // The first member does not consume yet, so the next messages are still undelivered when the second one joins.
    await using first = await LocalMember.start(
      local('latest', { latest: 1 }, { properties, consume: false }),
    );
    await waitFor(() => first.eventsOf('offset:reset').length === 4, {
      timeoutMs: LIMIT_MS,
      description: 'the start positions',
    });
    const produced = await produceTo('latest', [0, 1, 2, 3], 'between');
    await using second = await LocalMember.start(local('latest', { latest: 1 }, { properties }));
    await owned('latest', 'latest', 4, [first, second]);
    first.consume();
    produced.push(...(await produceTo('latest', [0, 1, 2, 3], 'after')));
    await complete(produced, [first, second]);
    await first.stop();
    await second.stop();
    expect(first.messages.length + second.messages.length).toBe(8);
    expect(first.messages).toHaveLength(4);
    expect([...first.messages, ...second.messages].map(({ value }) => value)).not.toContain('old');
  });

  it('starts at the committed offset after a clean shutdown', async () => {
    await cluster.createTopic('again', { partitions: 2 });
    const before = await produceTo('again', [0, 1, 0, 1, 0], 'before');
    await using first = await LocalMember.start(local('again', { again: 1 }));
    await complete(before, [first]);
    await first.stop();
    await expect(storedOf(zookeeper, 'again', 'again')).resolves.toEqual(
      new Map([
        [0, 3],
        [1, 2],
      ]),
    );
    const after = await produceTo('again', [0, 1], 'after');
    await using second = await LocalMember.start(local('again', { again: 1 }));
    await complete(after, [second]);
    await second.stop();
    expect(second.messages.map(({ partition, offset }) => [partition, offset]).sort()).toEqual([
      [0, 3],
      [1, 2],
    ]);
    expect(second.eventsOf('offset:reset')).toEqual([]);
  });

  it('continues at the position in memory after a rebalance with auto.commit.enable=false', async () => {
    await cluster.createTopic('manual', { partitions: 2 });
    const properties = { 'auto.commit.enable': false };
    await using first = await LocalMember.start(local('manual', { manual: 1, absent: 1 }, { properties }));
    const produced: ProducedAt[] = [];
    for (let n = 0; n < 10; n += 1) produced.push(...(await produceTo('manual', [0, 1], `first ${n}`)));
    await complete(produced, [first]);
    const changes = (): number =>
      first.eventsOf('rebalance:finished').filter(({ changed }) => changed).length;
    const changesBefore = changes();

    // A member that shares only a topic without partitions changes the inputs of the assignment, but not its result.
    await using other = await LocalMember.start(local('manual', { absent: 1 }));
    await waitFor(() => changes() > changesBefore, { timeoutMs: LIMIT_MS, description: 'a rebalance' });
    expect(first.owned).toEqual(['manual/0', 'manual/1']);
    produced.push(...(await produceTo('manual', [0, 1], 'second')));
    await complete(produced, [first]);
    await other.stop();
    produced.push(...(await produceTo('manual', [0, 1], 'third')));
    await complete(produced, [first]);
    await first.stop();
    expect(compareDeliveries(produced, [first]).repeated).toEqual([]);
    expect(first.messages).toHaveLength(24);
    await expect(storedOf(zookeeper, 'manual', 'manual')).resolves.toEqual(new Map());
  });

  it('commits the processed messages or exactly the given offsets, and lowers an offset only after a seek', async () => {
    await cluster.createTopic('commits', { partitions: 3 });
    for (const partition of [0, 1, 2]) {
      await producer.send(
        'commits',
        partition,
        Array.from({ length: 10 }, (_, n) => ({ value: String(n) })),
      );
    }
    const properties = { 'auto.commit.enable': false };
    const consume = false;
    await using one = await LocalMember.start(local('commits', { commits: 1 }, { properties, consume }));
    const { connector } = one;
    const at = (partition: number, nextOffset: number): object => ({
      topic: 'commits',
      partition,
      nextOffset,
    });
    const stored = (): Promise<Map<number, number>> => storedOf(zookeeper, 'commits', 'commits');

    await expect(stored()).resolves.toEqual(new Map());
    const handed = new Map<number, number>();
    for await (const { partition, offset } of one.stream()) {
      handed.set(partition, offset + 1);
      if ([...handed.values()].reduce((sum, next) => sum + next, 0) < 15) continue;
      await one.stream().commitOffsets(); // includes the message being processed
      break;
    }
    // For a partition without delivered messages, it commits the start position, as the JVM client does.
    const positions = [0, 1, 2].map((partition) => [partition, handed.get(partition) ?? 0]);
    await waitFor(() => connector.ownedPartitions().every(({ nextOffset }) => nextOffset >= 0), {
      timeoutMs: LIMIT_MS,
      description: 'a position for each partition',
    });
    await connector.commitOffsets();
    await expect(stored().then((map) => [...map].sort())).resolves.toEqual(positions);
    const [[partition, nextOffset] = [0, 0]] = handed;

    await connector.commitOffsets([{ topic: 'commits', partition, nextOffset: nextOffset + 2 }]);
    expect((await stored()).get(partition)).toBe(nextOffset + 2);
    // Lower offsets are ignored, both the given one and that of the delivered messages.
    await connector.commitOffsets([{ topic: 'commits', partition, nextOffset: 1 }]);
    await connector.commitOffsets();
    expect((await stored()).get(partition)).toBe(nextOffset + 2);
    // After a seek, the offset may be lowered.
    await connector.seek({ topic: 'commits', partition, nextOffset: 2 });
    await connector.commitOffsets([{ topic: 'commits', partition, nextOffset: 2 }]);
    expect((await stored()).get(partition)).toBe(2);
    // Database drivers return 64-bit integers as bigints or as text.
    for (const given of [3n, '4']) {
      await connector.commitOffsets([{ topic: 'commits', partition, nextOffset: given }]);
      expect((await stored()).get(partition)).toBe(Number(given));
    }
    for (const given of [1n, '2']) {
      await connector.seek({ topic: 'commits', partition, nextOffset: given });
      expect(connector.ownedPartitions()).toContainEqual(
        expect.objectContaining({ partition, nextOffset: Number(given) }),
      );
    }

    const before = await stored();
    for (const wrong of [at(7, 1), { topic: 'foreign', partition: 0, nextOffset: 1 }]) {
      await expect(connector.commitOffsets([at(partition, 9), wrong] as never)).rejects.toMatchObject({
        code: 'NOT_OWNED',
      });
    }
    for (const wrong of [
      -1,
      1.5,
      Number.NaN,
      2 ** 53,
      -1n,
      2n ** 53n,
      '9007199254740992',
      '',
      '-1',
      '3.5',
      '1e3',
    ]) {
      await expect(connector.commitOffsets([at(partition, wrong as number)] as never)).rejects.toMatchObject({
        code: 'OFFSET_INVALID',
      });
    }
    await expect(stored()).resolves.toEqual(before);

    await using second = await LocalMember.start(local('commits', { commits: 1 }, { properties, consume }));
    await owned('commits', 'commits', 3, [one, second]);
    const lost = second.connector.ownedPartitions().map((own) => ({ ...own, nextOffset: 9 }));
    expect(lost).toHaveLength(1);
    await expect(connector.commitOffsets(lost)).rejects.toMatchObject({ code: 'NOT_OWNED' });

    await one.stop();
    await second.stop();
    await expect(connector.commitOffsets()).rejects.toMatchObject({ code: 'CONNECTOR_CLOSED' });
    await expect(stored()).resolves.toEqual(before); // auto.commit.enable=false: shutdown commits nothing
  });

  it('allows commitOffsets, seek and pause in a loop body that a rebalance is waiting for', async () => {
    await cluster.createTopic('held', { partitions: 2 });
    for (const partition of [0, 1]) {
      await producer.send('held', partition, [{ value: '0' }, { value: '1' }, { value: '2' }]);
    }
    const properties = { 'auto.commit.enable': false, 'rebalance.drain.timeout.ms': 30_000 };
    await using first = await LocalMember.start(
      local('held', { held: 1, absent: 1 }, { properties, consume: false }),
    );
    const { connector } = first;
    const other = new LocalMember(local('held', { absent: 1 })); // causes a rebalance, but the partitions stay
    const inBody = { tookMs: Infinity, stored: -1, released: -1 };
    const got: string[] = [];
    try {
      let joining: Promise<unknown> | null = null;
      for await (const { partition, offset } of first.stream()) {
        got.push(`${partition}@${offset}`);
        if (joining === null && got.at(-1) === '0@1') {
          const before = first.eventsOf('rebalance:started').length;
          joining = other.start();
          await waitFor(() => first.eventsOf('rebalance:started').length > before, {
            timeoutMs: LIMIT_MS,
            description: 'a rebalance',
          });
          const startedMs = performance.now();
          await first.stream().commitOffsets();
          await connector.seek({ topic: 'held', partition: 0, nextOffset: 1 });
          connector.pause([{ topic: 'held', partition: 1 }]);
          inBody.tookMs = performance.now() - startedMs;
          inBody.stored = (await storedOf(zookeeper, 'held', 'held')).get(0) ?? -1;
          inBody.released = first.eventsOf('partitions:released').length;
        } else if (joining !== null && got.at(-1) === '0@2') break;
      }
      await joining;
      expect(inBody.tookMs).toBeLessThan(BUSY_MS);
      expect(inBody).toMatchObject({ stored: 2, released: 0 });
      expect(first.eventsOf('partitions:released')).toHaveLength(1);
      expect(first.owned).toEqual(['held/0', 'held/1']);
      expect(got.slice(got.indexOf('0@1'))).toEqual(['0@1', '0@1', '0@2']);
      expect(connector.ownedPartitions().map(({ paused }) => paused)).toEqual([false, true]);
    } finally {
      await other.stop();
    }
  });
});
