import { cell, type Cell } from '../cells';
import type { Manner } from '../clients/job';
import { jsonChecksumOf } from '../clients/jsonHandler';
import { clientNamed, type Client } from '../clientTable';
import type { Contents } from '../figures';
import { COMMIT_MS } from '../nodePeers/plan';
import type { Side } from '../paired/results';

/** Who runs a job: one of the two builds of this package, or the other client. */
export type Runner = Side | 'peer';

interface JobTraits {
  /** The name that --jobs takes and the tables show. */
  readonly name: string;
  readonly title: string;
  /** The topic that the job reads. Jobs with the same cell share one topic. */
  readonly cell: Cell;
  /** A short job varies more and costs little, so it gets this many rounds for each one that was asked for. */
  readonly roundsFactor?: number;
}

/** A job of programs from clients/ or go/, which report their own time. */
export interface ClientJob extends JobTraits {
  readonly ours: Client;
  readonly peer: Client;
  /** What a run must report, given the number of messages in the topic. Default: the topic's count and checksum. */
  readonly expected?: (messages: number) => Contents;
}

/** A job of `zkconsumer consume` and kcat. */
export interface ConsumeJob extends JobTraits {
  /** The options that both commands get, given the number of messages in the topic. */
  readonly args: (messages: number) => readonly string[];
}

export type TimedJob = ClientJob | ConsumeJob;

export const peerTitleOf = (job: TimedJob): string => ('peer' in job ? job.peer.title : 'kcat');

export const JSON_MESSAGES = { sizeBytes: 475, headers: 3 } as const;
const ONE_MESSAGE = cell('backlog', 1, { name: 'one-message', partitions: 1 });
const HANDLED = cell('headers', 200_000, { name: 'handled', ...JSON_MESSAGES });
const PRINTED = cell('headers', 1_000_000, { name: 'printed', ...JSON_MESSAGES });

function seek(name: string, title: string, idleMs: number): ClientJob {
  const [ours, peer] = [
    { ...clientNamed('connector-seek'), idleMs },
    { ...clientNamed('franz-go'), idleMs },
  ];
  return { name, title, cell: ONE_MESSAGE, roundsFactor: 2, ours, peer };
}

function forEach(name: string, title: string, forEachOptions?: Manner['forEachOptions']): ClientJob {
  const settings = { maxBytes: 2 ** 20, autocommit: COMMIT_MS };
  return {
    name,
    title,
    cell: HANDLED,
    ours: { ...clientNamed('connector-json'), forEachOptions },
    peer: { ...clientNamed('platformatic-json'), forEachOptions, settings },
    expected: (messages) => ({ messages, checksum: jsonChecksumOf(messages, JSON_MESSAGES.headers) }),
  };
}

function consume(name: string, title: string, args: ConsumeJob['args']): ConsumeJob {
  return { name, title, cell: PRINTED, args };
}

/** The short jobs run first, so that they are not disturbed while the OS flushes the topics of the others. */
export const JOBS: readonly TimedJob[] = [
  {
    name: 'require',
    title: '`require`',
    cell: ONE_MESSAGE,
    roundsFactor: 10,
    ours: clientNamed('connector-require'),
    peer: clientNamed('kafkajs-require'),
    expected: () => ({ messages: 0, checksum: 0 }),
  },
  {
    name: 'start',
    title: 'start to first message, in a group',
    cell: ONE_MESSAGE,
    roundsFactor: 4,
    ours: clientNamed('connector-start'),
    peer: clientNamed('kafkajs-start'),
  },
  seek('seek-at-start', 'a seek right after the start', 0),
  seek('seek-later', 'a seek 100 ms after the start', 100),
  forEach('foreach-alone', '`forEach` with `decoders.json`'),
  forEach('foreach-12', 'the same with a concurrency of 12', { concurrency: 12 }),
  forEach('foreach-by-key', 'the same with 100, by key', { concurrency: 100, order: 'key' }),
  consume('consume-plain', '`consume -e`', () => ['-e']),
  consume('consume-count', '`consume -c`', (messages) => ['-c', String(messages)]),
  consume('consume-format', '`consume -e -f`', () => ['-e', '-f', '%t %p %o %k %s\\n']),
  consume('consume-json', '`consume -e --json`', () => ['-e', '-J']),
];
