import { TopicIdentity } from '../../../lib/cluster/TopicIdentity';
import {
  FENCED_LEADER_EPOCH,
  TOPIC_AUTHORIZATION_FAILED,
  UNKNOWN_TOPIC_OR_PARTITION,
} from '../../../lib/kafka/protocol/errorCodes';
import { encodeBatch } from '../../support/records/encodeBatch';
import { until } from './support/consumption';
import { FetcherUnderTest, takeAll, values } from './support/parts';
import { ScriptedBroker } from './support/ScriptedBroker';

const EPOCH_AT = 12;

/** Appends one batch with one message for each of these leader epochs. */
function produce(broker: ScriptedBroker, ...epochs: readonly number[]): void {
  const log = broker.log('orders', 0);
  for (const epoch of epochs) {
    const batch = encodeBatch({ baseOffset: log.end, records: [{ offsetDelta: 0 }] });
    batch.writeInt32BE(epoch, EPOCH_AT);
    log.appendRaw(log.end, batch);
  }
  broker.wake();
}

function fetcherAt(broker: ScriptedBroker, epoch: number): FetcherUnderTest {
  const t = new FetcherUnderTest(broker, { 'auto.offset.reset': 'largest', 'queued.max.message.chunks': 10 });
  t.leader = { ...t.leader, epoch };
  return t;
}

function truncation(from: number, to: number): unknown {
  return ['partition:truncated', { topic: 'orders', partition: 0, from, to }];
}

