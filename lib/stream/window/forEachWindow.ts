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
 * A window begins with its first message, so a period without messages has none. It ends with its period, even while
 * the stream is paused. It ends earlier at `until`, at an abort of the loop's `signal`, at a shutdown, and when one of
 * its partitions is revoked or lost. It also ends before an offset reset, an error of a partition, or
 * `consumer.timeout.ms`. Its reader always sees a normal end, and such an error rejects the loop only after the call.
 *
 * The stream delivers nothing while the call finishes a window. Until the call has ended, a seek in one of the window's
 * partitions rejects with STREAM_BUSY. A call that fails, also with WINDOW_UNFINISHED, is logged and counted in
 * `failed-call-total`.
 *
 * With automatic commits, a processed window is committed at once, or during a rebalance with its partitions' last
 * commit. If that commit fails, the loop goes on, and the next commit includes the window.
 *
 * The call's `signal` is aborted at the drain timeout or a lost session, but not by the loop's `signal`. The call's
 * result is then ignored, even an error. When it has ended, the loop goes on, and all the window's messages come again,
 * even those of partitions that the member has kept.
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
