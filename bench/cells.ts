/** Kafka releases to test: the last one with ZooKeeper, and the last one with the old message format. */
export const KAFKAS = ['3.9.1', '0.10.2.2'] as const;
const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const;
/** Milliseconds that are added to each round trip between a client and the broker. */
export const LATENCIES = [0, 20] as const;

export type KafkaVersion = (typeof KAFKAS)[number];
export type Codec = (typeof CODECS)[number];

export const PARTITIONS = 12;

/** One kind of work, with which the clients are compared. */
export interface Cell {
  /** For --cells and the tables. */
  readonly name: string;
  /** throughput/markdown.ts describes them, and threads/markdown.ts the last one. */
  readonly kind: 'backlog' | 'tiny' | 'headers' | 'large' | 'keys' | 'live' | 'seeks' | 'require' | 'work';
  readonly kafka: KafkaVersion;
  readonly sizeBytes: number;
  readonly codec: Codec;
  readonly partitions: number;
  readonly latencyMs: (typeof LATENCIES)[number];
  /** Number of messages for fast clients. Slow clients read a share of a backlog. */
  readonly messages: number;
  /** The rate of live traffic. */
  readonly perSecond?: number;
  /** Live messages before those that count. Default: see liveTraffic.ts. */
  readonly warmUpMessages?: number;
  /** Steps of computing for each message, in a cell of the kind 'work'. Without them, the work is to parse its JSON. */
  readonly steps?: number;
}

/** The other cells are variations of this one. Its release is the last one that has both ZooKeeper and coordinators. */
export const TOPIC_KIND = {
  name: 'backlog-100-none',
  kind: 'backlog',
  kafka: '3.9.1',
  sizeBytes: 100,
  codec: 'none',
  partitions: PARTITIONS,
  latencyMs: 0,
} as const satisfies Partial<Cell>;

function cell(kind: Cell['kind'], messages: number, changes: Partial<Cell> = {}): Cell {
  return { ...TOPIC_KIND, name: kind, kind, messages, ...changes };
}

/** `thousands` has the number of messages for each of CODECS. Kafka 0.10 lacks the last one. */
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

/** A backlog takes the fastest client about a second. */
export const CELLS: readonly Cell[] = [
  // First, before the system has gigabytes to write to disk. Clients commit every 5 s, so equally often in these times.
  ...[12, 500].flatMap((partitions) => [live(partitions, 2000, 5), live(partitions, 100, 10)]),
  cell('require', 1),
  ...byCodec('tiny', { kind: 'tiny' }, [2000, 400, 800, 800, 500]),
  cell('headers', 1_500_000, { sizeBytes: 300 }),
  cell('large', 1500, { sizeBytes: 1_000_000 }),
  cell('keys', 1_000_000, { partitions: 1 }),
  ...byCodec('backlog-100', {}, [5000, 3000, 4000, 4000, 3000]),
  ...byCodec('backlog-1024', { sizeBytes: 1024 }, [1000, 600, 800, 800, 400]),
  // The last on its broker, which so many partitions slow down.
  cell('seeks', 10_000, { partitions: 10_000 }),
  // With one partition, the round trip sets the limit, and not the processor.
  cell('backlog', 200_000, { name: 'distant', sizeBytes: 1024, partitions: 1, latencyMs: 20 }),
  ...byCodec('old-100', { kafka: '0.10.2.2' }, [3000, 2000, 2500, 2500]),
  ...byCodec('old-1024', { kafka: '0.10.2.2', sizeBytes: 1024 }, [1000, 400, 600, 600]),
];

/** "live-500" selects "live-500-100" and "live-500-2000". */
export function isNamed({ name }: Cell, start: string): boolean {
  return `${name}-`.startsWith(`${start}-`);
}

export function scaled(whole: Cell, percent: number): Cell {
  if (whole.kind === 'require') return whole;
  const messages = Math.ceil((whole.messages * percent) / 100);
  return { ...whole, messages, ...(whole.kind === 'seeks' && { partitions: messages }) };
}

export function isMainCell(one: Cell): boolean {
  return isNamed(one, 'backlog');
}
