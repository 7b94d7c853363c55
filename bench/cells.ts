/** Kafka releases to test: the last one with ZooKeeper, and the last one with the old message format. */
export const KAFKAS = ['3.9.1', '0.10.2.2'] as const;
const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const;
/** Milliseconds that are added to each round trip between a client and the broker. */
export const LATENCIES = [0, 20] as const;

export type KafkaVersion = (typeof KAFKAS)[number];
export type Codec = (typeof CODECS)[number];

export const PARTITIONS = 12;

/** A cell is one workload on which the clients are measured: a kind of topic, a Kafka release and a message count. */
export interface Cell {
  /** The name that --cells takes and the tables show. */
  readonly name: string;
  /**
   * What the workload tests. Clients read a filled topic with normal batches ('backlog'), two-message batches ('tiny'),
   * headers ('headers'), 1 MB messages ('large') or keyed messages ('keys'). The other kinds measure live traffic
   * ('live'), seeks ('seeks') and CPU-heavy handlers ('work').
   */
  readonly kind: 'backlog' | 'tiny' | 'headers' | 'large' | 'keys' | 'live' | 'seeks' | 'work';
  readonly kafka: KafkaVersion;
  readonly sizeBytes: number;
  readonly codec: Codec;
  readonly partitions: number;
  readonly latencyMs: (typeof LATENCIES)[number];
  /** The number of messages that each client reads in one run. */
  readonly messages: number;
  /** The number of headers of each message, up to four. Only set in cells of the kind 'headers'. */
  readonly headers?: number;
  /** Messages per second that the producer writes. Only set in cells with live traffic. */
  readonly perSecond?: number;
  /** The number of warm-up messages that are sent before live traffic is measured. Default: `WARM_UP.messages`. */
  readonly warmUpMessages?: number;
  /**
   * The simulated CPU work per message in a cell of the kind 'work', as a number of xorshift steps. If unset, the
   * client parses each message's JSON instead.
   */
  readonly steps?: number;
}

/**
 * The default workload settings, which each cell overrides as needed. Kafka 3.9.1 is the last release that supports
 * both ZooKeeper groups and coordinator groups.
 */
export const TOPIC_KIND = {
  name: 'backlog-100-none',
  kind: 'backlog',
  kafka: '3.9.1',
  sizeBytes: 100,
  codec: 'none',
  partitions: PARTITIONS,
  latencyMs: 0,
} as const satisfies Partial<Cell>;

export function cell(kind: Cell['kind'], messages: number, changes: Partial<Cell> = {}): Cell {
  return { ...TOPIC_KIND, name: kind, kind, messages, ...changes };
}

/**
 * Returns one cell per codec. `thousands` lists each cell's message count in thousands, in the order of CODECS. A codec
 * without a count gets no cell, which is how the cells for Kafka 0.10 leave out zstd.
 */
function byCodec(name: string, changes: Partial<Cell>, thousands: readonly number[]): Cell[] {
  return CODECS.flatMap((codec, at) =>
    thousands[at] === undefined
      ? []
      : cell('backlog', thousands[at] * 1000, { name: `${name}-${codec}`, codec, ...changes }),
  );
}

function live(partitions: number, perSecond: number, seconds: number): Cell {
  return cell('live', perSecond * seconds, {
    name: `live-${partitions}-${perSecond}`,
    partitions,
    perSecond,
  });
}

/**
 * All cells. In those that read a backlog, the message count is chosen so that the fastest client needs about a second.
 */
export const CELLS: readonly Cell[] = [
  // The cells with live traffic run first, so that they are not disturbed while the OS flushes the gigabytes that the
  // other cells write. Each live cell lasts a multiple of the 5 s commit interval, so that each run includes the same
  // number of commits.
  ...[12, 500].flatMap((partitions) => [live(partitions, 2000, 5), live(partitions, 100, 10)]),
  ...byCodec('tiny', { kind: 'tiny' }, [2000, 400, 800, 800, 500]),
  cell('headers', 1_500_000, { sizeBytes: 300, headers: 4 }),
  cell('large', 1500, { sizeBytes: 1_000_000 }),
  cell('keys', 1_000_000, { partitions: 1 }),
  ...byCodec('backlog-100', {}, [5000, 3000, 4000, 4000, 3000]),
  ...byCodec('backlog-1024', { sizeBytes: 1024 }, [1000, 600, 800, 800, 400]),
  // This cell runs last on its broker, because 10,000 partitions slow the broker down.
  cell('seeks', 10_000, { partitions: 10_000 }),
  // With one partition, throughput is limited by the round trip time instead of the processor.
  cell('backlog', 200_000, { name: 'distant', sizeBytes: 1024, partitions: 1, latencyMs: 20 }),
  ...byCodec('old-100', { kafka: '0.10.2.2' }, [3000, 2000, 2500, 2500]),
  ...byCodec('old-1024', { kafka: '0.10.2.2', sizeBytes: 1024 }, [1000, 400, 600, 600]),
];

/**
 * Whether the name of a cell or job equals `start`, or begins with `start` and a hyphen. For example, "live-500" matches
 * "live-500-100" and "live-500-2000".
 */
export function isNamed({ name }: Pick<Cell, 'name'>, start: string): boolean {
  return `${name}-`.startsWith(`${start}-`);
}

export function scaled(whole: Cell, percent: number): Cell {
  const messages = Math.ceil((whole.messages * percent) / 100);
  return { ...whole, messages, ...(whole.kind === 'seeks' && { partitions: messages }) };
}

export function isMainCell(one: Cell): boolean {
  return isNamed(one, 'backlog');
}
