import type { Health } from '../../../lib';

export const MIB = 1024 * 1024;

/**
 * The measurements of a member's process that must not grow. Memory is in bytes, measured after a garbage collection.
 */
export interface Figures {
  readonly resident: number;
  readonly heap: number;
  readonly buffers: number;
  /** The value of the connector's `bytes-queued` metric. */
  readonly queued: number;
  readonly sockets: number;
  readonly listeners: number;
  readonly timers: number;
}

/** The status that a member can report at any time, without a garbage collection. Counts are totals since its start. */
export interface Progress {
  readonly isRunning: boolean;
  /** The connector's health. It appears in the error when a wait times out, to show why the member has stopped. */
  readonly health: Health;
  readonly sessionId: string;
  readonly lostSessions: number;
  readonly openedSockets: number;
  readonly readBytes: number;
  /** The number of streams that have received at least one message. */
  readonly servedStreams: number;
  readonly startResidentBytes: number;
  readonly peakResidentBytes: number;
  readonly cpuMs: number;
}

export function inMib(bytes: number): string {
  return (bytes / MIB).toFixed(1);
}
