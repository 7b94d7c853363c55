import { existsSync, readFileSync } from 'node:fs';
import { performance } from 'node:perf_hooks';

import { cpuMs } from '../../spec/support/cpuMs';
import { EventLoopWatch } from './EventLoopWatch';
import type { ClientReport, Job } from './job';
import { startProfile } from './steadyProfile';

type MeasuredJob = Pick<Job, 'messages' | 'profileFile' | 'isLive'>;

/**
 * Each message value starts with an id, as in {"id":"0000001234". The checksum reads the id's last eight digits as two
 * int32s at these byte offsets.
 */
const HIGH_AT = 9;
const LOW_AT = 13;

/**
 * Counts a client's messages and computes an order-independent checksum, like java/Checksum.java. To keep the overhead
 * low, the checksum covers only each value's id and four more bytes, whose position depends on the id.
 */
export class Measure {
  messages = 0;
  /** The number of messages that the client must read. */
  readonly #target: number;
  readonly #profileFile: string | null;
  /**
   * Watches for event loop delays. Null in runs with live traffic, where the watcher's timers would use more CPU than
   * processing the messages does.
   */
  readonly #eventLoop: EventLoopWatch | null;
  /** The checksum so far, as an int32. */
  #sum = 0;
  /** The time at which the measurement started, and the CPU time that the process had used by then. */
  #firstMs = 0;
  #firstCpuMs = 0;
  /** Stops the CPU profiler and writes `#profileFile`. Does nothing if profiling is off. */
  #endProfile: () => void = () => undefined;

  constructor({ messages, profileFile, isLive }: MeasuredJob) {
    this.#eventLoop = isLive ? null : new EventLoopWatch();
    this.#target = messages;
    this.#profileFile = profileFile;
  }

  /** Counts a message and adds it to the checksum. Returns true once all expected messages have been counted. */
  add(value: Buffer | null): boolean {
    if (value === null) throw new Error('a message without a value');
    return this.addChecksum(checksumOf(value));
  }

  /** Like `add`, for a client that gets decoded values and so computes each message's checksum in another way. */
  addChecksum(checksum: number): boolean {
    if (this.messages === 0) this.begin();
    this.#sum = (this.#sum + checksum) | 0;
    this.messages += 1;
    return this.messages >= this.#target;
  }

  /** Stops the clock and returns the figures. Must be called right after the last message. */
  report(): ClientReport {
    const tookMs = performance.now() - this.#firstMs;
    const endCpuMs = cpuMs();
    const eventLoop = this.#eventLoop?.end();
    this.#endProfile();
    return {
      messages: this.messages,
      checksum: this.#sum,
      tookMs,
      steadyCpuMs: endCpuMs - this.#firstCpuMs,
      cpuMs: endCpuMs,
      maxRssBytes: maxRssBytes(),
      eventLoop,
    };
  }

  /**
   * Starts the clock, unless it is already running. Some clients decode a whole fetch response before they deliver its
   * first message. They call this method when the response arrives, so that the decoding is timed too.
   */
  begin(): void {
    if (this.#firstMs > 0) return;
    if (this.#profileFile !== null) this.#endProfile = startProfile(this.#profileFile);
    this.#eventLoop?.begin();
    this.#firstMs = performance.now();
    this.#firstCpuMs = cpuMs();
  }
}

export function checksumOf(value: Buffer): number {
  const mixed = Math.imul(Math.imul(int32At(value, HIGH_AT), 31) + int32At(value, LOW_AT), 0x9e3779b1);
  const at = (mixed >>> 8) % (value.length - 3);
  return ((mixed ^ int32At(value, at)) + value.length) | 0;
}

/**
 * A faster `readInt32LE` that does not validate its arguments. With Node's validation, the checksum would take a tenth
 * of the CPU time spent on a small message.
 */
function int32At(bytes: Buffer, at: number): number {
  return (
    (bytes[at] ?? 0) |
    ((bytes[at + 1] ?? 0) << 8) |
    ((bytes[at + 2] ?? 0) << 16) |
    ((bytes[at + 3] ?? 0) << 24)
  );
}

/**
 * Returns the peak resident memory. Prefers /proc, because on Linux `maxRSS` is never less than the size that the
 * parent process had when it spawned this process.
 */
export function maxRssBytes(): number {
  const status = existsSync('/proc/self/status') ? readFileSync('/proc/self/status', 'utf8') : '';
  return Number(/VmHWM:\s*(\d+)/.exec(status)?.[1] ?? process.resourceUsage().maxRSS) * 1024;
}
