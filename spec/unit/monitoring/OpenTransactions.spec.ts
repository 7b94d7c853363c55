import { ZookeeperConsumerConnector } from '../../../lib';
import { silentLogger } from '../../../lib/common/logger';
import { brokerAddress } from '../../../lib/kafka/connection/brokerVersions';
import { OpenTransactions } from '../../../lib/monitoring/OpenTransactions';
import { until } from '../fetch/support/consumption';
import { MemberUnderTest, Reader } from '../fetch/support/MemberUnderTest';
import { clusterOf } from '../fetch/support/parts';
import { ScriptedBroker } from '../fetch/support/ScriptedBroker';
import { SkippingClock } from '../fetch/support/SkippingClock';
import { isPending } from '../stream/support/parts';
import { WindowSink } from '../stream/support/WindowSink';

// The embedded brokers have no transactions. spec/real/transactions.spec.ts checks both warnings on real ones.

const HELD_UP = expect.stringMatching(/^an open transaction has held up orders\/0 for 30 s/) as string;

/** Opens a transaction at the end of the log. Like a broker, the log does not return its messages. */
function beginTransaction(broker: ScriptedBroker): void {
  const log = broker.log('orders', 0);
  log.lastStableOffset = log.end;
  log.end += 2;
}

/** A broker with one message, and an open transaction at the offsets 1 and 2. */
async function brokerInTransaction(): Promise<ScriptedBroker> {
  const broker = await ScriptedBroker.start({ kafka: '2.4' });
  broker.produce('orders', 0, 'before');
  beginTransaction(broker);
  return broker;
}

describe('an open transaction', () => {
  /** Returns a function that takes a sample after so many milliseconds, and returns all warnings so far. */
  function samplerOf({ consumption }: MemberUnderTest, clock: SkippingClock): (afterMs: number) => string[] {
    const warnings: string[] = [];
    const logger = { ...silentLogger, warn: (text: string) => void warnings.push(text) };
    const transactions = new OpenTransactions(logger, () => consumption.claimed.owned);
    return (afterMs) => {
      clock.skip(afterMs);
      transactions.sample();
      return [...warnings];
    };
  }

  async function readUpTo(member: MemberUnderTest, nextOffset: number): Promise<void> {
    await until(`offset ${nextOffset}`, () => {
      const reader = member.consumption.claimed.get(member.at(0))?.reader;
      return reader?.processedOffset === nextOffset && reader.isEmpty;
    });
  }

  it('causes one warning after 30 s, and so does the next transaction', async () => {
    using clock = new SkippingClock();
    await using broker = await brokerInTransaction();
    await using member = new MemberUnderTest(clusterOf([broker]));
    const sample = samplerOf(member, clock);
    const reader = new Reader(member.stream);
    await member.claim([0]);
    await readUpTo(member, 1);
    expect([0, 25_000, 5_000, 60_000, 60_000].map(sample)).toEqual([[], [], [HELD_UP], [HELD_UP], [HELD_UP]]);

    broker.produce('orders', 0, 'between');
    beginTransaction(broker);
    await readUpTo(member, 4);
    // The response with the message may have left the broker before the transaction began.
    await until(
      'the new transaction',
      () => member.consumption.claimed.get(member.at(0))?.fetch.highWatermark === 6,
    );
    expect([0, 30_000].map(sample)).toEqual([[HELD_UP], [HELD_UP, HELD_UP]]);
    expect(reader.seen).toEqual(['0@0', '0@3']);
  });

  it('causes a warning while a window is open', async () => {
    using clock = new SkippingClock();
    await using broker = await brokerInTransaction();
    await using member = new MemberUnderTest(clusterOf([broker]));
    const sink = new WindowSink(member.stream);
    await member.claim([0]);
    await until('the next wait of the window', () => sink.calls.length === 1 && member.stream.isWaiting);
    expect([0, 30_000].map(samplerOf(member, clock))).toEqual([[], [HELD_UP]]);
    sink.last.finish();
  });

  it('causes no warning with read_uncommitted', async () => {
    using clock = new SkippingClock();
    await using broker = await brokerInTransaction();
    const settings = { 'isolation.level': 'read_uncommitted' } as const;
    await using member = new MemberUnderTest(clusterOf([broker]), { settings });
    const reader = new Reader(member.stream);
    await member.claim([0]);
    await readUpTo(member, 1);
    expect([[0, 60_000].flatMap(samplerOf(member, clock)), reader.errors]).toEqual([[], []]);
  });

  it('counts only while the application waits for it', async () => {
    using clock = new SkippingClock();
    await using broker = await brokerInTransaction();
    await using member = new MemberUnderTest(clusterOf([broker]));
    const sample = samplerOf(member, clock);
    await member.claim([0]);
    const partition = member.consumption.claimed.get(member.at(0));
    await until('the fetch', () => partition?.fetch.offset === 1);
    expect([0, 60_000].flatMap(sample)).toEqual([]);

    const reader = new Reader(member.stream);
    await readUpTo(member, 1);
    sample(0);
    partition?.setPaused(true);
    expect(sample(60_000)).toEqual([]);
    partition?.setPaused(false);
    expect([[0, 30_000].map(sample), reader.errors]).toEqual([[[], [HELD_UP]], []]);
  });

  it('is reported by a connector with default settings', async () => {
    using clock = new SkippingClock();
    await using broker = await brokerInTransaction();
    const warnings: string[] = [];
    await using connector = new ZookeeperConsumerConnector(
      { 'group.membership': 'none', 'bootstrap.servers': brokerAddress(broker.endpoint) },
      { logger: { ...silentLogger, warn: (text) => void warnings.push(text) } },
    );
    await connector.createMessageStreams({ orders: 1 });
    await until('the warning', () => {
      clock.skip(500);
      return warnings.some((text) => text.includes('transaction'));
    });
    expect(warnings).toContainEqual(HELD_UP);
    expect(connector.ownedPartitions()).toMatchObject([{ nextOffset: 1, highWatermark: 3 }]);
  });
});

it("a loop with until: 'end' waits for a transaction that is open below the end, and says so", async () => {
  using clock = new SkippingClock();
  await using broker = await brokerInTransaction();
  await using member = new MemberUnderTest(clusterOf([broker]));
  await member.claim([0]);
  const offsets: number[] = [];
  const reading = member.stream.forEach(({ offset }) => void offsets.push(offset), { until: 'end' });
  await until('the first message', () => offsets.length === 1);
  await until('the warning', () => {
    clock.skip(500);
    return member.warnings.length > 0;
  });
  expect(member.warnings).toEqual([expect.stringMatching(/waiting for an open transaction in orders\/0/)]);
  expect(await isPending(reading)).toBe(true);

  Object.assign(broker.log('orders', 0), { lastStableOffset: null, end: 1 });
  broker.produce('orders', 0, 'committed', 'committed', 'later');
  await reading;
  expect(offsets).toEqual([0, 1, 2]);
});
