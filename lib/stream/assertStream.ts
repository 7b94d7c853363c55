import { isMap } from 'node:util/types';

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
  throw wrongArguments([
    `${loop} takes a stream of createMessageStreams as its first argument, not ${shownArgument(given)}`,
  ]);
}

function shownArgument(given: unknown): string {
  if (isMap(given)) return 'a Map: call it for each stream in the lists of that Map';
  return Array.isArray(given) ? 'an array: call it for each stream' : shownValue(given);
}
