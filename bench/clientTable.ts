import type { Cell, Codec } from './cells';
import type { Job, Manner } from './clients/job';
import { CONFLUENT_VERSION } from './peers';

interface Traits extends Manner {
  /** The client's name in the tables of results. */
  readonly title: string;
  /** The program that runs the client: a file in clients/, java/ or go/. */
  readonly program:
    | 'connector'
    | 'connectorWork'
    | 'connectorJson'
    | 'connectorSeek'
    | 'connectorStart'
    | 'require'
    | 'java'
    | 'scala'
    | 'go'
    | 'confluent'
    | 'platformatic'
    | 'platformaticJson'
    | 'kafkajs'
    | 'kafkajsStart'
    | 'kafkaNode';
  /**
   * Whether the connector joins a ZooKeeper group or a coordinator group. Default: 'zookeeper' for workloads (cells) of
   * the kind 'backlog', otherwise 'coordinator'.
   */
  readonly membership?: Job['membership'];
  /** Whether the client runs on the Node 24 from bench/package.json, instead of the Node that runs the benchmark. */
  readonly isOnNode24?: true;
  /** Whether the client reads a topic in which all messages have the same key. */
  readonly hasHotKey?: true;
  /** The kinds of workload (cell) on which the client can be measured. Default: BACKLOGS. */
  readonly kinds?: readonly Cell['kind'][];
  /**
   * Returns false if the client cannot read this workload (cell), for example because of its codec or Kafka release.
   * This check applies in addition to `kinds`.
   */
  readonly supports?: (cell: Cell) => boolean;
}

export interface Client extends Traits {
  readonly name: ClientName;
  /**
   * The folder with the client's compiled program. Set it to measure another build of this package. Default:
   * CLIENTS_FOLDER, which is built from the working tree.
   */
  readonly folder?: string;
  /** A benchmark runs each client once per round. This client skips the rounds after `maxRounds`. Default: no limit. */
  readonly maxRounds?: number;
}

const BACKLOGS = ['backlog', 'tiny', 'headers', 'large'] as const;
const ALSO_LIVE = [...BACKLOGS, 'live'] as const;

const only =
  (...codecs: Codec[]) =>
  ({ codec }: Cell): boolean =>
    codecs.includes(codec);

const CONNECTOR = { program: 'connector', delivery: 'batches', kinds: ALSO_LIVE } as const;
const BY_KEY = {
  program: 'connector',
  delivery: 'forEach',
  forEachOptions: { concurrency: 100, order: 'key' },
  kinds: ['keys'],
} as const;
const SEEKS = { program: 'connector', kinds: ['seeks'] } as const;
/**
 * kafkajs and kafka-node are measured only with codecs that need no native package. For kafkajs that includes snappy,
 * because kafkajs-snappy is plain JavaScript.
 */
const KAFKAJS = { program: 'kafkajs', supports: only('none', 'gzip', 'snappy') } as const;

const CLIENTS = {
  'connector-batches': { ...CONNECTOR, title: 'connector, batches()' },
  'connector-node24': { ...CONNECTOR, title: 'connector, batches(), Node 24', isOnNode24: true },
  'connector-coordinator': {
    ...CONNECTOR,
    title: 'connector, batches(), coordinator group',
    membership: 'coordinator',
  },
  'connector-await': { ...CONNECTOR, title: 'connector, for await', delivery: 'messages' },
  'connector-foreach': { ...CONNECTOR, title: 'connector, forEach()', delivery: 'forEach' },
  'connector-foreach-100': {
    ...CONNECTOR,
    title: 'connector, forEach(), concurrency 100',
    delivery: 'forEach',
    forEachOptions: { concurrency: 100 },
  },
  'connector-foreach-batch': { ...CONNECTOR, title: 'connector, forEachBatch()', delivery: 'forEachBatch' },
  'connector-pipeline': { ...CONNECTOR, title: 'connector, pipeline', delivery: 'pipeline' },
  'connector-decoder': { ...CONNECTOR, title: 'connector, decoder that keeps no view', delivery: 'decoder' },
  'hot-key': { ...BY_KEY, title: 'one key', hasHotKey: true },
  'many-keys': { ...BY_KEY, title: 'distinct keys' },
  'seek-time': { ...SEEKS, title: 'seeks to a time', delivery: 'seekToTime' },
  'seek-offset': { ...SEEKS, title: 'seeks to offsets', delivery: 'seekToOffset' },
  'franz-go': { title: 'franz-go', program: 'go', delivery: 'batches', kinds: ALSO_LIVE },
  java: { title: 'KafkaConsumer (Java)', program: 'java', delivery: 'batches' },
  confluent: {
    title: '@confluentinc/kafka-javascript, eachBatch',
    program: 'confluent',
    delivery: 'batches',
    kinds: ALSO_LIVE,
    supports: ({ kafka }) => kafka === '3.9.1' && CONFLUENT_VERSION !== null,
  },
  platformatic: {
    title: '@platformatic/kafka, Node 24',
    program: 'platformatic',
    delivery: 'messages',
    isOnNode24: true,
    supports: ({ kafka }) => kafka === '3.9.1',
  },
  kafkajs: { ...KAFKAJS, title: 'kafkajs, eachBatch', delivery: 'batches' },
  'kafkajs-message': { ...KAFKAJS, title: 'kafkajs, eachMessage', delivery: 'messages' },
  'kafka-node': {
    title: 'kafka-node 5, ConsumerGroup',
    program: 'kafkaNode',
    delivery: 'messages',
    supports: only('none', 'gzip'),
  },
} satisfies Record<string, Traits>;

