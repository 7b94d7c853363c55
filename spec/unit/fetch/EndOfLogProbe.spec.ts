import type { PartitionTopicInfo } from '../../../lib/stream/partition/PartitionTopicInfo';
import { until } from './support/consumption';
import { FetcherUnderTest, takeAll, values } from './support/parts';
import { ScriptedBroker } from './support/ScriptedBroker';
import { SkippingClock } from './support/SkippingClock';

const END = 5;

/** A partition whose loop reads up to `END`. Each fetch takes a second on the clock. */
class Loop extends FetcherUnderTest {
  readonly info: PartitionTopicInfo = this.add(0);
  readonly #clock = new SkippingClock();
  readonly #broker: ScriptedBroker;

  constructor(broker: ScriptedBroker, onFetch: () => void = () => undefined) {
    super(broker, { 'fetch.wait.max.ms': 5, 'fetch.message.max.bytes': 100 });
    this.#broker = broker;
    this.info.setEnd(END);
    broker.onFetch = () => {
      this.#clock.skip(1_000);
      onFetch();
    };
  }

  async fetches(count: number): Promise<void> {
    await until(`${count} fetches`, () => this.#broker.fetches.length >= count);
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await super[Symbol.asyncDispose]();
    this.#clock[Symbol.dispose]();
  }
}

describe("a loop with until: 'end' that gets empty responses", () => {
  it.each(['0.8', '0.10.1', '3.9'] as const)(
    'ends after several seconds if compaction has removed the last offsets (Kafka %s)',
    async (kafka) => {
      await using broker = await ScriptedBroker.start({ kafka });
      await using t = new Loop(broker);
      broker.produce('orders', 0, 'a', 'b');
      broker.log('orders', 0).end = END;
      let fetchesAtEnd = 0;
      t.onWakeLoop = () => (fetchesAtEnd ||= t.info.endOffset === 2 ? broker.fetches.length : 0);
      t.run();
      await until('the end', () => fetchesAtEnd > 0);
      expect(fetchesAtEnd).toBeGreaterThan(4);
      expect([takeAll(t.queue), t.warnings]).toEqual([['0@0', '0@1'], []]);
    },
  );

  it('ends although other partitions have messages in every fetch', async () => {
    await using broker = await ScriptedBroker.start();
    const other: { info?: PartitionTopicInfo } = {};
    await using t = new Loop(broker, () => {
      broker.produce('orders', 1, 'x');
      if (other.info !== undefined) takeAll(other.info.queue);
    });
    other.info = t.add(1, { queue: t.newQueue() });
    broker.log('orders', 0).end = END;
    t.run();
    await until('the end', () => t.info.endOffset === 0);
    expect(t.info.isAtEnd).toBe(true);
  });

  it.each([
    ['in remote storage', END],
    ['a later message', 0],
  ])('keeps waiting, warns once and reports a stall with the reason "%s"', async (why, localStart) => {
    await using broker = await ScriptedBroker.start({ kafka: '3.9' });
    await using t = new Loop(broker);
    const log = broker.log('orders', 0);
    broker.produce('orders', 0, ...values(END));
    log.localStart = localStart;
    log.records = () => Buffer.alloc(0);
    t.run();
    await t.fetches(8);
    expect([t.info.endOffset, t.warnings]).toEqual([END, [expect.stringContaining(why)]]);
    expect(t.fetcher.stalls.map(({ error }) => error.message)).toContainEqual(expect.stringContaining(why));
    log.records = null;
    await until('messages', () => t.queue.size > 0);
    expect(t.fetcher.stalls.map(({ error }) => error.message)).not.toContainEqual(
      expect.stringContaining(why),
    );
  });

  it.each([
    ['throttles', (broker: ScriptedBroker) => (broker.throttleMs = 1)],
    ['cannot list the offsets', (broker: ScriptedBroker) => (broker.log('orders', 0).listErrorCode = 6)],
    [
      'does not serve all offsets up to the end',
      (broker: ScriptedBroker) => (broker.log('orders', 0).end = 3),
    ],
  ])('waits while the broker %s', async (_, arrange) => {
    await using broker = await ScriptedBroker.start({ kafka: '3.9' });
    await using t = new Loop(broker);
    broker.log('orders', 0).end = END;
    arrange(broker);
    t.run();
    await t.fetches(8);
    expect(t.info.endOffset).toBe(END);
  });
});
