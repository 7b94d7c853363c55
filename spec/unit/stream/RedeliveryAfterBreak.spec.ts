import { setImmediate as turn } from 'node:timers/promises';

import type { KafkaStream, LoopOptions, Message } from '../../../lib/common/types';
import { LogHistory } from '../../../lib/stream/partition/LogHistory';
import { brokerWith } from '../fetch/support/consumption';
import { MemberUnderTest } from '../fetch/support/MemberUnderTest';
import { clusterOf } from '../fetch/support/parts';
import { messageSet } from '../kafka/support/encodeMessageSet';
import { feedCorrupt, read, readAndFinish } from './support/messageStreams';
import { feed, feedRecords } from './support/parts';
import { recordingParts } from './support/recordingParts';

type Loop = (stream: KafkaStream, see: (message: Message) => void) => Promise<void>;

const END: LoopOptions = { until: 'end' };
const FAILED = new Error('the database is down');
const LOOPS: Record<string, Loop> = {
  messages: async (stream, see) => {
    for await (const message of stream.messages(END)) see(message);
  },
  batches: async (stream, see) => {
    for await (const { messages } of stream.batches(END)) messages.forEach(see);
  },
  forEach: (stream, see) => stream.forEach(see, END),
  forEachBatch: (stream, see) => stream.forEachBatch(({ messages }) => messages.forEach(see), END),
};

/** A member that owns partition 0, which has six messages. */
async function setUp(): Promise<{ readonly member: MemberUnderTest } & AsyncDisposable> {
  const broker = await brokerWith(6);
  const member = new MemberUnderTest(clusterOf([broker]));
  await member.claim([0]);
  return {
    member,
    async [Symbol.asyncDispose]() {
      await member[Symbol.asyncDispose]();
      await broker[Symbol.asyncDispose]();
    },
  };
}

async function restOf(stream: KafkaStream, loop = LOOPS['messages'] as Loop): Promise<number[]> {
  const offsets: number[] = [];
  await loop(stream, ({ offset }) => offsets.push(offset));
  return offsets;
}

/** Takes one message with a loop of its own. Returns its offset, or the loop's error. */
async function takeOne(stream: KafkaStream): Promise<unknown> {
  try {
    for await (const { offset } of stream) return offset;
  } catch (error) {
    return error;
  }
  return undefined;
}

describe('after a loop was left', () => {
  it.each(Object.entries(LOOPS))('by an error, %s starts with the message that failed', async (_, loop) => {
    await using scene = await setUp();
    const { stream } = scene.member;
    const failing = async (): Promise<void> => {
      for await (const { offset } of stream) if (offset === 2) throw FAILED;
    };
    await expect(failing()).rejects.toBe(FAILED);
    expect(await restOf(stream, loop)).toEqual([2, 3, 4, 5]);
  });

  it.each([
    { committed: null, rest: [0, 1, 2, 3, 4, 5] },
    { committed: 2, rest: [2, 3, 4, 5] },
    { committed: 4, rest: [4, 5] },
    { committed: 6, rest: [4, 5] },
  ])(
    'at a batch of four, with the committed offset $committed, the next gets $rest',
    async ({ committed, rest }) => {
      await using scene = await setUp();
      const { member } = scene;
      for await (const batch of member.stream.batches({ maxMessages: 4 })) {
        if (committed !== null) await member.controls.commitExactly([{ ...batch, nextOffset: committed }]);
        break;
      }
      expect(await restOf(member.stream)).toEqual(rest);
    },
  );

  it('after stream.commitOffsets(), the next continues after the message, without a warning', async () => {
    await using scene = await setUp();
    const { stream, warnings } = scene.member;
    for await (const _ of stream) {
      await stream.commitOffsets();
      break;
    }
    expect([await restOf(stream), warnings]).toEqual([[1, 2, 3, 4, 5], []]);
  });

  it('and a seek has followed, the next starts at the seek', async () => {
    await using scene = await setUp();
    const { member } = scene;
    await takeOne(member.stream);
    await member.controls.seek({ ...member.at(0), nextOffset: 4 });
    expect([await restOf(member.stream), member.warnings]).toEqual([[4, 5], []]);
  });

  it('with a commit in flight, a commit of the repeated message does not lower the offset', async () => {
    await using scene = await setUp();
    const { member } = scene;
    const loop = member.stream.batches({ maxMessages: 4 });
    await loop.next();
    const committing = member.controls.commitExactly([{ ...member.at(0), nextOffset: 4 }]);
    void loop.return?.();
    const repeated = member.stream.messages().next();
    await committing;
    expect(await repeated).toMatchObject({ value: { offset: 0 } });
    await member.stream.commitOffsets();
    expect(member.store.stored.get('orders/0')).toBe(4);
    member.stream.close();
  });

  it('before a message that cannot be read, the next gets the left message and then the error', async () => {
    const { stream, a } = recordingParts();
    feed(a, 1);
    feedCorrupt(a);
    await takeOne(stream);
    const loop = stream.messages();
    const next = loop.next();
    feed(a, 1);
    feedCorrupt(a);
    expect(await next).toMatchObject({ value: { offset: 0 } });
    await expect(loop.next()).rejects.toMatchObject({ code: 'MESSAGE_CORRUPT', context: { offset: 1 } });
  });
});

