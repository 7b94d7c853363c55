import { startStream, VALID_LEASE } from './parts';
import { recordingParts } from './recordingParts';

/** A stream with automatic commits, and two partitions. */
export function windowParts(settings: Parameters<typeof recordingParts>[0] = {}) {
  const commits: (number | null)[][] = [];
  const processed = () => [parts.a, parts.b].map(({ reader }) => reader.processedOffset);
  const parts = recordingParts({
    commitsAutomatically: true,
    onWindowProcessed: () => commits.push(processed()),
    commit: () => Promise.resolve(),
    ...settings,
  });
  /** Makes loops with `until` find these end offsets. */
  const endAt = (...ends: number[]): void =>
    startStream(parts.stream, VALID_LEASE, {
      lookUpOffsets: (partitions, { onOffset }) => {
        for (const one of partitions) onOffset(one, ends[one.partition] ?? 0, 0);
        return Promise.resolve();
      },
    });
  return { ...parts, processed, commits, endAt };
}
