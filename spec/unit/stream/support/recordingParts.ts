import { silentLogger } from '../../../../lib/common/logger';
import type { MessageBatch } from '../../../../lib/common/types';
import { ALL } from '../../../../lib/stream/partition/PartitionTopicInfo';
import { parts } from './messageStreams';
import { halt, restart } from './parts';

type Parts = ReturnType<typeof parts>;

/** A stream whose warnings are kept. */
export function recordingParts(
  settings: Parameters<typeof parts>[0] = {},
): Parts & { readonly warnings: string[] } {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (text: string) => warnings.push(text) };
  return { ...parts({ logger, ...settings }), warnings };
}

/** Such as "0@3,4,5". */
export function nameOf({ partition, messages }: MessageBatch<unknown, unknown>): string {
  return `${partition}@${messages.map(({ offset }) => offset).join(',')}`;
}

/** What the connector does in a rebalance that leaves the stream its partitions. It has no time limit. */
export async function rebalance({ stream, a, b }: Parts): Promise<void> {
  halt(stream);
  await stream.drained(ALL);
  stream.interrupt(ALL, 'the rebalance continues');
  restart(stream, [a, b]);
}
