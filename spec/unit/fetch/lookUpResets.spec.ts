import { OFFSET_OUT_OF_RANGE } from '../../../lib/kafka/protocol/errorCodes';
import { waitFor } from '../../support/waitFor';
import { brokerWith, until } from './support/consumption';
import { MemberUnderTest } from './support/MemberUnderTest';
import { clusterOf, FetcherUnderTest, takeAll, values } from './support/parts';
import { ScriptedBroker } from './support/ScriptedBroker';

const NOT_LEADER = 6;

describe.each([0, 1])('a broker that loses leadership after %i offset requests', (answered) => {
  it.each([
    ['does not decide the age of a partition without an offset', 'largest', null],
    ['does not confirm that a position is out of range', 'none', 9],
  ] as const)('%s', async (_, reset, stored) => {
    await using broker = await ScriptedBroker.start();
    await using t = new FetcherUnderTest(broker, { 'auto.offset.reset': reset });
    broker.produce('orders', 0, ...values(3));
    Object.defineProperty(broker.log('orders', 0), 'listErrorCode', {
      get: () => (broker.listed.length > answered ? NOT_LEADER : 0),
    });
    const info = t.add(0, { stored });
    jest
      .spyOn(info, 'evidence', 'get')
      .mockReturnValue({ isAdded: false, hasCommitted: true, readSinceMs: 1 });
    t.run();
    await waitFor(() => t.returned.includes(info), { description: 'the search for another leader' });
    expect(broker.listed).toHaveLength(answered + 1);
    expect(takeAll(t.queue)).toEqual([]);
    expect(t.recorded.map(([event]) => event)).not.toContain('offset:reset');
  });
});

describe('an offset that the leader refuses', () => {
  /** The log has the offsets 2 to 4. */
  async function brokerAfterRetention(): Promise<ScriptedBroker> {
    const broker = await ScriptedBroker.start({ kafka: '2.4' });
    broker.produce('orders', 0, ...values(5));
    broker.log('orders', 0).deleteBelow(2);
    return broker;
  }

  it.each([
    { reset: undefined, stored: 1, to: 2 },
    { reset: 'largest', stored: 1, to: 2 },
    { reset: undefined, stored: 9, to: 2 },
    { reset: 'largest', stored: 9, to: 5 },
  ] as const)('moves from $stored to $to with auto.offset.reset=$reset', async ({ reset, stored, to }) => {
    await using broker = await brokerAfterRetention();
    await using t = new FetcherUnderTest(broker, { 'auto.offset.reset': reset });
    t.add(0, { stored });
    t.run();
    await until('the reset', () => t.recorded.length > 0);
    expect(t.recorded).toMatchObject([['offset:reset', { from: stored, to, why: 'out-of-range' }]]);
  });

  it('stops its partition with auto.offset.reset=none if retention has passed it', async () => {
    await using broker = await brokerAfterRetention();
    await using t = new FetcherUnderTest(broker, { 'auto.offset.reset': 'none' });
    const info = t.add(0, { stored: 1 });
    t.run();
    await until('the failure', () => info.failure !== null);
    expect(info.failure).toMatchObject({ code: 'OFFSET_OUT_OF_RANGE', context: { nextOffset: 2 } });
  });

  describe.each(['smallest', 'largest', 'none'] as const)('with auto.offset.reset=%s', (reset) => {
    it.each([
      ['the start of the log', 2, null],
      ['the end of the log', 5, null],
      ['behind an open transaction', 4, 3],
    ])('is tried again if it is %s', async (_, stored, lastStableOffset) => {
      await using broker = await brokerAfterRetention();
      await using t = new FetcherUnderTest(broker, { 'auto.offset.reset': reset });
      Object.assign(broker.log('orders', 0), { errorCode: OFFSET_OUT_OF_RANGE, lastStableOffset });
      const info = t.add(0, { stored });
      t.run();
      await until('an outcome', () => t.recorded.length > 0 || info.failure !== null);
      expect([t.recorded.map(([event]) => event), t.returned]).toEqual([['fetch:failed'], [info]]);
      info.bind(t.leader.topic);
      expect([info.fetch.offset, info.failure]).toEqual([stored, null]);
    });
  });
});

describe('a seek past the end of the log', () => {
  const BEYOND = { topic: 'orders', partition: 0, nextOffset: 9 };

  /** Claims partition 0 at its end, offset 3, and waits for the response to a fetch. */
  async function readAtEnd(member: MemberUnderTest): Promise<void> {
    member.store.stored.set('orders/0', 3);
    await member.claim([0]);
    await until('a fetch', () => member.consumption.claimed.get(BEYOND)?.highWatermark === 3);
  }

  const resetOf = (member: MemberUnderTest): Promise<unknown> =>
    waitFor(() => member.recorded.find(([event]) => event === 'offset:reset')?.[1], {
      description: 'the reset',
    });

  it('continues at the end if the partition is being read', async () => {
    await using broker = await brokerWith(3);
    await using member = new MemberUnderTest(clusterOf([broker]));
    await readAtEnd(member);
    await member.controls.seek(BEYOND);
    expect(await resetOf(member)).toMatchObject({ from: 9, to: 3 });
  });

  it('stops the partition with auto.offset.reset=none', async () => {
    await using broker = await brokerWith(3);
    const settings = { 'auto.offset.reset': 'none' } as const;
    await using member = new MemberUnderTest(clusterOf([broker]), { settings });
    await readAtEnd(member);
    await member.controls.seek(BEYOND);
    expect(
      await waitFor(() => member.consumption.claimed.get(BEYOND)?.failure, { description: 'the failure' }),
    ).toMatchObject({ code: 'OFFSET_OUT_OF_RANGE', context: { offset: 9, nextOffset: 3 } });
  });

  it('counts as a stored offset in the rebalance listener, also if the member has read the partition before', async () => {
    await using broker = await brokerWith(3);
    const beforeStartingFetchers = jest.fn();
    await using member = new MemberUnderTest(clusterOf([broker]), { listener: { beforeStartingFetchers } });
    await readAtEnd(member);
    beforeStartingFetchers.mockImplementation(() => member.controls.seek(BEYOND));
    await member.rebalance([0]);
    expect(await resetOf(member)).toMatchObject({ from: 9, to: 0 });
  });

  it('does not excuse a later truncation once the log has reached its offset', async () => {
    await using broker = await brokerWith(3);
    await using member = new MemberUnderTest(clusterOf([broker]));
    await readAtEnd(member);
    member.consumption.claimed.get(BEYOND)?.setPaused(true);
    await member.controls.seek(BEYOND);
    broker.log('orders', 0).end = 9;
    member.consumption.claimed.get(BEYOND)?.setPaused(false);
    const isAtNine = ({ partitions: [at] }: ScriptedBroker['fetches'][number]): boolean => at?.offset === 9;
    await until('an accepted fetch', () => broker.fetches.filter(isAtNine).length > 1);
    broker.log('orders', 0).truncate(2);
    expect(await resetOf(member)).toMatchObject({ from: 9, to: 0 });
  });
});
