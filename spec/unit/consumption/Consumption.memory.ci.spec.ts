import { encodeBatch } from '../../support/records/encodeBatch';
import { viewOf } from '../cluster/support/parts';
import { gate, until } from '../fetch/support/consumption';
import { MemberUnderTest } from '../fetch/support/MemberUnderTest';
import { clusterOf } from '../fetch/support/parts';
import { ScriptedBroker } from '../fetch/support/ScriptedBroker';
import { CRC_AT, damaged, entry, GZIP } from '../kafka/support/encodeMessageSet';
import { read, readAndFinish } from '../stream/support/messageStreams';

const LIMIT_BYTES = 64_000;
const PARTITIONS = [0, 1, 2, 3];
/** Each partition has more than the limit. */
const VALUES = Array.from({ length: 200 }, (_, n) => String(n).padEnd(500));

function memberOf(broker: ScriptedBroker, limitBytes = LIMIT_BYTES, settings = {}): MemberUnderTest {
  // A bootstrap server is taken for a recent broker, but this one may run 0.8.
  const { pool } = clusterOf([broker]);
  const { cluster } = viewOf({ connect: (_, signal) => pool.take(broker.endpoint, signal) });
  return new MemberUnderTest(cluster, {
    threads: 4,
    settings: { 'queued.max.bytes': limitBytes, 'queued.max.message.chunks': 1000, ...settings },
  });
}

function fill(broker: ScriptedBroker): void {
  for (const partition of PARTITIONS) broker.produce('orders', partition, ...VALUES);
}

function untilFull({ consumption }: MemberUnderTest): Promise<unknown> {
  return until('full partitions', () => consumption.claimed.owned.every(({ memory }) => memory.isFull));
}

function heldBy({ consumption: { budget } }: MemberUnderTest): number[] {
  return [budget.fetchedBytes, budget.borrowedBytes, budget.inflatedBytes];
}

describe.each(['0.8', '2.1'] as const)('queued.max.bytes with Kafka %s', (kafka) => {
  it('limits what is fetched for unread streams, which do not stop another one', async () => {
    await using broker = await ScriptedBroker.start({ kafka });
    await using member = memberOf(broker);
    fill(broker);
    await member.claim([3], [2], [1], [0]);
    await untilFull(member);
    const fetchedBytes = member.consumption.claimed.owned.reduce(
      (sum, { fetch }) => sum + 500 * (fetch.offset ?? 0),
      0,
    );
    expect(fetchedBytes).toBeGreaterThan(LIMIT_BYTES / 4); // more than the shares
    expect(fetchedBytes).toBeLessThan(LIMIT_BYTES / 2);
    expect(await read(member.stream, VALUES.length)).toEqual(VALUES);
  });

  it('delivers a message above the limit to a loop that reads to the end', async () => {
    await using broker = await ScriptedBroker.start({ kafka });
    await using member = memberOf(broker, 1, {
      'fetch.message.max.bytes': 20_000,
      'fetch.max.bytes': 20_000,
    });
    for (const partition of [0, 1]) broker.produce('orders', partition, 'a', 'x'.repeat(19_000), 'b');
    await member.claim([0, 1]);
    expect(await read(member.stream.messages({ until: 'end' }), Infinity)).toHaveLength(6);
  });
});

describe('queued.max.bytes', () => {
  it('lets loops that wait for each other read sets above the limit, and warns once', async () => {
    await using broker = await ScriptedBroker.start({ kafka: '2.1' });
    await using member = memberOf(broker);
    const records = VALUES.map((value, offsetDelta) => ({ offsetDelta, value: Buffer.from(value) }));
    for (const partition of PARTITIONS)
      broker.log('orders', partition).appendRaw(199, encodeBatch({ baseOffset: 0, codec: GZIP, records }));
    await member.claim([0], [1], [2], [3]);
    for (const value of VALUES) {
      for (const stream of member.streams) expect(await readAndFinish(stream, 1)).toEqual([value]);
      expect(member.consumption.budget.inflatedBytes).toBeLessThan(LIMIT_BYTES);
    }
    expect(member.warnings).toEqual([expect.stringContaining('queued.max.bytes (64000)')]);
    await member.release();
    expect(heldBy(member)).toEqual([0, 0, 0]);
  });

  it('lets forEach read a partition while the others are paused or stuck', async () => {
    await using broker = await ScriptedBroker.start();
    await using member = memberOf(broker);
    fill(broker);
    await member.claim(PARTITIONS);
    await untilFull(member);
    member.controls.pause([member.at(0), member.at(1)]);
    const [stuck, ending] = [gate(), new AbortController()];
    const got: string[] = [];
    const loop = member.stream.forEach(
      ({ partition, value }) => (partition === 2 ? stuck.promise : got.push(String(value))),
      { concurrency: 2, signal: ending.signal },
    );
    await until('the last partition', () => got.length === VALUES.length);
    ending.abort();
    stuck.open();
    await loop;
    expect(got).toEqual(VALUES);
  });

  it('warns of a value that is probably meant in MiB', async () => {
    await using broker = await ScriptedBroker.start();
    await using member = memberOf(broker, 128);
    expect(member.warnings).toEqual([expect.stringContaining('For 128 MiB, set it to 134217728')]);
  });

  it('ends batches at their part of the limit', async () => {
    await using broker = await ScriptedBroker.start();
    await using member = memberOf(broker);
    fill(broker);
    await member.claim([0]);
    const sizes: number[] = [];
    for await (const { messages } of member.stream.batches()) if (sizes.push(messages.length) === 1) break;
    await member.stream.forEachBatch(({ messages }) => sizes.push(messages.length), {
      concurrency: 4,
      until: 'end',
    });
    expect([sizes[0], Math.max(...sizes.slice(1))]).toEqual([16, 4]);
  });

  it('does not let the broker wait for more of a backlog than may be fetched', async () => {
    await using broker = await ScriptedBroker.start();
    await using member = memberOf(broker, LIMIT_BYTES, {
      'fetch.min.bytes': 1_000_000,
      'fetch.wait.max.ms': 50,
    });
    fill(broker);
    await member.claim([0]);
    expect(await read(member.stream, VALUES.length)).toEqual(VALUES);
    const [first, ...later] = broker.fetches.filter(
      ({ partitions }) => partitions[0]?.offset !== VALUES.length,
    );
    expect(first?.minBytes).toBe(1_000_000);
    expect(later.length).toBeGreaterThan(1);
    for (const { minBytes, partitions } of later) expect(minBytes).toBe(partitions[0]?.maxBytes);
  });

  it('gets all its bytes back when the session is lost', async () => {
    await using broker = await ScriptedBroker.start();
    await using member = memberOf(broker);
    fill(broker);
    await member.claim([0], [1]);
    await untilFull(member);
    member.consumption.abandon();
    expect(heldBy(member)).toEqual([0, 0, 0]);
  });

  it('gets its bytes back from chunks that were read, skipped by a seek, or damaged', async () => {
    await using broker = await ScriptedBroker.start();
    await using member = memberOf(broker);
    fill(broker);
    broker.log('orders', 0).appendRaw(200, damaged(entry({ offset: 200 }), CRC_AT));
    await member.claim([0], [1]);
    await untilFull(member);
    await member.controls.seek({ ...member.at(1), nextOffset: VALUES.length });
    await expect(read(member.stream, Infinity)).rejects.toMatchObject({ code: 'MESSAGE_CORRUPT' });
    await until('that nothing is held', () => heldBy(member).every((bytes) => bytes === 0));
  });
});