describe('the validation of a position', () => {
  it('runs before the first fetch in each leader epoch, and later fetches carry that epoch', async () => {
    await using broker = await ScriptedBroker.start({ kafka: '2.4' });
    await using t = fetcherAt(broker, 2);
    produce(broker, 1, 1, 2);
    const info = t.add(0, { stored: 2, epoch: 1 });
    broker.onFetch = () => expect(broker.validated).not.toEqual([]);
    t.run();
    await until('the message', () => t.queue.size === 1);
    t.fetcher.add(info, t.leader);
    const before = broker.fetches.length;
    await until('more fetches', () => broker.fetches.length > before + 1);
    expect(broker.validated).toEqual([1]);
    t.fetcher.add(info, { ...t.leader, epoch: 3 });
    await until('the new epoch', () => broker.fetches.at(-1)?.partitions[0]?.currentLeaderEpoch === 3);
    expect([broker.validated, takeAll(t.queue), t.recorded]).toEqual([[1, 2], ['0@2'], []]);
  });

  it.each([
    ['the position has no epoch', '2.4', -1, 2],
    ['the leader has no epoch', '2.4', 1, -1],
    ['the broker lets only replicas ask', '2.1', 1, 2],
  ] as const)('is skipped if %s', async (_, kafka, epoch, leaderEpoch) => {
    await using broker = await ScriptedBroker.start({ kafka });
    await using t = fetcherAt(broker, leaderEpoch);
    produce(broker, 1, 1);
    t.add(0, { stored: 1, epoch });
    t.run();
    await until('a fetch after the message', () => broker.fetches.length > 1);
    expect([takeAll(t.queue), broker.validated]).toEqual([['0@1'], []]);
  });

  it('moves a committed offset back to where the logs diverge, so that it is stored again', async () => {
    await using broker = await ScriptedBroker.start({ kafka: '2.4' });
    await using t = fetcherAt(broker, 2);
    produce(broker, 1, 1, 2, 2, 2);
    broker.log('orders', 0).endOfEpoch = () => ({ leaderEpoch: 1, endOffset: 2 });
    const info = t.add(0, { stored: 4, epoch: 1 });
    t.run();
    await until('the messages', () => t.queue.size === 1);
    expect([takeAll(t.queue), t.recorded]).toEqual([['0@2', '0@3', '0@4'], [truncation(4, 2)]]);
    expect([info.reader.processedOffset, info.commits.isUnstored]).toEqual([2, true]);
    expect([2, 3].map((offset) => info.reader.history.epochBefore(offset))).toEqual([1, 2]);
  });

  it('steps back through all epochs that the leader lacks, and moves the position once the queued messages are delivered', async () => {
    await using broker = await ScriptedBroker.start({ kafka: '2.4' });
    await using t = fetcherAt(broker, 5);
    produce(broker, 1, 1, 3, 3, 5, 5);
    const info = t.add(0);
    t.run();
    await until('the messages', () => t.queue.size === 1);
    // The log of the new leader has the epochs 1, 2, 2, 4, 4, 4, 4.
    const log = broker.log('orders', 0);
    const ends = new Map([
      [5, { leaderEpoch: 4, endOffset: 7 }],
      [3, { leaderEpoch: 2, endOffset: 3 }],
      [1, { leaderEpoch: 1, endOffset: 1 }],
    ]);
    log.endOfEpoch = (epoch) => ends.get(epoch) ?? {};
    log.records = () => Buffer.alloc(0);
    t.fetcher.add(info, { ...t.leader, epoch: 6 });
    await until('the truncation', () => t.recorded.length > 0);
    expect([broker.validated, t.recorded]).toEqual([[5, 3, 1], [truncation(6, 1)]]);
    expect([info.reader.processedOffset, info.reader.history.epochBefore(6)]).toEqual([0, 5]);
    expect(takeAll(t.queue).slice(-2)).toEqual(['0@5', '0>1']);
  });

  it('keeps the offset, drops the epoch and warns if the leader does not know that epoch', async () => {
    await using broker = await ScriptedBroker.start({ kafka: '2.4' });
    await using t = fetcherAt(broker, 2);
    produce(broker, 1, 1, 2);
    broker.log('orders', 0).endOfEpoch = () => ({ leaderEpoch: -1, endOffset: -1 });
    const info = t.add(0, { stored: 2, epoch: 7 });
    t.run();
    await until('the message', () => t.queue.size === 1);
    expect([takeAll(t.queue), t.recorded, info.reader.history.epochBefore(2)]).toEqual([['0@2'], [], -1]);
    expect(t.warnings).toEqual([expect.stringMatching(/does not know the leader epochs .* orders\/0/)]);
  });

  it('fetches nothing after an error, and hands the partition back', async () => {
    await using broker = await ScriptedBroker.start({ kafka: '2.4' });
    await using t = fetcherAt(broker, 2);
    broker.log('orders', 0).endOfEpoch = () => ({ errorCode: FENCED_LEADER_EPOCH });
    broker.log('orders', 1).endOfEpoch = () => ({ errorCode: TOPIC_AUTHORIZATION_FAILED });
    const [fenced, forbidden] = [0, 1].map((partition) => t.add(partition, { epoch: 1 }));
    t.run();
    await t.running;
    expect([t.returned, t.unauthorized[0]?.[0], broker.fetches]).toEqual([[fenced], forbidden, []]);
  });

  it('does not undo a concurrent seek', async () => {
    await using broker = await ScriptedBroker.start({ kafka: '2.4' });
    await using t = fetcherAt(broker, 2);
    produce(broker, 2, 2, 2);
    const info = t.add(0, { stored: 3, epoch: 1 });
    broker.log('orders', 0).endOfEpoch = () => {
      info.seek(2);
      return { leaderEpoch: 1, endOffset: 0 };
    };
    t.run();
    await until('the message', () => t.queue.size === 1);
    expect([takeAll(t.queue), t.recorded]).toEqual([['0@2'], []]);
  });
});

describe('a position that is out of range', () => {
  it('is validated again first, which may show that the log was truncated', async () => {
    await using broker = await ScriptedBroker.start({ kafka: '2.4' });
    await using t = fetcherAt(broker, 1);
    produce(broker, 1, 1);
    broker.log('orders', 0).endOfEpoch = () => ({ leaderEpoch: 1, endOffset: t.doubted.length > 0 ? 2 : 5 });
    t.add(0, { stored: 5, epoch: 1 });
    t.run();
    await until('an event', () => t.recorded.length > 0);
    expect([t.recorded, broker.listed]).toEqual([[truncation(5, 2)], []]);
  });

  it('is kept if it is in range at the next fetch', async () => {
    await using broker = await ScriptedBroker.start();
    await using t = fetcherAt(broker, -1);
    broker.log('orders', 0);
    broker.onFetch = () => broker.fetches.length === 2 && broker.produce('orders', 0, ...values(6));
    const info = t.add(0, { stored: 5 });
    t.run();
    await until('the message', () => t.queue.size === 1);
    expect([takeAll(t.queue), t.doubted, t.recorded]).toEqual([['0@5'], [info], []]);
  });
});

