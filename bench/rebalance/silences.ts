import { groupBy } from '../../lib/common/groupBy';

/**
 * A message that a member has delivered to its application. The times are wall clock times, so they are comparable
 * between processes.
 */
export interface Reading {
  readonly member: string;
  /** The partition, as "TOPIC/PARTITION". */
  readonly partition: string;
  readonly offset: number;
  readonly sentMs: number;
  readonly readMs: number;
}

/**
 * The two periods of a measurement. The membership change lasts from `fromMs` to `calmMs`. The calm period, which is
 * the baseline without any change, lasts from `calmMs` to `toMs`.
 */
export interface Periods {
  readonly fromMs: number;
  readonly calmMs: number;
  readonly toMs: number;
}

/**
 * The figures of one membership change, such as a join. A "silence" is the time from sending a message to its first
 * delivery.
 */
export interface Silences {
  /** The longest delivery delay during the membership change, among the partitions that keep their owner. */
  readonly stayMs: number;
  /** The baseline: the longest delivery delay after the group has settled, among partitions that kept their owner. */
  readonly calmMs: number;
  /** The longest delivery delay during the membership change, among the partitions that get a new owner. */
  readonly moveMs: number;
  /** The number of partitions that more than one member has read. */
  readonly moved: number;
  /** The number of duplicate deliveries. */
  readonly repeated: number;
}

export interface GroupSilences extends Pick<Silences, 'calmMs' | 'repeated'> {
  /** The longest time from sending a message to its first delivery, on any partition, while the group was changing. */
  readonly silenceMs: number;
}

/**
 * Computes the delivery delays (silences) of one membership change. `readings` must include messages from before the
 * change, which show each partition's previous owner. Throws if messages were skipped.
 */
export function silencesOf(readings: readonly Reading[], { fromMs, calmMs, toMs }: Periods): Silences {
  const partitions = byPartition(readings).map((all) => ({ firsts: firstsOf(all), hasMoved: hasMoved(all) }));
  const stayed = partitions.flatMap(({ firsts, hasMoved }) => (hasMoved ? [] : firsts));
  const moved = partitions.flatMap(({ firsts, hasMoved }) => (hasMoved ? firsts : []));
  const isInChange = overlaps(fromMs, calmMs);
  return {
    stayMs: longestWaitMs(stayed.filter(isInChange)),
    calmMs: longestWaitMs(stayed.filter(sentBetween(calmMs, toMs))),
    moveMs: longestWaitMs(moved.filter(isInChange)),
    moved: partitions.filter(({ hasMoved }) => hasMoved).length,
    repeated: readings.length - stayed.length - moved.length,
  };
}

/**
 * Computes the longest delivery delays over all partitions, whether or not they keep their owner. Used for changes that
 * pause every partition, such as a migration between ZooKeeper and a coordinator. Throws if messages were skipped.
 */
export function groupSilencesOf(
  readings: readonly Reading[],
  { fromMs, calmMs, toMs }: Periods,
): GroupSilences {
  const firsts = byPartition(readings).flatMap(firstsOf);
  return {
    silenceMs: longestWaitMs(firsts.filter(overlaps(fromMs, calmMs))),
    calmMs: longestWaitMs(firsts.filter(sentBetween(calmMs, toMs))),
    repeated: readings.length - firsts.length,
  };
}

/** Whether any partition has changed its owner since `timeMs`. */
export function hasMovesSince(readings: readonly Reading[], timeMs: number): boolean {
  return byPartition(readings).some((all) => {
    const earlier = all.findLastIndex(({ readMs }) => readMs < timeMs);
    return hasMoved(all.slice(Math.max(earlier, 0)));
  });
}

/**
 * Returns a filter for the messages that were waiting for delivery at any time between `fromMs` and `toMs`. This
 * includes messages that were sent earlier or delivered later, and their whole delay counts.
 */
function overlaps(fromMs: number, toMs: number): (reading: Reading) => boolean {
  return ({ sentMs, readMs }) => readMs >= fromMs && sentMs < toMs;
}

function sentBetween(fromMs: number, toMs: number): (reading: Reading) => boolean {
  return ({ sentMs }) => sentMs >= fromMs && sentMs < toMs;
}

function byPartition(readings: readonly Reading[]): Reading[][] {
  const sorted = [...readings].sort((a, b) => a.readMs - b.readMs);
  return [...groupBy(sorted, ({ partition }) => partition).values()];
}

function hasMoved(readings: readonly Reading[]): boolean {
  return readings.some(({ member }) => member !== readings[0]?.member);
}

function firstsOf(readings: readonly Reading[]): Reading[] {
  const firsts: Reading[] = [];
  for (const reading of readings) {
    const { partition, offset } = reading;
    const next = (firsts.at(-1)?.offset ?? offset - 1) + 1;
    if (offset > next) throw new Error(`skipped offsets ${next} to ${offset - 1} of ${partition}`);
    if (offset === next) firsts.push(reading);
  }
  return firsts;
}

function longestWaitMs(readings: readonly Reading[]): number {
  return readings.reduce((longest, { sentMs, readMs }) => Math.max(longest, readMs - sentMs), 0);
}
