import type { Message } from '../../lib';
import { BareFetcher, type BareChunk } from './BareFetcher';
import { failAndExit, reportAndExit, type Job } from './job';
import { measureFor } from './LiveMeasure';
import type { Measure } from './Measure';

/** Decodes messages. */
export interface BareLoop {
  open(chunk: BareChunk): void;
  /** Returns the next message of the chunk, or null after the last one. */
  next(): Message | null;
}

/** Reads all messages, in a plain loop or with one await per message, and prints the report. */
export function deliver(job: Job, loop: BareLoop): void {
  const measure = measureFor(job);
  const delivery = (job.delivery === 'batches' ? byPlainLoop : byForAwait)(
    new BareFetcher(job),
    loop,
    measure,
  );
  delivery.then(() => reportAndExit(measure.report()), failAndExit);
}

async function byPlainLoop(fetcher: BareFetcher, loop: BareLoop, measure: Measure): Promise<void> {
  for (;;) {
    for (const chunk of await fetcher.next()) {
      loop.open(chunk);
      for (let message = loop.next(); message !== null; message = loop.next()) {
        if (measure.add(message.value)) return;
      }
    }
  }
}

/** Uses a hand-written iterator, because an async generator would cost more than everything else together. */
async function byForAwait(fetcher: BareFetcher, loop: BareLoop, measure: Measure): Promise<void> {
  const chunks: BareChunk[] = [];
  const iterator: AsyncIterableIterator<Message> = {
    [Symbol.asyncIterator]: () => iterator,
    next() {
      const value = loop.next();
      if (value !== null) return Promise.resolve({ value, done: false });
      const chunk = chunks.shift();
      if (chunk === undefined) return fetcher.next().then((next) => (chunks.push(...next), iterator.next()));
      loop.open(chunk);
      return iterator.next();
    },
  };
  for await (const { value } of iterator) if (measure.add(value)) return;
}
