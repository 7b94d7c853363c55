import type { Connect } from '../../../../lib/cluster/connectWith';
import { delay, MAX_INT } from '../../../../lib/common/delay';
import { ConnectorError } from '../../../../lib/common/errors';
import { untilAnyAborted } from '../../../../lib/common/signals';
import type { BrokerConnection } from '../../../../lib/kafka/connection/BrokerConnection';
import type { RequestOptions } from '../../../../lib/kafka/connection/BrokerRequests';
import { BrokerVersions, type BrokerEndpoint } from '../../../../lib/kafka/connection/brokerVersions';
import type { ApiVersionsResponse } from '../../../../lib/kafka/protocol/apiVersions';
import { NO_UUID } from '../../../../lib/kafka/protocol/encoding/types';
import { NONE, NOT_COORDINATOR, UNKNOWN_TOPIC_OR_PARTITION } from '../../../../lib/kafka/protocol/errorCodes';
import { FETCH } from '../../../../lib/kafka/protocol/fetch';
import { FIND_COORDINATOR } from '../../../../lib/kafka/protocol/findCoordinator';
import { HEARTBEAT } from '../../../../lib/kafka/protocol/groupRequests';
import { LIST_OFFSETS } from '../../../../lib/kafka/protocol/listOffsets';
import { METADATA, type TopicMetadata } from '../../../../lib/kafka/protocol/metadata';
import { decodeResponse, encodeRequest, type KafkaRequest } from '../../../../lib/kafka/protocol/wire';
import { serve } from './serve';

export const NEVER = MAX_INT;
const HEADER_BYTES = 14;

/** What one broker believes, and how it behaves. Its host is `b` and its id. */
export class FakeNode {
  readonly endpoint: BrokerEndpoint & { readonly id: number };
  clusterId: string | null = 'ours';
  /** The ids of the brokers that it lists. */
  brokers: readonly number[];
  topics: readonly TopicMetadata[] = [];
  /** The group coordinator that it names. */
  coordinator = { id: 1, host: 'b1' };
  metadataVersion = 12;
  isDown = false;
  connectMs = 0;
  respondMs = 0;
  /** Its response to ListOffsets. */
  listed: (partition: number) => { offset?: number; errorCode?: number } = () => ({ offset: 0 });

  constructor(id: number, brokers: readonly number[]) {
    this.endpoint = { id, host: `b${id}`, port: 1 };
    this.brokers = brokers;
  }

  respond(key: number, exchange: { bytes: Buffer; version: number }, record: (what: string) => void): Buffer {
    const { id, host } = this.coordinator;
    if (key === FIND_COORDINATOR.key) {
      record('coordinator');
      return serve(FIND_COORDINATOR, exchange, () => ({ nodeId: id, host, port: 1 }));
    }
    if (key === HEARTBEAT.key)
      return serve(HEARTBEAT, exchange, () => ({
        errorCode: id === this.endpoint.id ? NONE : NOT_COORDINATOR,
      }));
    if (key === LIST_OFFSETS.key) {
      return serve(LIST_OFFSETS, exchange, ({ topics }) => {
        const asked = topics.flatMap(({ partitions }) => partitions);
        record(`offsets ${asked.map((one) => `${one.partitionIndex}@${one.currentLeaderEpoch}`).join()}`);
        return {
          topics: topics.map(({ name, partitions }) => ({
            name,
            partitions: partitions.map(({ partitionIndex }) => ({
              partitionIndex,
              ...this.listed(partitionIndex),
            })),
          })),
        };
      });
    }
    return serve(METADATA, exchange, ({ topics }) => {
      const names = topics?.map(({ name }) => name ?? '');
      // The check of a new connection asks for no topics.
      if (names?.length !== 0) record(names?.join() ?? 'all');
      return {
        clusterId: this.clusterId,
        brokers: this.brokers.map((nodeId) => ({ nodeId, host: `b${nodeId}`, port: 1 })),
        topics: (names ?? this.topics.map(({ name }) => name)).map((name) => this.#describe(name)),
      };
    });
  }

  #describe(name: string) {
    const topic = this.topics.find((one) => one.name === name);
    return {
      name,
      topicId: topic?.id ?? NO_UUID,
      errorCode: topic?.errorCode ?? UNKNOWN_TOPIC_OR_PARTITION,
      partitions: (topic?.partitions ?? []).map(({ id, errorCode, leader, leaderEpoch, replicas }) => {
        return { partitionIndex: id, errorCode, leaderId: leader, leaderEpoch, replicaNodes: replicas };
      }),
    };
  }
}

