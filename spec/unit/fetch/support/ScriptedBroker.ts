import { ByteReader } from '../../../../lib/kafka/protocol/encoding/ByteReader';
import { array, bytes, int16, int32, int64, int8, string } from '../../kafka/support/bytes';
import {
  ancient,
  API_VERSIONS,
  apiVersionsBody,
  FakeBroker,
  frame,
  METADATA,
  type ReceivedRequest,
} from '../../kafka/support/FakeBroker';
import { ScriptedLog } from './ScriptedLog';

const FETCH = 1;
const LIST_OFFSETS = 2;
const OUT_OF_RANGE = 1;
const UNKNOWN_PARTITION = 3;
const LEADERLESS = 5;
const NOTHING = Buffer.alloc(0);
const NO_REPLICA = -1;
const LARGEST = -1;
/** The highest versions of Fetch, ListOffsets and Metadata that it can respond to. 0.8 does not report them. */
const APIS = {
  '0.10.1': [3, 1, 1],
  '0.11': [5, 2, 4],
  '2.1': [10, 2, 4],
  '2.4': [11, 2, 4],
} as const;

export type ScriptedKafka = '0.8' | keyof typeof APIS;

/** A partition as a fetch has requested it. */
export interface SeenPosition {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly maxBytes: number;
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

interface FetchedResponse extends SeenPosition {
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
 * responds to ApiVersions, Metadata, ListOffsets and Fetch; `kafka: '0.8'` knows only v0.
 */
export class ScriptedBroker implements AsyncDisposable {
  readonly id: number;
  /** Stays the same when the broker is dead. */
  readonly endpoint: { readonly id: number; readonly host: string; readonly port: number };
  /** The leaders in metadata responses. By default this broker leads every partition that it has a log of. */
  leaderOf: (topic: string, partition: number) => ScriptedBroker | null = () => this;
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
            const [fetch, listOffsets, metadata] = APIS[kafka];
            const apis = [
              [FETCH, 0, fetch],
              [LIST_OFFSETS, 0, listOffsets],
              [METADATA, 0, metadata],
            ] as const;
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
    const reader = new ByteReader(request.body);
    switch (request.apiKey) {
      case METADATA:
        this.#metadata(request, reader);
        return;
      case LIST_OFFSETS:
        this.#listOffsets(request, reader);
        return;
      case FETCH:
        void this.#fetch(request, reader);
    }
  }

  #metadata(request: ReceivedRequest, reader: ByteReader): void {
    this.metadataRequests += 1;
    const version = request.apiVersion;
    const since1 = (part: Buffer): Buffer => (version > 0 ? part : NOTHING);
    const since4 = (part: Buffer): Buffer => (version === 4 ? part : NOTHING);
    const partitionsOf = (topic: string): number[] =>
      [...this.#logs.keys()].flatMap((key) =>
        key.startsWith(`${topic}/`) ? [Number(key.split('/')[1])] : [],
      );
    const brokers = new Set<ScriptedBroker>([this, ...this.others]);
    const topics = reader.array(2, () => {
      const topic = reader.string();
      const errorCode = this.topicErrors.get(topic) ?? 0;
      const partitions = (errorCode === 0 ? partitionsOf(topic) : []).map((partition) => {
        const leader = this.leaderOf(topic, partition);
        if (leader !== null) brokers.add(leader);
        return [
          int16(leader === null ? LEADERLESS : 0),
          int32(partition),
          int32(leader?.id ?? -1),
          int32(0),
          int32(0),
        ];
      });
      return [int16(errorCode), string(topic), since1(int8(0)), array(partitions)];
    });
    const endpoints = Array.from(brokers, ({ endpoint: { id, host, port } }) => [
      ...[int32(id), string(host), int32(port)],
      since1(string(null)),
    ]);
    const parts = [
      since4(int32(0)),
      array(endpoints),
      since4(string(null)),
      since1(int32(-1)),
      array(topics),
    ];
    this.#respond(request, Buffer.concat(parts));
  }

