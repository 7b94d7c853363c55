import { DONE } from '../PullLoop';

/** What a reader needs from its window. */
interface ReaderSource<Item> {
  /** Resolves with the items of the next batch, or with null at the window's end. */
  readonly read: () => Promise<readonly Item[] | null>;
  /** Called when the application stops reading. */
  readonly stop: () => void;
  /** Called for a call of `next` that comes while another one waits. Returns the error for that call. */
  readonly refuse: () => Error;
}

/**
 * Returns the iterator behind `window.messages()` and `window.batches()`. It asks for a batch only when it has handed out
 * all earlier items, so the window cannot count as read before that.
 *
 * Overlapping calls of `next` are refused instead of queued, because the earlier call may have been abandoned, and would
 * take its item unseen. A generator would queue them. It would also be slower, and would hold back `return` behind a
 * pending `next`. That `next` could then see the window's end, and a destroyed `Readable` would commit its buffer.
 */
export function windowReader<Item>(source: ReaderSource<Item>): AsyncIterableIterator<Item> {
  let items: readonly Item[] = [];
  let index = 0;
  let isWaiting = false;

  const fromNextBatch = async (): Promise<IteratorResult<Item>> => {
    if (isWaiting) throw source.refuse();
    items = [];
    index = 0;
    isWaiting = true;
    try {
      const read = await source.read();
      if (read === null) return DONE;
      items = read;
    } finally {
      isWaiting = false;
    }
    return reader.next();
  };

  const reader: AsyncIterableIterator<Item> = {
    next: () => {
      const value = items[index];
      if (value === undefined) return fromNextBatch();
      index += 1;
      return Promise.resolve({ value, done: false });
    },
    return: () => {
      items = [];
      source.stop();
      return Promise.resolve(DONE);
    },
    [Symbol.asyncIterator]: () => reader,
  };
  return reader;
}
