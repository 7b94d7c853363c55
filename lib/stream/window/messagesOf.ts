import type { Message, MessageBatch } from '../../common/types';
import { DONE } from '../PullLoop';

/**
 * Unpacks the batches of a window's reader. It asks for a batch only when it has handed out all earlier messages, so
 * the window cannot count as read before that.
 *
 * A generator would be slower, and would hold back `return` behind a pending `next`. That `next` could then see the
 * window's end, and a destroyed `Readable` would commit the messages in its buffer.
 */
export function messagesOf<K, V>(
  batches: AsyncIterator<MessageBatch<K, V>>,
): AsyncIterableIterator<Message<K, V>> {
  let messages: readonly Message<K, V>[] = [];
  let index = 0;
  /** Overlapping calls of `next` share this request, or the second batch would replace the rest of the first. */
  let request: Promise<boolean> | null = null;

  /** Resolves with false at the end of the window. */
  const nextBatch = async (): Promise<boolean> => {
    messages = [];
    index = 0;
    try {
      const result = await batches.next();
      if (result.done !== true) ({ messages } = result.value);
      return result.done !== true;
    } finally {
      request = null;
    }
  };

  const reader: AsyncIterableIterator<Message<K, V>> = {
    next: () => {
      const value = messages[index];
      if (value === undefined) {
        request ??= nextBatch();
        return request.then((hasMore) => (hasMore ? reader.next() : DONE));
      }
      index += 1;
      return Promise.resolve({ value, done: false });
    },
    return: async () => {
      messages = [];
      await batches.return?.();
      return DONE;
    },
    [Symbol.asyncIterator]: () => reader,
  };
  return reader;
}
