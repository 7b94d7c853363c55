import type { TopicPartition } from '../../../../lib/common/types';
import { ByteReader } from '../../../../lib/kafka/protocol/encoding/ByteReader';
import { ByteWriter } from '../../../../lib/kafka/protocol/encoding/ByteWriter';
import type { Type } from '../../../../lib/kafka/protocol/encoding/types';
import { FETCH } from '../../../../lib/kafka/protocol/fetch';
import { LIST_OFFSETS } from '../../../../lib/kafka/protocol/listOffsets';
import { METADATA } from '../../../../lib/kafka/protocol/metadata';
import { OFFSET_FOR_LEADER_EPOCH } from '../../../../lib/kafka/protocol/offsetForLeaderEpoch';
import { byTopic } from '../../../../lib/kafka/protocol/topicGroups';
import {
  ancient,
  API_VERSIONS,
  apiVersionsBody,
  FakeBroker,
  frame,
  type ReceivedRequest,
} from '../../kafka/support/FakeBroker';
import { ScriptedLog } from './ScriptedLog';

const OUT_OF_RANGE = 1;
const UNKNOWN_PARTITION = 3;
const LEADERLESS = 5;
const NOTHING = Buffer.alloc(0);
const NO_REPLICA = -1;
const APIS = [FETCH, LIST_OFFSETS, METADATA, OFFSET_FOR_LEADER_EPOCH];
/** The highest version of each of them. 0.8 does not report any. */
const VERSIONS = {
  '0.10.1': [3, 1, 2],
  '0.11': [5, 2, 4, 0],
  '2.1': [10, 4, 7, 2],
  '2.4': [11, 5, 9, 3],
  '3.9': [17, 9, 12, 4],
} as const;

interface Layout<Request, Response> {
  readonly flexibleSince: number;
  readonly request: Pick<Type<Request, never>, 'read'>;
  readonly response: Pick<Type<unknown, Response>, 'write'>;
}

export type ScriptedKafka = '0.8' | keyof typeof VERSIONS;

/** A partition as a fetch has requested it. */
export interface SeenPosition {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly maxBytes: number;
  readonly currentLeaderEpoch: number;
}

export interface SeenFetch {
  readonly atMs: number;
  readonly version: number;
  readonly maxWaitMs: number;
  readonly minBytes: number;
  /** The limit for all partitions together, if the version has one. */
  readonly maxBytes: number;
  /** -1 if the version has none. */
  readonly isolationLevel: number;
  /** Null if the version has none. */
  readonly rack: string | null;
  readonly partitions: readonly SeenPosition[];
}

interface FetchedResponse extends TopicPartition {
  readonly errorCode: number;
  readonly highWatermark: number;
  /** -1 for none. */
  readonly preferredReplica: number;
  readonly aborted: ScriptedLog['aborted'];
  readonly records: Buffer;
}

export interface ScriptedBrokerOptions {
  readonly id?: number;
  readonly kafka?: ScriptedKafka;
}

/**
 * A broker on a loopback socket that keeps its logs in memory, counts its requests, and fails on demand. It
 * has only the requests of fetchers, and neither topic ids nor fetch sessions; `kafka: '0.8'` knows only v0.
 */
export class ScriptedBroker implements AsyncDisposable {
  readonly id: number;
  /** Stays the same when the broker is dead. */
  readonly endpoint: { readonly id: number; readonly host: string; readonly port: number };
  /** The leaders in metadata responses. By default this broker leads every partition that it has a log of. */
  leaderOf: (topic: string, partition: number) => ScriptedBroker | null = () => this;
  /** In metadata responses. */
  leaderEpoch = 0;
  /** Other brokers in metadata responses, besides the leaders. */
  readonly others = new Set<ScriptedBroker>();
  /** The id of the replica that a client with this rack is sent to, if it says its rack. */
  preferredReplicaOf: (rack: string) => number | null = () => null;
  /** The error codes of topics in metadata responses, which then have no partitions. */
  readonly topicErrors = new Map<string, number>();
  /** Called for each fetch before its response. */
  onFetch: (fetch: SeenFetch) => void = () => undefined;
  /** Responses to fetches wait for this. */
  gate: Promise<void> = Promise.resolve();
  /** Set to close the connection in the middle of the next response to a fetch. */
  closesInResponse = false;
  /** The error code of a whole fetch, from version 7 on. */
  fetchErrorCode = 0;
  /** The throttle time in responses to fetches. */
  throttleMs = 0;
  /** Connections are accepted, but no longer get responses. */
  isDeaf = false;
  readonly fetches: SeenFetch[] = [];
  readonly listed: string[] = [];
  /** The epochs whose ends were requested. */
  readonly validated: number[] = [];
  /** Without those for no topic, which only check the cluster. */
  metadataRequests = 0;
  /** The most fetches that ran at once on one connection. */
  maxInFlight = 0;

  readonly #logs = new Map<string, ScriptedLog>();
  readonly #fake: FakeBroker;
  readonly #inFlight = new Map<number, number>();
  /** Fetches that wait for messages. */
  readonly #waiting = new Set<() => void>();

