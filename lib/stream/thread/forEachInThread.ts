import { pathToFileURL } from 'node:url';

import { shownValue } from '../../common/shownValue';
import type { ForEachInThreadOptions, KafkaStream } from '../../common/types';
import { wrongArguments } from '../../common/wrongArguments';
import { assertStream } from '../assertStream';
import { decoders, kindOfDecoder } from '../decoders';
import type { MessageStream } from '../MessageStream';
import { assertLoopOptions } from '../streamOptions';
import { ThreadLoop } from './ThreadLoop';

/**
 * Like `stream.forEach` with a concurrency of 1, but the message handler runs in a worker thread. The handler may
 * compute for minutes without delaying heartbeats. Each call has its own thread, so several streams can use several
 * cores. The thread exits when the call ends, and both the call and `shutdown()` wait for that.
 *
 * ```ts
 * await forEachInThread(stream, new URL('./work.mjs', import.meta.url), { retries: 3 });
 *
 * // work.mjs
 * export default function (message, { signal, attempt }) {}
 * ```
 *
 * After a pause, a seek, a rebalance or a lost session, the thread finishes at most its current message. A periodic
 * commit may leave out messages that have only just finished, but the commit of a rebalance or shutdown includes them.
 *
 * What the thread prints reaches the process's stdout and stderr even while it computes. If their reader falls behind,
 * the loop waits. The tracing channel `zookeeper-consumer-connector:work` does not report the thread's calls.
 *
 * A thread that dies between two messages is replaced, with a warning. A failed load of the module uses up no attempt of
 * a message, and reaches neither `retryDelayMs` nor `onFailure`. Loading counts as processing time for STREAM_STALLED,
 * but a rebalance, a shutdown or `signal` does not wait for it.
 *
 * @param stream - a stream without decoders. The handler gets Buffers, and decodes them itself
 * @param module - the path or file URL of a module whose default export is the message handler
 * @throws ConnectorError CONFIG_INVALID for wrong arguments, or a module that cannot be loaded; and what `forEach` throws
 */
export async function forEachInThread(
  stream: KafkaStream,
  module: string | URL,
  options: ForEachInThreadOptions = {},
): Promise<void> {
  assertStream('forEachInThread', stream);
  assertNoDecoders(stream);
  const url = urlOf(module);
  assertLoopOptions('forEachInThread', options);
  const call = new ThreadLoop(stream, url, options).run();
  stream.threadCalls.add(call);
  await call.finally(() => stream.threadCalls.delete(call));
}

function assertNoDecoders({ settings }: MessageStream<Buffer, Buffer>): void {
  const names = (['keyDecoder', 'valueDecoder'] as const).filter(
    (name) => kindOfDecoder(settings[name] ?? decoders.view) !== 'view',
  );
  if (names.length === 0) return;
  throw wrongArguments([
    `forEachInThread takes a stream without decoders, but this one has a ${names.join(' and a ')}. ` +
      'Create the stream without them, and decode the Buffers in the module, as in JSON.parse(message.value)',
  ]);
}

function urlOf(module: unknown): string {
  // Check for `href` instead of using `instanceof URL`, which fails for a URL from another realm.
  const text = typeof module === 'object' && module !== null && 'href' in module ? module.href : module;
  if (typeof text === 'string' && text.startsWith('file:')) return text;
  if (typeof module === 'string' && module !== '') return pathToFileURL(module).href;
  const shown =
    typeof module === 'function'
      ? 'a function. A function cannot move to another thread, so export it from a file of its own'
      : shownValue(text);
  throw wrongArguments([
    `forEachInThread takes the path or file URL of a module as its second argument, not ${shown}`,
  ]);
}