  #listOffsets(request: ReceivedRequest, reader: ByteReader): void {
    reader.int32();
    const version = request.apiVersion;
    if (version >= 2) reader.int8();
    const topics = reader.array(6, () => {
      const topic = reader.string();
      const partitions = reader.array(12, () => {
        const partition = reader.int32();
        const time = reader.int64();
        if (version === 0) reader.int32();
        this.listed.push(`${topic}/${partition}`);
        const { listErrorCode: errorCode, start, end } = this.log(topic, partition);
        const offset = int64(time === LARGEST ? end : start);
        const offsets = version === 0 ? array(errorCode === 0 ? [[offset]] : []) : NOTHING;
        const stamped =
          version === 0 ? NOTHING : Buffer.concat([int64(-1), errorCode === 0 ? offset : int64(-1)]);
        return [int32(partition), int16(errorCode), offsets, stamped];
      });
      return [string(topic), array(partitions)];
    });
    this.#respond(request, Buffer.concat([version >= 2 ? int32(0) : NOTHING, array(topics)]));
  }

  async #fetch(request: ReceivedRequest, reader: ByteReader): Promise<void> {
    const { connection, apiVersion: version } = request;
    reader.int32();
    const maxWaitMs = reader.int32();
    const minBytes = reader.int32();
    const maxBytes = version >= 3 ? reader.int32() : Number.POSITIVE_INFINITY;
    const isolationLevel = version >= 4 ? reader.int8() : -1;
    if (version >= 7) reader.int64(); // session
    const partitions = reader
      .array(6, () => {
        const topic = reader.string();
        return reader.array(16, () => {
          const partition = reader.int32();
          if (version >= 9) reader.int32();
          const offset = reader.int64();
          if (version >= 5) reader.int64();
          return { topic, partition, offset, maxBytes: reader.int32() };
        });
      })
      .flat();
    if (version >= 7) reader.array(6, () => undefined); // partitions to remove from the session
    const rack = version >= 11 ? reader.string() : null;
    const seen: SeenFetch = {
      atMs: performance.now(),
      version,
      maxWaitMs,
      minBytes,
      maxBytes,
      isolationLevel,
      rack,
      partitions,
    };
    this.fetches.push(seen);
    const inFlight = (this.#inFlight.get(connection) ?? 0) + 1;
    this.#inFlight.set(connection, inFlight);
    this.maxInFlight = Math.max(this.maxInFlight, inFlight);
    this.onFetch(seen);
    await this.gate;
    const responses = await this.#whenReady(seen);
    this.#inFlight.set(connection, inFlight - 1);
    const byTopic = new Map<string, (readonly Buffer[])[]>();
    for (const {
      topic,
      partition,
      errorCode,
      highWatermark,
      preferredReplica,
      aborted,
      records,
    } of responses) {
      const group = byTopic.get(topic) ?? [];
      const transactions = isolationLevel === 1 ? aborted : null;
      group.push([
        ...[int32(partition), int16(errorCode), int64(highWatermark)],
        version >= 4 ? int64(highWatermark) : NOTHING,
        version >= 5 ? int64(0) : NOTHING,
        version >= 4 ? transactionsBody(transactions) : NOTHING,
        version >= 11 ? int32(preferredReplica) : NOTHING,
        bytes(records),
      ]);
      byTopic.set(topic, group);
    }
    const topics = Array.from(byTopic, ([topic, group]) => [string(topic), array(group)]);
    const parts = [
      version >= 1 ? int32(this.throttleMs) : NOTHING,
      version >= 7 ? Buffer.concat([int16(this.fetchErrorCode), int32(0)]) : NOTHING,
      array(this.fetchErrorCode === 0 || version < 7 ? topics : []),
    ];
    this.#respond(request, Buffer.concat(parts));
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
      const log = this.#logs.get(`${at.topic}/${at.partition}`);
      const failed = (errorCode: number): FetchedResponse => ({
        ...at,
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
      return { ...at, errorCode: 0, highWatermark: log.end, preferredReplica, aborted: log.aborted, records };
    });
  }

  #respond({ socket, correlationId, apiKey }: ReceivedRequest, body: Buffer): void {
    if (this.isDeaf) return;
    const response = frame(correlationId, body);
    if (this.closesInResponse && apiKey === FETCH) {
      this.closesInResponse = false;
      socket.end(response.subarray(0, response.length / 2));
    } else if (!socket.destroyed) socket.write(response);
  }
}

function transactionsBody(aborted: ScriptedLog['aborted'] | null): Buffer {
  if (aborted === null) return int32(-1);
  return array(aborted.map(({ producerId, firstOffset }) => [int64(producerId), int64(firstOffset)]));
}