  private constructor(fake: FakeBroker, id: number, kafka: ScriptedKafka) {
    this.#fake = fake;
    this.id = id;
    this.endpoint = { id, ...fake.endpoint };
    const handle = (request: ReceivedRequest): void => this.#handle(request);
    fake.handler =
      kafka === '0.8'
        ? ancient(handle)
        : (request) => {
            const apis = VERSIONS[kafka].map((max, at) => [APIS[at]?.key ?? -1, 0, max] as const);
            if (request.apiKey === API_VERSIONS) this.#respond(request, apiVersionsBody(apis));
            else handle(request);
          };
  }

  static async start({ id = 1, kafka = '0.10.1' }: ScriptedBrokerOptions = {}): Promise<ScriptedBroker> {
    return new ScriptedBroker(await FakeBroker.start(() => undefined), id, kafka);
  }

  /** The number of connections so far. */
  get connections(): number {
    return this.#fake.sockets.length;
  }

  log(topic: string, partition: number): ScriptedLog {
    const key = `${topic}/${partition}`;
    const log = this.#logs.get(key) ?? new ScriptedLog();
    this.#logs.set(key, log);
    return log;
  }

  /** Appends messages with these values, and wakes waiting fetches. */
  produce(topic: string, partition: number, ...values: readonly string[]): void {
    this.log(topic, partition).append(...values.map((value) => ({ value: Buffer.from(value) })));
    this.wake();
  }

  /** Responds to waiting fetches, if there is something now. */
  wake(): void {
    for (const look of this.#waiting) look();
  }

  /** Fails if a client keeps a connection open. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#fake[Symbol.asyncDispose]();
    this.#waiting.clear();
  }

  /** Closes everything at once: the broker is dead. */
  async stop(): Promise<void> {
    await this.#fake.stop();
  }

  #handle(request: ReceivedRequest): void {
    if (request.apiKey === METADATA.key) this.#metadata(request);
    else if (request.apiKey === LIST_OFFSETS.key) this.#listOffsets(request);
    else if (request.apiKey === OFFSET_FOR_LEADER_EPOCH.key) this.#epochEnds(request);
    else void this.#fetch(request);
  }

