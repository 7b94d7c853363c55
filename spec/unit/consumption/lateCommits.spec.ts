import { ConnectorError } from '../../../lib/common/errors';
import type { Message } from '../../../lib/common/types';
import { brokerWith, until } from '../fetch/support/consumption';
import { MemberUnderTest } from '../fetch/support/MemberUnderTest';
import { clusterOf } from '../fetch/support/parts';
import type { ScriptedBroker } from '../fetch/support/ScriptedBroker';

let broker: ScriptedBroker;
let member: MemberUnderTest;

beforeEach(async () => {
  broker = await brokerWith(5, 2);
  const settings = { 'auto.commit.enable': false, 'rebalance.drain.timeout.ms': 60_000 };
  member = new MemberUnderTest(clusterOf([broker]), { settings, threads: 2 });
  // Like Kafka, which expires offsets, so that a commit also writes an unchanged offset.
  member.store.forgets = true;
  for (const partition of [0, 1]) member.store.stored.set(`orders/${partition}`, 0);
});

afterEach(async () => {
  member.consumption.streams.close(null);
  await member[Symbol.asyncDispose]();
  await broker[Symbol.asyncDispose]();
});

/** Starts a loop, and takes the messages up to this offset, which stays in progress. */
async function loopAt(offset: number, thread = 0): Promise<AsyncIterableIterator<Message>> {
  const loop = (member.streams[thread] ?? member.stream).messages();
  for (let taken = 0; taken <= offset; taken += 1) await loop.next();
  return loop;
}

/** All writes, once the commits that have been requested are over. */
async function writes(): Promise<string[]> {
  await member.consumption.commits.finished();
  return member.store.writes;
}

describe('connector.commitOffsets() during a for await loop', () => {
  it('stores the processed messages, and the current one when the loop advances, but no later one', async () => {
    await member.claim([0]);
    const loop = await loopAt(2);
    await member.controls.commitAll();
    expect(await writes()).toEqual(['orders/0=2']);
    await loop.next();
    await loop.next();
    expect(await writes()).toEqual(['orders/0=2', 'orders/0=3']);
  });

  it('stores every message with one write each if the body commits after each', async () => {
    await member.claim([0]);
    for await (const _ of member.stream.messages({ until: 'end' })) await member.controls.commitAll();
    expect(await writes()).toEqual([1, 2, 3, 4, 5].map((offset) => `orders/0=${offset}`));
  });

  it("stores another stream's message only when that stream advances", async () => {
    await member.claim([0], [1]);
    const [first, second] = [await loopAt(0), await loopAt(0, 1)];
    await member.controls.commitAll();
    await first.next();
    expect(await writes()).toEqual(['orders/0=1']);
    await second.next();
    expect(await writes()).toEqual(['orders/0=1', 'orders/1=1']);
  });

  it("does not store a seek of the stream's other partition with the late commit", async () => {
    await member.claim([0, 1]);
    member.controls.pause([member.at(1)]);
    const loop = await loopAt(0);
    await member.controls.commitAll();
    await member.controls.seek({ ...member.at(1), nextOffset: 4 });
    await loop.next();
    expect(await writes()).toEqual(['orders/0=1']);
  });

  it('drops the late commit after a seek', async () => {
    await member.claim([0]);
    const loop = await loopAt(1);
    await member.controls.commitAll();
    await member.controls.seek({ ...member.at(0), nextOffset: 4 });
    await loop.next();
    expect(await writes()).toEqual(['orders/0=1']);
  });

  it('drops the late commit if the loop is left, and does not store that message afterwards', async () => {
    await member.claim([0]);
    const loop = await loopAt(1);
    await member.controls.commitAll();
    await loop.return?.();
    await member.controls.commitAll();
    await loopAt(1);
    // The second call is outside any loop, so it refreshes the unchanged offset.
    expect(await writes()).toEqual(['orders/0=1', 'orders/0=1']);
  });

  it('makes the late commit before a waiting rebalance releases the partition', async () => {
    await member.claim([0]);
    const loop = await loopAt(0);
    const released = member.release();
    await until('the drain', () => member.stream.inProgress?.partition.isDraining);
    await member.controls.commitAll();
    void loop.next();
    await released;
    expect(member.store.stored.get('orders/0')).toBe(1);
  });

  it('does not complain about a batch of which the application has committed a part', async () => {
    await member.claim([0]);
    await member.stream.batches().next();
    await member.controls.commitExactly([{ ...member.at(0), nextOffset: 3 }]);
    await member.controls.commitAll();
    expect([await writes(), member.warnings]).toEqual([['orders/0=3'], []]);
  });

  it('warns if the late commit fails, and the next call tries again', async () => {
    await member.claim([0]);
    const loop = await loopAt(0);
    await member.controls.commitAll();
    member.store.failing.set('orders/0', new ConnectorError('BROKER_ERROR', 'refused'));
    await loop.next();
    await until('the warning', () => member.warnings.length > 0);
    expect(member.warnings).toEqual([
      expect.stringContaining('at offset 0 of orders/0, which was in progress'),
    ]);
    await expect(member.controls.commitAll()).rejects.toMatchObject({ code: 'COMMIT_FAILED' });
  });
});
