import type { ForEachOptions } from '../../lib';

export type Settings = Readonly<Record<string, number>>;

/**
 * Several benchmark clients can share one program, such as connector.ts. These options select how the program reads.
 */
export interface Manner {
  /** The API through which the client reads. Clients other than the connector support only 'batches' and 'messages'. */
  readonly delivery:
    | 'batches'
    | 'messages'
    | 'forEach'
    | 'forEachBatch'
    | 'pipeline'
    | 'decoder'
    | 'seekToOffset'
    | 'seekToTime';
  readonly forEachOptions?: Pick<ForEachOptions, 'concurrency' | 'order'> | undefined;
  /** The module whose load time clients/require.ts measures. Default: this package. */
  readonly module?: 'kafkajs' | undefined;
  /** For a client that measures one seek: how long it waits at the end of the topic before it seeks. */
  readonly idleMs?: number | undefined;
  /** For a third-party Node client, such as kafkajs: the settings that override its defaults. */
  readonly settings?: Settings | undefined;
  /** How many message streams connectorWork.ts or java/ScalaClient.java opens for the topic. Default: 1. */
  readonly streams?: number | undefined;
  /** Whether connectorWork.ts processes messages in worker threads (`forEachInThread`) instead of on the event loop. */
  readonly isInThreads?: true | undefined;
}

/** Describes one run of a benchmark client. The client process receives the job as JSON in its first argument. */
export interface Job extends Manner {
  /** The value for `zookeeper.connect`, including the chroot. */
  readonly zookeeper: string;
  readonly broker: { readonly host: string; readonly port: number };
  readonly topic: string;
  readonly partitions: number;
  /** The group id, which is new for each run. */
  readonly group: string;
  /** The number of messages that the client must read, not counting warm-up messages. */
  readonly messages: number;
  /**
   * Whether the run has live traffic: the client starts at the end of the topic and reads messages as they are
   * produced.
   */
  readonly isLive: boolean;
  /**
   * The simulated work in the "threads" benchmark: the number of xorshift steps to compute for each message. With 0,
   * the client parses the message's JSON instead.
   */
  readonly steps: number;
  /** Whether the connector joins a ZooKeeper group or a coordinator group. Other clients ignore this field. */
  readonly membership: 'zookeeper' | 'coordinator';
  /** Where to write a CPU profile that covers the time from the first message to the last. Null turns profiling off. */
  readonly profileFile: string | null;
}

/** Percentiles in milliseconds. */
export interface Percentiles {
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
}

export function percentilesOf(values: readonly number[]): Percentiles {
  const sorted = [...values].sort((a, b) => a - b);
  const shareOf = (share: number): number => sorted[Math.floor((sorted.length - 1) * share)] ?? NaN;
  return { p50: shareOf(0.5), p99: shareOf(0.99), max: shareOf(1) };
}

/** How long a client blocks its event loop. */
export interface EventLoopFigures {
  /** How late timers fire. Other processes on the machine can increase this delay. */
  readonly delayMs: Percentiles;
  /** Processor time of the process between two turns of the event loop, including garbage collection threads. */
  readonly workMs: Percentiles;
}

/** The results of one run. The client prints them as JSON on the last line of its output. */
export interface ClientReport {
  readonly messages: number;
  readonly checksum: number;
  /** The time from the arrival of the first messages to the delivery of the last. */
  readonly tookMs: number;
  /** User and system time of the process during `tookMs`. */
  readonly steadyCpuMs: number;
  /** Processor time of the process since its start. */
  readonly cpuMs: number;
  readonly maxRssBytes: number;
  /** Event loop figures are measured only for Node clients, and only in runs without live traffic. */
  readonly eventLoop?: EventLoopFigures | undefined;
  /** The time from sending a message to its delivery. Only reported with live traffic. */
  readonly latencyMs?: Percentiles | undefined;
}

export function readJob(): Job {
  return JSON.parse(process.argv[2] ?? '{}') as Job;
}

/** Prints the report as JSON, and then exits the process, even if the Kafka client still has open handles. */
export function reportAndExit(report: ClientReport): void {
  process.stdout.write(`${JSON.stringify(report)}\n`, () => process.exit(0));
}

export function failAndExit(error: unknown): void {
  process.stderr.write(`${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`, () =>
    process.exit(1),
  );
}
