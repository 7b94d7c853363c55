import type { KafkaStream, LoopOptions, Message } from '../../../lib';
import { useCluster } from '../../support/cluster/useCluster';
import type { LocalMember } from '../../support/members/LocalMember';
import { offsetsIn, range } from '../../support/members/readOn';
import { nextInOrder } from '../../support/order';
import {
  Barrier,
  cooperativeGroup,
  expectReading,
  joinWith,
  received,
  stored,
} from '../support/cooperativeMembers';
import { produce } from '../support/rebalances';

type Work = (message: Message, signal?: AbortSignal) => unknown;
type Loop = (stream: KafkaStream, work: Work, options: LoopOptions) => Promise<void>;

useCluster({ kafka: '1.1.1' });

async function each<T>(items: AsyncIterable<T> | Iterable<T>, work: (item: T) => unknown): Promise<void> {
  for await (const item of items) await work(item);
}

const LOOPS: readonly { name: string; isConcurrent?: boolean; loop: Loop }[] = [
  { name: 'for await', loop: (stream, work, options) => each(stream.messages(options), work) },
  {
    name: 'batches',
    loop: (stream, work, options) => each(stream.batches(options), ({ messages }) => each(messages, work)),
  },
  {
    name: 'batches with minMessages',
    loop: (stream, work, options) =>
      each(stream.batches({ ...options, minMessages: 3, maxWaitMs: 10 }), ({ messages }) =>
        each(messages, work),
      ),
  },
  {
    name: 'forEach',
    isConcurrent: true,
    loop: (stream, work, options) =>
      stream.forEach((message, { signal }) => work(message, signal), { ...options, concurrency: 4 }),
  },
  {
    name: 'forEachBatch',
    isConcurrent: true,
    loop: (stream, work, options) =>
      stream.forEachBatch(({ messages }, { signal }) => each(messages, (message) => work(message, signal)), {
        ...options,
        concurrency: 4,
      }),
  },
];

describe.each(LOOPS)('a cooperative member that reads with $name', ({ loop, isConcurrent = false }) => {
  /** Runs the loop on each stream. Its messages and errors count as the member's. */
  async function read(member: LocalMember, work: Work, options: LoopOptions = {}): Promise<void> {
    const loops = [...member.streams.values()].flat().map((stream) => {
      const collect: Work = (message, signal) => {
        const { topic, partition, offset } = message;
        const [at, atMs, value] = [nextInOrder(), performance.now(), String(message.value)];
        member.messages.push({ at, atMs, threadId: stream.threadId, topic, partition, offset, value });
        return work(message, signal);
      };
      return loop(stream, collect, options).catch((error: unknown) => member.errors.push(error));
    });
    await Promise.all(loops);
  }

  it('delivers, commits and seeks in the partitions that stay, while another one drains and is released', async () => {
    await using group = await cooperativeGroup({ startAt: 0 });
    using draining = new Barrier();
    using releasing = new Barrier();
    const { topic } = group;
    // One stream has 0 and 1, the other 2 and 3. Only 3 moves.
    const options = { topics: { [topic]: 2 }, consume: false };
    const a = await joinWith(group, 'a', () => ({ beforeReleasingPartitions: releasing.pass }), options);
    void read(a, ({ partition }) => partition === 3 && draining.pass());
    await expectReading(group, a, [3]);

    const b = group.prepare({ name: 'b' });
    const joined = b.start();
    await group.until('a failed claim', () => b.eventsOf('rebalance:failed').length > 0);
    await expectReading(group, a, isConcurrent ? [0, 1, 2] : [0, 1]);
    await a.connector.seek({ topic, partition: 0, nextOffset: 'earliest' });
    await group.until('the message again', () => offsetsIn(a.messages, 0).length === 2);
    await a.connector.commitOffsets([{ topic, partition: 1, nextOffset: 1 }]);
    expect([await stored(group), releasing.isReached]).toEqual([[0, 1, 0, 0], false]);

    await produce(group, 1, [3]);
    draining.open();
    await group.until('the listener', () => releasing.isReached);
    await expectReading(group, a, [0, 1, 2]);
    await a.connector.commitOffsets();
    expect([await stored(group), a.connector.state]).toEqual([[2, 2, isConcurrent ? 2 : 1, 1], 'running']);

    releasing.open();
    await joined;
    await b.untilReceived(1);
    expect(received(group, a)).toEqual([[0, 0, 1], [0, 1], isConcurrent ? [0, 1] : [0], [0]]);
    expect([received(group, b), a.errors]).toEqual([[[], [], [], [1]], []]);
  });

  it('neither waits for the work on a partition that stays, nor interrupts or commits it', async () => {
    await using group = await cooperativeGroup({ partitions: 2, startAt: 0 });
    using working = new Barrier();
    const a = await group.join({ name: 'a', consume: false });
    const signals: (AbortSignal | undefined)[] = [];
    void read(a, ({ partition }, signal) => partition === 0 && signals.push(signal) && working.pass());
    await produce(group, 5, [0]);
    await a.untilReceived(1);

    const b = await group.join({ name: 'b' });
    await expectReading(group, b, [1]);
    await group.leave(b);
    await group.untilOwned(a, [0, 1]);
    expect(signals.map((signal) => signal?.aborted ?? false)).toEqual([false]);
    expect(await stored(group)).toEqual([0, 1]);

    working.open();
    await expectReading(group, a, [0, 1]);
    expect([received(group, a), a.errors]).toEqual([[range(0, 6), [1]], []]);
  });

  it('neither continues nor commits a partition whose work has outlasted the drain, and goes on with the other', async () => {
    await using group = await cooperativeGroup({ partitions: 2, startAt: 0 });
    using working = new Barrier();
    const a = await group.join({
      name: 'a',
      consume: false,
      properties: { 'rebalance.drain.timeout.ms': 50 },
    });
    void read(a, working.pass);
    await produce(group, 1, [1]);
    await a.untilReceived(1);
    await produce(group, 4);

    const b = await group.join({ name: 'b' });
    await b.untilReceived(5);
    await b.connector.commitOffsets();
    working.open();
    await expectReading(group, a, [0]);
    await group.leave(a);
    expect([received(group, a), a.errors]).toEqual([[range(0, 5), [0]], []]);
    expect(await stored(group)).toEqual([5, 5]);
  });

  it("with until: 'end' keeps the end of a partition that stays, and does not wait for one that has gone", async () => {
    await using group = await cooperativeGroup({ partitions: 2 });
    using working = new Barrier();
    await produce(group, 5);
    const a = await group.join({ name: 'a', consume: false });
    a.connector.pause([{ topic: group.topic, partition: 1 }]);
    const ended = read(a, working.pass, { until: 'end' });
    await a.untilReceived(1);
    await produce(group, 5);

    await group.join({ name: 'b' });
    working.open();
    await ended;
    expect([received(group, a), a.errors]).toEqual([[range(0, 5), []], []]);
  });

  it("with until: 'end' also reads a partition that comes", async () => {
    await using group = await cooperativeGroup({ partitions: 2 });
    using working = new Barrier();
    await produce(group, 5);
    const b = await group.join({ name: 'b', consume: false });
    const a = await group.join({ name: 'a', consume: false });
    const ended = read(a, working.pass, { until: 'end' });
    await a.untilReceived(1);
    await produce(group, 5);

    await group.leave(b);
    await group.untilOwned(a, [0, 1]);
    working.open();
    await ended;
    expect([received(group, a), a.errors]).toEqual([[range(0, 5), range(0, 10)], []]);
  });
});
