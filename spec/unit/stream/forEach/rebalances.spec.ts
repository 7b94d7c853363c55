import { brokerWith, until } from '../../fetch/support/consumption';
import { MemberUnderTest } from '../../fetch/support/MemberUnderTest';
import { clusterOf } from '../../fetch/support/parts';
import { ManualWork } from '../support/ManualWork';
import { isPending } from '../support/parts';

const PATIENT = { settings: { 'rebalance.drain.timeout.ms': 3_600_000 } };
const TWO = { concurrency: 2, order: 'none' } as const;

describe('forEach in a rebalance', () => {
  let calls: ManualWork;
  beforeEach(() => (calls = new ManualWork()));

  async function claimAndRun(member: MemberUnderTest, running: number): Promise<void> {
    await member.claim([0]);
    await until(`${running} calls`, () => calls.running.size === running);
  }

  it('finishes messages in flight and earlier ones that are still queued, so that none is repeated', async () => {
    await using broker = await brokerWith(0);
    broker.log('orders', 0).append(...Array.from('xxyxy', (key) => ({ key: Buffer.from(key) })));
    await using member = new MemberUnderTest(clusterOf([broker]), PATIENT);
    void member.stream.forEach(calls.work, { concurrency: 4, order: 'key' });
    await claimAndRun(member, 2);
    const released = member.release();
    expect(await calls.finish('0@2', '0@0')).toEqual(['0@1']);
    expect(await isPending(released)).toBe(true);
    expect(await calls.finish('0@1')).toEqual([]);
    await released;
    expect(member.store.stored.get('orders/0')).toBe(3);
    await claimAndRun(member, 2);
    expect(await calls.finish('0@3', '0@4')).toEqual([]);
  });

  it.each(['stream', 'partition'])(
    'does not start earlier, still queued messages of a paused %s, and logs a warning',
    async (what) => {
      await using broker = await brokerWith(0);
      broker.log('orders', 0).append(...Array.from('xxy', (key) => ({ key: Buffer.from(key) })));
      await using member = new MemberUnderTest(clusterOf([broker]), PATIENT);
      void member.stream.forEach(calls.work, { concurrency: 4, order: 'key' });
      await claimAndRun(member, 2);
      if (what === 'stream') member.stream.pause();
      else member.controls.pause([member.at(0)]);
      const released = member.release();
      expect(await calls.finish('0@2', '0@0')).toEqual([]);
      await released;
      expect(member.store.stored.get('orders/0')).toBe(1);
      expect(member.warnings).toEqual([expect.stringMatching(/orders\/0 at offset 1 .* while paused/)]);
    },
  );

  it('finishes an earlier message that is queued behind an interrupted call with the same key', async () => {
    await using broker = await brokerWith(0);
    broker.log('orders', 0).append(...Array.from('xy', (key) => ({ key: Buffer.from(key) })));
    await using member = new MemberUnderTest(clusterOf([broker]), PATIENT);
    void member.stream.forEach(calls.work, { concurrency: 4, order: 'key' });
    await claimAndRun(member, 2);
    await calls.finish('0@1');
    member.consumption.abandon();
    await member.release();
    await claimAndRun(member, 2);
    await calls.finish('0@1');
    const released = member.release();
    expect(await isPending(released)).toBe(true);
    expect(await calls.finish('0@0')).toEqual(['0@0']);
    await calls.finish('0@0');
    await released;
    expect(member.store.stored.get('orders/0')).toBe(2);
  });

  it('aborts and logs a call that takes too long, and never commits its result', async () => {
    await using broker = await brokerWith(3);
    await using member = new MemberUnderTest(clusterOf([broker]));
    void member.stream.forEach(calls.work, { concurrency: 2 });
    await claimAndRun(member, 1);
    await calls.finish('0@0');
    await member.rebalance([0]);
    expect(calls.running.get('0@1')?.signal.reason).toMatchObject({ code: 'NOT_OWNED' });
    expect(member.warnings).toContainEqual(
      expect.stringMatching(/orders\/0 at offset 1 .* repeated.*rebalance.drain.timeout.ms \(100\)/),
    );
    await calls.finish('0@1');
    await until('the repetition', () => calls.running.size === 1);
    await member.stream.commitOffsets();
    expect([calls.started, member.store.stored.get('orders/0')]).toEqual([['0@0', '0@1', '0@1'], 1]);
  });

  it.each([
    ['takes too long', {}, 'rebalance.drain.timeout.ms (100)'],
    ['throws', PATIENT, 'the callback threw an error, and the partition is being released'],
  ])(
    'counts the overtaken messages that are queued behind a call with the same key that %s',
    async (how, options, cause) => {
      await using broker = await brokerWith(0);
      broker.log('orders', 0).append(...Array.from('xxxyx', (key) => ({ key: Buffer.from(key) })));
      await using member = new MemberUnderTest(clusterOf([broker]), options);
      void member.stream.forEach(calls.work, { concurrency: 4, order: 'key' });
      await claimAndRun(member, 2);
      await calls.finish('0@3');
      const released = member.release();
      if (how === 'throws') await calls.fail('0@0');
      await released;
      expect(member.warnings).toEqual([
        expect.stringContaining(
          `${cause}; later messages with other keys have overtaken 2 of these, and are repeated too`,
        ),
      ]);
      expect(member.warnings[0]).toContain('at offset 0, 1, 2 was interrupted');
      expect(member.warnings[0]?.includes('raise rebalance.drain.timeout.ms')).toBe(how === 'takes too long');
    },
  );

  it('aborts at once when the session is lost, and ignores the errors that follow', async () => {
    await using broker = await brokerWith(5);
    await using member = new MemberUnderTest(clusterOf([broker]), PATIENT);
    const onFailure = jest.fn();
    const loop = member.stream.forEach(calls.work, { ...TWO, onFailure });
    await claimAndRun(member, 2);
    member.consumption.abandon();
    expect(Array.from(calls.running.values(), ({ signal }) => signal.aborted)).toEqual([true, true]);
    expect(member.warnings).toContainEqual(expect.stringMatching(/offset 0, 1 .* session was lost/));
    expect(await calls.fail('0@0')).toEqual(['0@1']);
    await member.release();
    member.consumption.streams.close(null);
    await loop;
    expect(onFailure).not.toHaveBeenCalled();
  });

  it('ends at the end of the log even if a call for a revoked partition never returns', async () => {
    await using broker = await brokerWith(1);
    await using member = new MemberUnderTest(clusterOf([broker]));
    const loop = member.stream.forEach(calls.work, { until: 'end' });
    await claimAndRun(member, 1);
    await member.rebalance([]);
    await expect(loop).resolves.toBeUndefined();
  });

  it('does not wait for retries', async () => {
    await using broker = await brokerWith(1);
    await using member = new MemberUnderTest(clusterOf([broker]), PATIENT);
    const work = jest.fn(() => Promise.reject(new Error('no database')));
    void member.stream.forEach(work, { retries: Infinity });
    await member.claim([0]);
    await until('an attempt', () => work.mock.calls.length);
    await member.release();
    expect(member.store.stored.get('orders/0')).toBe(0);
    expect(member.warnings).toContainEqual(
      expect.stringMatching(/offset 0 .* repeated by .* owner: the callback threw/),
    );
  });
});
