import type { Message, WorkContext } from '../../../../lib/common/types';
import { decoders } from '../../../../lib/stream/decoders';
import { ALL } from '../../../../lib/stream/partition/PartitionTopicInfo';
import { randomOf } from '../../../support/randomOf';
import { feedKeys, ManualWork } from '../support/ManualWork';
import { parts } from '../support/messageStreams';
import { halt, isPending, restart } from '../support/parts';

const LENGTH = 30;
const SEEDS = Array.from({ length: 60 }, (_, seed) => seed);
/** Later messages may be decoded sooner. */
const AWAITED = decoders.awaited(async (bytes, { offset }) => {
  for (let ticks = (offset * 7) % 20; ticks > 0; ticks -= 1) await Promise.resolve();
  return bytes;
});

/** Plays a random schedule, and returns the rules that were broken. */
async function play(order: 'partition' | 'key' | 'none', seed: number): Promise<string[]> {
  const random = randomOf(seed);
  const below = (limit: number): number => Math.floor(random() * limit);
  const hasFailures = seed % 2 === 1;
  const keys = Array.from({ length: LENGTH }, () => 'xxyz'.charAt(below(4)));
  const options = { order, concurrency: 1 + below(6), maxAhead: 1 + below(10) };
  const { stream, a, b } = parts(seed % 3 === 0 ? { valueDecoder: AWAITED } : {});
  const calls = new ManualWork();
  const done = new Set<string>();
  const broken: string[] = [];

  const work = (message: Message, context: WorkContext): Promise<void> => {
    const { partition, offset } = message;
    if (calls.running.size >= options.concurrency) broken.push('too many calls');
    if (!hasFailures && done.has(`${partition}@${offset}`)) broken.push(`${partition}@${offset} repeated`);
    for (let earlier = 0; earlier < offset && order !== 'none'; earlier += 1) {
      const comesFirst = order === 'partition' || keys[earlier] === keys[offset];
      if (comesFirst && !done.has(`${partition}@${earlier}`))
        broken.push(`${partition}@${earlier} overtaken`);
    }
    return calls.work(message, context);
  };
  const run = (): Promise<void> => stream.forEach(work, options).catch(run);
  const endOne = async (): Promise<void> => {
    const running = await calls.settled();
    const name = running[below(running.length)];
    if (name === undefined) return;
    const fails = hasFailures && below(8) === 0;
    if (!fails) done.add(name);
    await (fails ? calls.fail(name) : calls.finish(name));
  };
  const rebalance = async (): Promise<void> => {
    halt(stream);
    const drained = stream.drained(ALL);
    while (await isPending(drained)) await endOne();
    stream.interrupt(ALL, 'the rebalance continues');
    restart(stream, [a, b]);
  };

  const loop = run();
  for (
    let step = 0;
    step < 5000 && [a, b].some((info) => info.reader.processedOffset !== LENGTH);
    step += 1
  ) {
    const info = below(2) === 0 ? a : b;
    const from = info.fetch.offset ?? 0;
    if (from < LENGTH && stream.queue.accepts(info)) feedKeys(info, keys.slice(from, from + 1 + below(8)));
    await (below(12) === 0 ? rebalance() : endOne());
    for (const { partition, reader } of [a, b]) {
      const lost = keys.findIndex(
        (_, offset) => offset < (reader.processedOffset ?? 0) && !done.has(`${partition}@${offset}`),
      );
      if (lost >= 0) broken.push(`${partition}@${lost} lost`);
    }
  }
  stream.close();
  await loop;
  return done.size === 2 * LENGTH ? broken : [...broken, 'stalled'];
}

describe.each(['partition', 'key', 'none'] as const)('forEach with order %s', (order) => {
  it('keeps its order and limit, loses nothing, and repeats only after a failure, in random schedules', async () => {
    for (const seed of SEEDS) expect({ seed, broken: await play(order, seed) }).toEqual({ seed, broken: [] });
  });
});
