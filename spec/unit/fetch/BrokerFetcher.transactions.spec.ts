import { controlBatch, encodeBatch } from '../../support/records/encodeBatch';
import { waitFor } from '../../support/waitFor';
import { FetcherUnderTest, takeAll } from './support/parts';
import { ScriptedBroker } from './support/ScriptedBroker';

const ABORTED = 5;
const COMMITTED = 6;

function inTransaction(baseOffset: number, producerId: number, count: number): Buffer {
  const records = Array.from({ length: count }, (_, offsetDelta) => ({
    offsetDelta,
    value: Buffer.from(String(baseOffset + offsetDelta)),
  }));
  return encodeBatch({ baseOffset, producerId, records, isTransactional: true });
}

/** Offsets 0 and 1 are aborted, 2 is committed, 3 and 4 are markers, and 5 belongs to no transaction. */
function produceTransactions(broker: ScriptedBroker): void {
  const log = broker.log('orders', 0);
  log.appendRaw(1, inTransaction(0, ABORTED, 2));
  log.appendRaw(2, inTransaction(2, COMMITTED, 1));
  log.appendRaw(3, controlBatch(3, ABORTED, 'abort'));
  log.appendRaw(4, controlBatch(4, COMMITTED, 'commit'));
  log.aborted = [{ producerId: ABORTED, firstOffset: 0 }];
  broker.produce('orders', 0, 'of no transaction');
}

async function received(t: FetcherUnderTest, last: string): Promise<string[]> {
  const got: string[] = [];
  await waitFor(() => got.push(...takeAll(t.queue)) && got.includes(last), {
    intervalMs: 1,
    description: last,
  });
  return got;
}

describe.each(['0.11', '2.1'] as const)('BrokerFetcher and transactions of Kafka %s', (kafka) => {
  it.each([
    ['read_uncommitted', 0, ['0@0', '0@1', '0@2', '0@5']],
    ['read_committed', 1, ['0@2', '0@5']],
    [undefined, 1, ['0@2', '0@5']],
  ] as const)(
    'requests the isolation.level %s, and queues the remaining messages',
    async (level, code, expected) => {
      await using broker = await ScriptedBroker.start({ kafka });
      await using t = new FetcherUnderTest(broker, { 'isolation.level': level });
      produceTransactions(broker);
      t.add(0);
      t.run();
      expect(await received(t, '0@5')).toEqual(expected);
      expect(new Set(broker.fetches.map(({ isolationLevel }) => isolationLevel))).toEqual(new Set([code]));
    },
  );

  it('continues after a response that contains only markers or aborted batches', async () => {
    await using broker = await ScriptedBroker.start({ kafka });
    // Each fetch returns one batch.
    await using t = new FetcherUnderTest(broker, {
      'isolation.level': 'read_committed',
      'fetch.message.max.bytes': 1,
    });
    produceTransactions(broker);
    const info = t.add(0);
    t.run();
    expect(await received(t, '0@5')).toEqual(['0@2', '0@5']);
    expect(info.fetch.offset).toBe(6);
    expect(broker.fetches.slice(0, 5).map(({ partitions: [at] }) => at?.offset)).toEqual([0, 2, 3, 4, 5]);
  });
});

describe('BrokerFetcher and brokers without transactions', () => {
  it.each([
    ['0.8', 0],
    ['0.10.1', 3],
  ] as const)('reads Kafka %s with read_committed, and without a warning', async (kafka, version) => {
    await using broker = await ScriptedBroker.start({ kafka });
    await using t = new FetcherUnderTest(broker, { 'isolation.level': 'read_committed' });
    broker.produce('orders', 0, 'a');
    const info = t.add(0, { stored: null });
    t.run();
    expect(await received(t, '0@0')).toEqual(['0@0']);
    expect(broker.fetches[0]).toMatchObject({ version, isolationLevel: -1 });
    expect([info.fetch.readableEnd, t.warnings]).toEqual([1, []]);
  });
});

describe('BrokerFetcher, an error of the whole fetch', () => {
  it('returns all partitions, and reports the name of the error code', async () => {
    await using broker = await ScriptedBroker.start({ kafka: '2.1' });
    await using t = new FetcherUnderTest(broker);
    broker.fetchErrorCode = 70;
    broker.produce('orders', 0, 'a');
    broker.produce('orders', 1, 'b');
    const infos = [t.add(0), t.add(1)];
    t.run();
    await t.running;
    expect([t.returned, t.queue.size]).toEqual([infos, 0]);
    expect(t.recorded).toMatchObject([
      ['fetch:failed', { error: { code: 'BROKER_UNREACHABLE', context: { brokerCode: 70 } } }],
    ]);
    const [, failed] = t.recorded[0] ?? [];
    expect(String(failed && 'error' in failed && failed.error)).toMatch(
      /127\.0\.0\.1:\d+ responded to a fetch with FETCH_SESSION_ID_NOT_FOUND/,
    );
  });
});
