import type { KafkaStream, WindowOptions, WindowWork } from '../../common/types';
import { wrongArguments } from '../../common/wrongArguments';
import { assertStream } from '../assertStream';
import { assertLoopOptions, assertWork } from '../streamOptions';
import { WindowLoop } from './WindowLoop';

/**
 * Calls `work` for each window of a stream, for work that spans many messages, such as a file or an upload. Read the
 * window with `messages()` or `batches()`, in a loop or a pipeline. Its messages count as processed when the
 * call resolves.
 *
 * ```ts
 * await forEachWindow(stream, async (window, { signal }) => {
 *   const file = `${randomUUID()}.jsonl.gz`;
 *   const output = createWriteStream(`${file}.tmp`).on('error', window.end);
 *   await pipeline(window.batches(), toLines, createGzip(), output, { signal });
 *   await syncAndRename(`${file}.tmp`, file);
 * }, { periodMs: 3_600_000 });
 * ```
 *
 * A window begins with its first message. A rebalance or a shutdown ends it early, and waits for the call. Until the
 * call has ended, a seek in one of the window's partitions rejects with STREAM_BUSY.
 *
 * @param options - needs `periodMs`, `until` or both
 * @throws ConnectorError WINDOW_UNFINISHED if a call resolves although its window was not read exactly once to its
 *   end; CONFIG_INVALID for wrong arguments; what `work` throws; and what a loop over `batches()` throws
 */
export async function forEachWindow<K, V>(
  stream: KafkaStream<K, V>,
  work: WindowWork<K, V>,
  options: WindowOptions,
): Promise<void> {
  assertStream('forEachWindow', stream);
  assertWork('forEachWindow', work);
  assertWindowOptions(options);
  await new WindowLoop(stream, options).run(work);
}

function assertWindowOptions(options: WindowOptions = {}): void {
  assertLoopOptions('forEachWindow', options);
  if (options.periodMs !== undefined || options.until !== undefined) return;
  throw wrongArguments([
    "forEachWindow needs an option that ends its windows: periodMs, such as 3_600_000 for each hour, or until: 'end'",
  ]);
}