describe('a program that takes one message per loop', () => {
  it('gets one warning, and one error for each message at which it leaves twice', async () => {
    await using scene = await setUp();
    const { stream, warnings } = scene.member;
    const results: unknown[] = [];
    for (let loops = 0; loops < 5; loops += 1) results.push(await takeOne(stream));
    await readAndFinish(stream, 1);
    for (let loops = 0; loops < 4; loops += 1) results.push(await takeOne(stream));
    const errorAt = (offset: number): unknown =>
      expect.objectContaining({
        code: 'LOOP_LEFT_TWICE',
        retriable: false,
        // No `nextOffset`, or a loop that skips unreadable messages would skip this one.
        context: { topic: 'orders', partition: 0, offset },
      });
    expect(results).toEqual([0, 0, errorAt(0), 0, 0, 1, 1, errorAt(1), 1]);
    expect(warnings).toEqual([expect.stringContaining('was left at offset 0 of orders/0')]);
  });

  it('counts from the start after a seek', async () => {
    const { stream, a } = recordingParts();
    const take = (): Promise<unknown> => {
      const taking = takeOne(stream);
      feed(a, 1);
      return taking;
    };
    expect([await take(), await take()]).toEqual([0, 0]);
    a.seek(0);
    expect([await take(), await take(), await take()]).toMatchObject([0, 0, { code: 'LOOP_LEFT_TWICE' }]);
    a.seek(0);
    expect([await take(), await take(), await take()]).toMatchObject([0, 0, { code: 'LOOP_LEFT_TWICE' }]);
  });

  it('does not count a message that a truncation has replaced', async () => {
    const { stream, a } = recordingParts();
    feed(a, 10);
    for await (const { offset } of stream) {
      if (offset < 7) continue;
      a.reset(5, new LogHistory(null));
      break;
    }
    const take = (): Promise<unknown> => {
      const taking = takeOne(stream);
      feed(a, 1);
      return taking;
    };
    expect([await take(), await take(), await take()]).toMatchObject([5, 5, { code: 'LOOP_LEFT_TWICE' }]);
  });

  it.each([
    ['messages', 1],
    ['batches', 3],
  ] as const)(
    'over %s is counted by the offset of the message, not of a marker before it',
    async (items, last) => {
      const { stream, a, warnings } = recordingParts();
      const take = async (): Promise<unknown> => {
        const loop = stream[items]();
        const taking = loop.next().catch((error: unknown) => error);
        // A marker is passed before the delivery only if a fetch ends with it, so the position differs from loop to loop.
        if (warnings.length > 0) feedRecords(a, messageSet([]), 1);
        await turn();
        feedRecords(a, messageSet([1, 2, 3].slice(0, last).map((offset) => ({ offset }))), last + 1);
        const result = await taking;
        await loop.return?.();
        return result;
      };
      expect([await take(), await take(), await take()]).toMatchObject([
        { done: false },
        { done: false },
        { code: 'LOOP_LEFT_TWICE', context: { offset: 1 } },
      ]);
      expect(warnings).toEqual([expect.stringContaining('was left at offset 1 of orders/0')]);
    },
  );

  it('gets the error even if two partitions take turns', async () => {
    const { stream, a, b } = recordingParts();
    for (const partition of [a, b, a]) {
      const reading = read(stream, 1);
      feed(partition, 1);
      expect(await reading).toEqual(['0']);
    }
    await expect(read(stream, 1)).rejects.toMatchObject({
      code: 'LOOP_LEFT_TWICE',
      context: { partition: 0 },
    });
  });

  it('advances without a group.id if it follows the advice', async () => {
    const { stream, a, warnings } = recordingParts({ groupId: '' });
    feed(a, 3);
    await takeOne(stream);
    const first = readAndFinish(stream, 1);
    feed(a, 3);
    expect(warnings).toEqual([expect.stringContaining('by aborting its signal')]);
    expect([await first, await readAndFinish(stream, 1), await readAndFinish(stream, 1)]).toEqual([
      ['0'],
      ['1'],
      ['2'],
    ]);
  });
});