  /** Returns the fields of a request, and the function that responds to it. */
  #open<Request, Response>(
    api: Layout<Request, Response>,
    request: ReceivedRequest,
  ): [Request, (response: Response) => void] {
    const { body, apiVersion: version } = request;
    const isFlexible = version >= api.flexibleSince;
    const reader = new ByteReader(body, version, isFlexible);
    reader.tags();
    const respond = (response: Response): void => {
      const writer = new ByteWriter(version, isFlexible);
      if (isFlexible) writer.unsignedVarint(0); // the tags of the header
      api.response.write(writer, response);
      this.#respond(request, writer.toBuffer());
    };
    return [api.request.read(reader), respond];
  }

  #metadata(request: ReceivedRequest): void {
    const [fields, respond] = this.#open(METADATA, request);
    const known = Array.from(this.#logs.keys(), (key) => key.split('/'));
    const wantsAll = fields.topics === null || (request.apiVersion === 0 && fields.topics.length === 0);
    const names = wantsAll ? known.map(([topic]) => topic) : fields.topics.map(({ name }) => name);
    if (wantsAll || names.length > 0) this.metadataRequests += 1;
    const brokers = new Set<ScriptedBroker>([this, ...this.others]);
    const topics = Array.from(new Set(names), (given) => {
      const name = given ?? '';
      const errorCode = this.topicErrors.get(name) ?? 0;
      const partitions = (errorCode === 0 ? known.filter(([topic]) => topic === name) : []).map(([, id]) => {
        const leader = this.leaderOf(name, Number(id));
        if (leader !== null) brokers.add(leader);
        return {
          errorCode: leader === null ? LEADERLESS : 0,
          partitionIndex: Number(id),
          leaderId: leader?.id ?? -1,
          leaderEpoch: this.leaderEpoch,
        };
      });
      return { errorCode, name, partitions };
    });
    respond({ brokers: Array.from(brokers, ({ id, endpoint }) => ({ ...endpoint, nodeId: id })), topics });
  }

  #listOffsets(request: ReceivedRequest): void {
    const [{ topics, isolationLevel }, respond] = this.#open(LIST_OFFSETS, request);
    respond({
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex, timestamp }) => {
          this.listed.push(`${name}/${partitionIndex}`);
          const log = this.log(name, partitionIndex);
          const errorCode = log.listErrorCode;
          const offset = errorCode === 0 ? log.offsetAt(timestamp, isolationLevel === 1) : -1;
          return { partitionIndex, errorCode, offset, oldStyleOffsets: offset < 0 ? [] : [offset] };
        }),
      })),
    });
  }

  #epochEnds(request: ReceivedRequest): void {
    const [{ topics }, respond] = this.#open(OFFSET_FOR_LEADER_EPOCH, request);
    respond({
      topics: topics.map(({ topic, partitions }) => ({
        topic,
        partitions: partitions.map(({ partition, leaderEpoch }) => {
          this.validated.push(leaderEpoch);
          return { partition, ...this.log(topic, partition).endOfEpoch(leaderEpoch) };
        }),
      })),
    });
  }

  async #fetch(request: ReceivedRequest): Promise<void> {
    const { connection, apiVersion: version } = request;
    const [{ maxWaitMs, minBytes, maxBytes, isolationLevel, rackId, topics }, respond] = this.#open(
      FETCH,
      request,
    );
    const seen: SeenFetch = {
      atMs: performance.now(),
      version,
      maxWaitMs,
      minBytes,
      maxBytes: version >= 3 ? maxBytes : Number.POSITIVE_INFINITY,
      isolationLevel: version >= 4 ? isolationLevel : -1,
      rack: version >= 11 ? rackId : null,
      partitions: topics.flatMap(({ topic, partitions }) =>
        partitions.map(({ partition, fetchOffset, partitionMaxBytes, currentLeaderEpoch }) => ({
          topic,
          partition,
          offset: fetchOffset,
          maxBytes: partitionMaxBytes,
          currentLeaderEpoch,
        })),
      ),
    };
    this.fetches.push(seen);
    const inFlight = (this.#inFlight.get(connection) ?? 0) + 1;
    this.#inFlight.set(connection, inFlight);
    this.maxInFlight = Math.max(this.maxInFlight, inFlight);
    this.onFetch(seen);
    await this.gate;
    const fetched = await this.#whenReady(seen);
    this.#inFlight.set(connection, inFlight - 1);
    const isRefused = this.fetchErrorCode !== 0 && version >= 7;
    const responses = byTopic(isRefused ? [] : fetched, (one) => ({
      partitionIndex: one.partition,
      errorCode: one.errorCode,
      highWatermark: one.highWatermark,
      records: one.records,
      lastStableOffset: this.log(one.topic, one.partition).lastStableOffset ?? one.highWatermark,
      abortedTransactions: isolationLevel === 1 ? one.aborted : null,
      preferredReadReplica: one.preferredReplica,
    })).map(({ name, partitions }) => ({ topic: name, partitions }));
    respond({ throttleTimeMs: this.throttleMs, errorCode: this.fetchErrorCode, responses });
  }

  /** Responds like a broker: at once if there are messages, otherwise when there are, or when the time is over. */
  #whenReady(seen: SeenFetch): Promise<FetchedResponse[]> {
    const { minBytes, maxWaitMs } = seen;
    return new Promise((resolve) => {
      const look = (isOver: boolean): void => {
        const responses = this.#read(seen);
        const readBytes = responses.reduce((sum, { records }) => sum + records.length, 0);
        const isNews = responses.some((one) => one.errorCode !== 0 || one.preferredReplica !== NO_REPLICA);
        if (!isOver && readBytes < minBytes && !isNews) return;
        clearTimeout(timer);
        this.#waiting.delete(again);
        resolve(responses);
      };
      const again = (): void => look(false);
      const timer = setTimeout(() => look(true), maxWaitMs);
      timer.unref();
      this.#waiting.add(again);
      again();
    });
  }

  /**
   * From version 3 on, the first entry of the response is complete, and a partition whose first entry does not fit is
   * empty.
   */
  #read({ partitions, maxBytes, version, rack }: SeenFetch): FetchedResponse[] {
    const preferredReplica = (rack === null ? null : this.preferredReplicaOf(rack)) ?? NO_REPLICA;
    let leftBytes = maxBytes;
    let isFirst = true;
    return partitions.map((at) => {
      // Adding fields to a spread object would take seconds with thousands of partitions.
      const { topic, partition } = at;
      const log = this.#logs.get(`${topic}/${partition}`);
      const failed = (errorCode: number): FetchedResponse => ({
        topic,
        partition,
        errorCode,
        highWatermark: -1,
        preferredReplica: NO_REPLICA,
        aborted: [],
        records: NOTHING,
      });
      if (log === undefined) return failed(UNKNOWN_PARTITION);
      if (log.errorCode !== 0) return failed(log.errorCode);
      if (preferredReplica !== NO_REPLICA) {
        return { ...failed(0), highWatermark: log.end, preferredReplica };
      }
      if (log.records === null && (at.offset < log.start || at.offset > log.end)) return failed(OUT_OF_RANGE);
      const limitBytes = Math.max(0, Math.min(at.maxBytes, leftBytes));
      const records =
        version >= 3 ? log.readWhole(at.offset, limitBytes, isFirst) : log.read(at.offset, limitBytes);
      leftBytes -= records.length;
      if (records.length > 0) isFirst = false;
      return {
        topic,
        partition,
        errorCode: 0,
        highWatermark: log.end,
        preferredReplica,
        aborted: log.aborted,
        records,
      };
    });
  }

  #respond({ socket, correlationId, apiKey }: ReceivedRequest, body: Buffer): void {
    if (this.isDeaf) return;
    const response = frame(correlationId, body);
    if (this.closesInResponse && apiKey === FETCH.key) {
      this.closesInResponse = false;
      socket.end(response.subarray(0, response.length / 2));
    } else if (!socket.destroyed) socket.write(response);
  }
}
