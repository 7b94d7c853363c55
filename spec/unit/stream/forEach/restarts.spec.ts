import type { KafkaStream, TopicPartition } from '../../../../lib';
import { ThreadProbe } from '../../../support/threads/ThreadProbe';
import { infoOf, streamOf } from '../support/parts';
import { feedActions } from '../support/threadActions';

/** A stream with a backlog in each of four partitions. The values are actions for a thread. */
function backlogOf(action: string): KafkaStream {
  const { stream } = streamOf();
  for (const partition of [0, 1, 2, 3])
    feedActions(infoOf(stream.queue, { partition }), ...Array<string>(10).fill(action));
  return stream;
}

describe.each(['forEach', 'forEachBatch'] as const)('a restarted %s', (method) => {
  /** Runs a loop for one call, and returns that call's partition. */
  async function oneCall(stream: KafkaStream, fails = false): Promise<number[]> {
    const partitions: number[] = [];
    const slot = new AbortController();
    const work = ({ partition }: TopicPartition): void => {
      partitions.push(partition);
      if (fails) throw new Error('broken');
      slot.abort();
    };
    const { signal } = slot;
    const loop =
      method === 'forEach'
        ? stream.forEach(work, { signal })
        : stream.forEachBatch(work, { signal, maxMessages: 1 });
    const hasFailed = await loop.then(
      () => false,
      () => true,
    );
    expect(hasFailed).toBe(fails);
    return partitions;
  }

  it('goes on with the partition that has waited longest', async () => {
    const stream = backlogOf('ok');
    const order: number[] = [];
    for (let loops = 0; loops < 8; loops += 1) order.push(...(await oneCall(stream)));
    expect(order).toEqual([0, 1, 2, 3, 0, 1, 2, 3]);
  });

  it('starts with the partition of a failed message, and then takes those that have waited', async () => {
    const stream = backlogOf('ok');
    const order: number[] = [];
    for (const fails of [false, true, false, false, false, false])
      order.push(...(await oneCall(stream, fails)));
    expect(order).toEqual([0, 1, 1, 2, 3, 0]);
  });
});

it('a restarted forEachInThread goes on with the partition that has waited longest', async () => {
  const stream = backlogOf('block');
  const order: number[] = [];
  for (let loops = 0; loops < 3; loops += 1) {
    using probe = new ThreadProbe();
    const slot = new AbortController();
    const loop = probe.read(stream, { signal: slot.signal });
    await probe.untilCalls(1);
    slot.abort();
    probe.openGate();
    await loop;
    order.push(...probe.calls.map(({ partition }) => partition));
  }
  expect(order).toEqual([0, 1, 2]);
});