/** Brokers without sockets, so that specs can use fake timers. */
export class FakeNetwork {
  /** By host. Specs add other names for a broker. */
  readonly hosts = new Map<string, FakeNode>();
  /** All connections so far. */
  readonly connections: BrokerConnection[] = [];
  /** The requests, such as "b1 all", "b1 t,u" (Metadata), "b1 coordinator" and "b1 offsets partition@epoch". */
  readonly asked: string[] = [];

  constructor(count = 1, topics: readonly TopicMetadata[] = []) {
    const ids = Array.from({ length: count }, (_, index) => index + 1);
    for (const id of ids) this.hosts.set(`b${id}`, new FakeNode(id, ids));
    this.setAll({ topics });
  }

  /** The hosts of the open connections. */
  get open(): string[] {
    return this.connections.filter(({ closed }) => !closed).map(({ broker }) => broker.host);
  }

  node(id: number): FakeNode {
    const node = this.hosts.get(`b${id}`);
    if (node === undefined) throw new RangeError(`there is no broker ${id}`);
    return node;
  }

  setAll(changes: Partial<FakeNode>): void {
    for (const node of this.hosts.values()) Object.assign(node, changes);
  }

  readonly connect: Connect = async (broker, signal) => {
    const node = this.hosts.get(broker.host);
    if (node === undefined || node.isDown) throw unreachable('connection refused');
    if (node.connectMs > 0) await delay(node.connectMs, signal);
    if (signal.aborted) throw unreachable('aborted');
    const connection = this.#connectionTo(broker, node);
    this.connections.push(connection);
    return connection;
  };

  #connectionTo(broker: BrokerEndpoint, node: FakeNode): BrokerConnection {
    const apiKeys = [FETCH, LIST_OFFSETS, METADATA, FIND_COORDINATOR, HEARTBEAT].map((api) => {
      const maxVersion = api === METADATA ? node.metadataVersion : api.clientVersions.max;
      return { apiKey: api.key, minVersion: 0, maxVersion };
    });
    const response: Pick<ApiVersionsResponse, 'errorCode' | 'apiKeys'> = { errorCode: NONE, apiKeys };
    const versions = BrokerVersions.reported(broker, response as ApiVersionsResponse);
    const closing = new AbortController();
    const request = async <T>(message: KafkaRequest<T>, options: RequestOptions = {}): Promise<T> => {
      const { timeoutMs = NEVER, signal = closing.signal } = options;
      const { respondMs } = node;
      const version = versions.choose(message);
      const bytes = encodeRequest(message, { version, correlationId: 0, clientId: '' }).subarray(
        HEADER_BYTES,
      );
      const body = node.respond(message.api.key, { bytes, version }, (what) => {
        this.asked.push(`${broker.host} ${what}`);
      });
      if (options.isHeldBack !== undefined) {
        // The response is held back until the client has checked once.
        await delay(timeoutMs, closing.signal);
        if (!(await options.isHeldBack())) closing.abort();
      }
      const waitMs = Math.min(respondMs, timeoutMs);
      if (waitMs > 0) await untilAnyAborted([closing.signal, signal], (ending) => delay(waitMs, ending));
      if (node.isDown || respondMs > timeoutMs || signal.aborted) closing.abort();
      if (closing.signal.aborted) throw unreachable('the connection is closed');
      return decodeResponse(message, body, { version, broker: broker.host, isCut: false });
    };
    const connection: Pick<BrokerConnection, keyof BrokerConnection> = {
      broker,
      versions,
      ipAddress: undefined,
      request,
      close: () => closing.abort(),
      get closed() {
        return closing.signal.aborted;
      },
    };
    return connection as BrokerConnection;
  }
}

function unreachable(text: string): ConnectorError {
  return new ConnectorError('BROKER_UNREACHABLE', text);
}
