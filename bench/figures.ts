import type { EventLoopFigures, Percentiles } from './clients/job';

/** Figures of one run of one client. */
export interface RunFigures {
  readonly tookMs: number;
  readonly messagesPerSecond: number;
  /** User and system time of the process from its first message to its last, per message. */
  readonly steadyCpuMicros: number;
  /** User and system time of the process from its start to its last message, per message. */
  readonly cpuMicros: number;
  readonly maxRssBytes: number;
  /** Processor time of the JVM with ZooKeeper and the broker, per message. */
  readonly brokerCpuMicros: number;
  /** How many cores all other processes on the machine kept busy during the run. */
  readonly otherCores: number;
  /** Event loop figures are measured only for Node clients, and only in runs without live traffic. */
  readonly eventLoop?: EventLoopFigures | undefined;
  /** The time from sending a message to its delivery. Only measured with live traffic. */
  readonly latencyMs?: Percentiles | undefined;
}

/** A failed run, which the tables mark as RED. `red` is the reason for the failure. */
export interface RedRun {
  readonly red: string;
}

export type Run = RunFigures | RedRun;

export interface Spread {
  readonly median: number;
  readonly min: number;
  readonly max: number;
}

export function isRed(run: object): run is RedRun {
  return 'red' in run;
}

/** The middle value, or the mean of the two middle values; NaN for an empty list. */
export function medianOf(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length / 2;
  const [low, high] = [sorted[Math.ceil(middle) - 1], sorted[Math.floor(middle)]];
  return low === undefined || high === undefined ? NaN : (low + high) / 2;
}

export function spreadOf(values: readonly number[]): Spread {
  return { median: medianOf(values), min: Math.min(...values), max: Math.max(...values) };
}

/**
 * Compares two clients by the median of their per-round ratios (`ours` / `theirs`). Other load on the machine distorts
 * these ratios less than the raw figures. Returns null if either client has a failed run or no runs.
 */
export function ratioOf(
  ours: readonly Run[] | undefined,
  theirs: readonly Run[] | undefined,
  figure: (run: RunFigures) => number,
): number | null {
  if (ours === undefined || theirs === undefined) return null;
  const rounds = Math.min(ours.length, theirs.length);
  const ratios: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const [own, other] = [ours[round], theirs[round]];
    if (own === undefined || other === undefined || isRed(own) || isRed(other)) return null;
    ratios.push(figure(own) / figure(other));
  }
  return ratios.length === 0 ? null : medianOf(ratios);
}

/** The count and checksum of the messages that were written to a topic, or of the messages that a client has read. */
export interface Contents {
  readonly messages: number;
  readonly checksum: number;
}

/**
 * Compares the messages that a client read with those written to the topic. Describes the mismatch, or returns null.
 */
export function faultOf(read: Contents, loaded: Contents): string | null {
  if (read.messages !== loaded.messages) return `read ${read.messages} of ${loaded.messages} messages`;
  if (read.checksum !== loaded.checksum) return `the checksum of its ${read.messages} messages is wrong`;
  return null;
}
