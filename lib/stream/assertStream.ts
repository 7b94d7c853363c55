import { shownValue } from '../common/shownValue';
import type { KafkaStream } from '../common/types';
import { wrongArguments } from '../common/wrongArguments';
import type { MessageStream } from './MessageStream';

/** Checks the first argument of a function that reads a stream. `instanceof` would fail for another copy of this package. */
export function assertStream<K, V>(
  loop: 'forEachInThread' | 'forEachWindow',
  given: KafkaStream<K, V> | null | undefined,
): asserts given is MessageStream<K, V> {
  const { settings, queue } = (given ?? {}) as Partial<MessageStream<K, V>>;
  if (settings !== undefined && queue !== undefined) return;
  const shown = Array.isArray(given) ? 'an array: call it for each stream' : shownValue(given);
  throw wrongArguments([
    `${loop} takes a stream of createMessageStreams as its first argument, not ${shown}`,
  ]);
}
