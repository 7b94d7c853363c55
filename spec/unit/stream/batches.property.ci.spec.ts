import type { BatchContext, MessageBatch } from '../../../lib/common/types';
import { decoders } from '../../../lib/stream/decoders';
import { randomOf } from '../../support/randomOf';
import { messageSet } from '../kafka/support/encodeMessageSet';
import { feedRecords } from './support/parts';
import { rebalance, recordingParts } from './support/recordingParts';
import { pass, useStoppedClock } from './support/stoppedClock';

const LAST = 40;
/** Some offsets have no message, and the last one is among them. */
const OFFSETS = Array.from({ length: LAST }, (_, offset) => offset).filter((offset) => offset % 6 !== 3);
const SEEDS = Array.from({ length: 40 }, (_, seed) => seed);

/** Plays a random schedule with marks, batches that fill up and awaited decoders. Returns the rules that were broken. */
async function play(kind: 'batches' | 'partition' | 'none', seed: number): Promise<string[]> {
  const random = randomOf(seed);
  const below = (limit: number): number => Math.floor(random() * limit);
  const sleep = (): Promise<unknown> =>
    below(2) === 0 ? Promise.resolve() : new Promise((resolve) => setTimeout(resolve, below(40)));
  const awaited = decoders.awaited((bytes) => sleep().then(() => bytes));
  const parts = recordingParts(seed % 2 === 0 ? { valueDecoder: awaited } : {});
  const { stream, a, b } = parts;
  const maxMessages = 1 + below(8);
  const size = {
    maxMessages,
    ...(seed % 4 !== 0 && { minMessages: 1 + below(maxMessages), maxWaitMs: below(200) }),
  };
  const autoMark = below(2) === 0;
  const done = new Set<string>();
  const broken: string[] = [];
  const firstOpen = (partition: number): number =>
    OFFSETS.find((one) => !done.has(`${partition}@${one}`)) ?? LAST;

  /** The messages of batches that have had marks. Their rest needs marks, too. */
  const marked = new Set<string>();
  const work = async ({ partition, messages }: MessageBatch, context?: BatchContext): Promise<void> => {
    if (messages.length > maxMessages) broken.push('too large');
    // Sometimes it leaves early, perhaps before its first mark.
    const marks =
      context !== undefined &&
      (!autoMark || marked.has(`${partition}@${messages[0]?.offset}`) || below(2) === 0);
    if (marks) for (const { offset } of messages) marked.add(`${partition}@${offset}`);
    const count = marks ? (autoMark ? 1 : 0) + below(messages.length + 2) : messages.length;
    for (const message of messages.slice(0, count)) {
      const name = `${partition}@${message.offset}`;
      if (kind !== 'none' && message.offset !== firstOpen(partition)) broken.push(`${name} out of order`);
      await sleep();
      done.add(name);
      if (!marks) continue;
      context.markProcessed(message);
      if (context.draining.aborted) return;
      if (below(10) === 0) throw new Error('broken');
    }
  };
  let stop = new AbortController();
  let isOver = false;
  const run = async (): Promise<void> => {
    while (!isOver) {
      const options = { ...size, signal: (stop = new AbortController()).signal };
      if (kind === 'batches') for await (const batch of stream.batches(options)) await work(batch);
      else {
        const more = { autoMark, order: kind, concurrency: 1 + below(3), retries: below(2) };
        await stream.forEachBatch(work, { ...options, ...more }).catch((error: unknown) => {
          if (String(error) !== 'Error: broken') broken.push(String(error));
        });
      }
    }
  };

  const loop = run();
  let isRebalancing = false;
  for (let step = 0; step < 3000 && [a, b].some((info) => info.reader.processedOffset !== LAST); step += 1) {
    const info = below(2) === 0 ? a : b;
    const from = info.fetch.offset ?? 0;
    if (!isRebalancing && from < LAST && stream.queue.accepts(info)) {
      const to = Math.min(LAST, from + 1 + below(5));
      const messages = OFFSETS.filter((one) => one >= from && one < to).map((offset) => ({
        offset,
        value: Buffer.of(1),
      }));
      feedRecords(info, messageSet(messages), to);
    }
    const event = below(30);
    if (event === 0 && !isRebalancing) {
      isRebalancing = true;
      void rebalance(parts).then(() => (isRebalancing = false));
    } else if (event === 1 && !isRebalancing) stop.abort();
    else if (event < 10) {
      info.setPaused(event === 2);
      stream.wake();
    }
    await pass(below(60));
    for (const { partition, reader } of [a, b])
      if ((reader.processedOffset ?? 0) > firstOpen(partition))
        broken.push(`${partition}@${firstOpen(partition)} lost`);
  }
  isOver = true;
  stream.close();
  await pass(1000);
  await loop;
  return a.reader.processedOffset === LAST && b.reader.processedOffset === LAST
    ? broken
    : [...broken, 'stalled'];
}

useStoppedClock();

describe.each([
  ['batches', 'batches'],
  ['forEachBatch', 'partition'],
  ["forEachBatch with order: 'none'", 'none'],
] as const)('%s', (_, kind) => {
  it('keeps its order, loses nothing and comes to the end, in random schedules', async () => {
    for (const seed of SEEDS) expect({ seed, broken: await play(kind, seed) }).toEqual({ seed, broken: [] });
  });
});
