import type { Health } from '../../../lib';

export const MIB = 1024 * 1024;

/** What must not grow in a process. Memory is in bytes, after a garbage collection. */
export interface Figures {
  readonly resident: number;
  readonly heap: number;
  readonly buffers: number;
  /** The metric `bytes-queued`. */
  readonly queued: number;
  readonly sockets: number;
  readonly listeners: number;
  readonly timers: number;
}

/** What a member reports at any time, without a garbage collection. Counts are since its start. */
export interface Progress {
  readonly isRunning: boolean;
  /** Says why a member has stopped. */
  readonly health: Health;
  readonly sessionId: string;
  readonly lostSessions: number;
  readonly openedSockets: number;
  readonly readBytes: number;
  /** The streams that have received a message. */
  readonly servedStreams: number;
  readonly startResidentBytes: number;
  readonly peakResidentBytes: number;
  readonly cpuMs: number;
}

export function inMib(bytes: number): string {
  return (bytes / MIB).toFixed(1);
}