describe('a topic that is created again', () => {
  it('is read from its first message, and what was fetched from the old one no longer counts', async () => {
    await using broker = await ScriptedBroker.start();
    await using t = fetcherAt(broker, -1);
    broker.produce('orders', 0, ...values(3));
    const info = t.add(0, { stored: 2 });
    t.run();
    await until('the old message', () => t.queue.size === 1);
    info.reader.markDelivered(3);
    t.leader.topic.report('replaced');
    t.leader = { ...t.leader, topic: new TopicIdentity(true) };
    await until('the new messages', () => info.reader.history.topic === t.leader.topic && t.queue.size === 1);
    info.reader.markProcessed();
    expect([takeAll(t.queue), t.doubted]).toEqual([['0@0', '0@1', '0@2'], [info]]);
    expect([info.reader.processedOffset, info.commits.storedOffset, info.commits.isUnstored]).toEqual([
      0,
      null,
      true,
    ]);
    expect(info.reader.history.topic).toBe(t.leader.topic);
  });

  it('is suspected when a broker does not know the topic', async () => {
    await using broker = await ScriptedBroker.start();
    await using t = fetcherAt(broker, -1);
    broker.log('orders', 0).errorCode = UNKNOWN_TOPIC_OR_PARTITION;
    const report = jest.spyOn(t.leader.topic, 'report');
    t.add(0);
    t.run();
    await t.running;
    expect(report).toHaveBeenCalledWith('missing');
  });
});

describe('an offset above 2^53', () => {
  it.each([
    ['the high watermark', 0],
    ['the first position', null],
  ])('stops only its partition if it is %s', async (_, stored) => {
    await using broker = await ScriptedBroker.start();
    await using t = fetcherAt(broker, -1);
    broker.log('orders', 0).end = Infinity;
    broker.produce('orders', 1, 'fine');
    const info = t.add(0, { stored });
    t.add(1);
    t.run();
    await until('both chunks', () => t.queue.size === 2);
    expect(takeAll(t.queue).sort()).toEqual(['0!OFFSET_INVALID', '1@0']);
    expect([info.failure?.message, info.reader.processedOffset]).toEqual([
      expect.stringContaining('orders/0'),
      stored,
    ]);
  });
});

describe('the age of a partition', () => {
  it.each([
    // Two of the requests confirm that the offset is outside the log.
    { is: 'out of range', stored: 9, isAdded: false, to: 2, requests: 3 },
    { is: 'known to be added', stored: null, isAdded: true, to: 0, requests: 1 },
  ])('is not looked up if the partition is $is', async ({ stored, isAdded, to, requests }) => {
    await using broker = await ScriptedBroker.start({ kafka: '2.4' });
    await using t = fetcherAt(broker, 1);
    produce(broker, 1, 1);
    jest
      .spyOn(t.add(0, { stored }), 'evidence', 'get')
      .mockReturnValue({ isAdded, hasCommitted: true, readSinceMs: 1 });
    t.run();
    await until('the reset', () => t.recorded.length > 0);
    expect(t.recorded).toMatchObject([['offset:reset', { to }]]);
    expect(broker.listed).toHaveLength(requests);
  });
});

describe('a start at the first message in spite of auto.offset.reset=largest', () => {
  const WARNING = expect.stringMatching(/cannot tell whether the messages of orders\/0 are new/) as string;

  it('causes a warning if only timestamps could tell the age of the partition, and the broker has none', async () => {
    await using broker = await ScriptedBroker.start({ kafka: '0.8' });
    await using t = fetcherAt(broker, -1);
    broker.produce('orders', 0, ...values(2));
    jest
      .spyOn(t.add(0, { stored: null }), 'evidence', 'get')
      .mockReturnValue({ isAdded: false, hasCommitted: true, readSinceMs: 1 });
    t.run();
    await until('the messages', () => t.queue.size === 1);
    expect([takeAll(t.queue), t.warnings]).toEqual([['0@0', '0@1'], [WARNING]]);
  });

  it.each([
    ['causes a warning if the topic may have been recreated', 'assumeRecreated', [WARNING]],
    ['causes no warning if the topic is known to be recreated', 'markRecreated', []],
  ] as const)('%s', async (_, mark, warnings) => {
    await using broker = await ScriptedBroker.start();
    await using t = fetcherAt(broker, -1);
    broker.produce('orders', 0, ...values(2));
    t.leader.topic[mark]();
    t.add(0, { stored: null });
    t.run();
    await until('the messages', () => t.queue.size === 1);
    expect([takeAll(t.queue), t.warnings]).toEqual([['0@0', '0@1'], warnings]);
  });
});