const WORK = { delivery: 'forEach', kinds: ['work'], membership: 'zookeeper', streams: 2 } as const;

/** The clients of the "threads" benchmark. They cannot be selected with --clients. */
const WORK_CLIENTS = {
  'work-foreach': { ...WORK, title: 'connector, forEach() on the event loop', program: 'connectorWork' },
  'work-threads': {
    ...WORK,
    title: 'connector, forEachInThread(), two threads',
    program: 'connectorWork',
    isInThreads: true,
  },
  'work-scala-1': { ...WORK, title: 'Scala connector, one thread', program: 'scala', streams: 1 },
  'work-scala-2': { ...WORK, title: 'Scala connector, two threads', program: 'scala' },
} satisfies Record<string, Traits>;

/**
 * Third-party Node clients with tuned settings. The settings are not listed here, because the "peers" benchmark
 * searches for the fastest ones each time it runs.
 */
const TUNED_CLIENTS = {
  'confluent-tuned': { ...CLIENTS.confluent, title: `${CLIENTS.confluent.title}, tuned` },
  'platformatic-tuned': { ...CLIENTS.platformatic, title: `${CLIENTS.platformatic.title}, tuned` },
  'kafkajs-tuned': { ...CLIENTS.kafkajs, title: `${CLIENTS.kafkajs.title}, tuned` },
} satisfies Record<string, Traits>;

const OURS = { title: 'this package', delivery: 'messages', membership: 'coordinator' } as const;

/** The clients of the "jobs" benchmark. They cannot be selected with --clients. */
const JOB_CLIENTS = {
  'connector-require': { ...OURS, program: 'require' },
  'connector-start': { ...OURS, program: 'connectorStart' },
  'connector-seek': { ...OURS, program: 'connectorSeek' },
  'connector-json': { ...OURS, program: 'connectorJson', delivery: 'forEach' },
  'kafkajs-require': { title: 'kafkajs', program: 'require', delivery: 'messages', module: 'kafkajs' },
  'kafkajs-start': { title: 'kafkajs', program: 'kafkajsStart', delivery: 'messages' },
  'platformatic-json': { ...CLIENTS.platformatic, program: 'platformaticJson' },
} satisfies Record<string, Traits>;

const ALL_CLIENTS = { ...CLIENTS, ...WORK_CLIENTS, ...TUNED_CLIENTS, ...JOB_CLIENTS };

export type ClientName = keyof typeof ALL_CLIENTS;
export const WORK_CLIENT_NAMES = Object.keys(WORK_CLIENTS) as readonly ClientName[];
export const CLIENT_NAMES = Object.keys(CLIENTS) as readonly ClientName[];

export function clientNamed(name: ClientName): Client {
  return { name, ...ALL_CLIENTS[name] };
}

export function canRead({ kinds = BACKLOGS, supports }: Client, cell: Cell): boolean {
  return kinds.includes(cell.kind) && (supports?.(cell) ?? true);
}
