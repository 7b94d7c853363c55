import { keyOf } from '../../../../lib/common/partitionNames';
import type { TopicPartition } from '../../../../lib/common/types';
import { UNSTABLE_OFFSET_COMMIT } from '../../../../lib/kafka/protocol/errorCodes';
import { FIND_COORDINATOR } from '../../../../lib/kafka/protocol/findCoordinator';
import { OFFSET_COMMIT } from '../../../../lib/kafka/protocol/offsetCommit';
import { OFFSET_FETCH } from '../../../../lib/kafka/protocol/offsetFetch';
import { serve } from '../../cluster/support/serve';
import {
  ancient,
  API_VERSIONS,
  apiVersionsBody,
  FakeBroker,
  frame,
  METADATA,
  type ReceivedRequest,
} from '../../kafka/support/FakeBroker';

const NAMES = new Map([OFFSET_COMMIT, OFFSET_FETCH, FIND_COORDINATOR].map(({ key, name }) => [key, name]));
/** The supported versions of each API in brokers from 0.10.2 on. */
export const APIS = [
  [1, 0, 3],
  [2, 0, 1],
  [METADATA, 0, 2],
  [OFFSET_COMMIT.key, 0, 2],
  [OFFSET_FETCH.key, 0, 2],
  [FIND_COORDINATOR.key, 0, 0],
] as const;

export interface ScriptedPosition {
  readonly offset: number;
  readonly errorCode: number;
  /** Whether an open transaction has a newer offset. */
  readonly isInTransaction?: boolean;
}

/** The reaction to a request: a response, no response, or the end of the connection. */
export type Fate = 'respond' | 'silence' | 'hang up';

export interface ScriptedCoordinatorOptions {
  readonly id?: number;
  /** The versions for ApiVersions; null for a broker of 0.8, which hangs up. */
  readonly apis?: readonly (readonly [number, number, number])[] | null;
}

/** A broker that responds to FindCoordinator, OffsetCommit and OffsetFetch as the spec decides. */
export class ScriptedCoordinator implements AsyncDisposable {
  readonly endpoint: { readonly id: number; readonly host: string; readonly port: number };
  /** The received requests, such as "OffsetCommit t/0=5 t/1=6", in order. */
  readonly asked: string[] = [];
  /** When each of them was received. */
  readonly askedMs: number[] = [];
  /** The error code and the broker in responses to FindCoordinator. */
  findErrorCode = 0;
  coordinator: () => ScriptedCoordinator = () => this;
  /** The reaction to each request. Requests of each name count from 1. */
  fate: (name: string, nth: number) => Fate = () => 'respond';
  /** The error codes of the partitions in the response to the nth commit. */
  commitErrorCode: (at: TopicPartition, nth: number) => number = () => 0;
  /** The partitions in the response to a commit or a fetch. */
  inResponse: (asked: readonly TopicPartition[]) => readonly TopicPartition[] = (asked) => asked;
  /** The partitions in the response to the nth fetch. */
  stored: (at: TopicPartition, nth: number) => ScriptedPosition = () => ({ offset: -1, errorCode: 0 });
  /** The error code of the group in the response to a fetch. */
  groupErrorCode = 0;
  readonly #fake: FakeBroker;

  private constructor(fake: FakeBroker, { id = 1, apis = APIS }: ScriptedCoordinatorOptions) {
    this.#fake = fake;
    this.endpoint = { id, ...fake.endpoint };
    const handle = (request: ReceivedRequest): void => this.#handle(request);
    fake.handler =
      apis === null
        ? ancient(handle)
        : (request) => {
            if (request.apiKey === API_VERSIONS) respond(request, apiVersionsBody(apis));
            else handle(request);
          };
  }

  static async start(options: ScriptedCoordinatorOptions = {}): Promise<ScriptedCoordinator> {
    return new ScriptedCoordinator(await FakeBroker.start(() => undefined), options);
  }

  /** The open connections. */
  get openConnections(): number {
    return this.#fake.sockets.filter((socket) => !socket.destroyed).length;
  }

  /** Closes all connections, as a broker does with idle ones. */
  hangUp(): void {
    for (const socket of this.#fake.sockets) socket.destroy();
  }

  /** Fails if a client keeps a connection open. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#fake[Symbol.asyncDispose]();
  }

  /** Closes everything at once: the broker is dead. */
  async stop(): Promise<void> {
    await this.#fake.stop();
  }

  #handle(request: ReceivedRequest): void {
    const name = NAMES.get(request.apiKey) ?? `request ${request.apiKey}`;
    const nth = this.asked.filter((one) => one.startsWith(name)).length + 1;
    const { text, body } = this.#read(request, nth);
    this.asked.push(`${name}${text}`);
    this.askedMs.push(performance.now());
    const fate = this.fate(name, nth);
    if (fate === 'hang up') request.socket.destroy();
    if (fate === 'respond') respond(request, body);
  }

  #read({ apiKey, apiVersion, body: bytes }: ReceivedRequest, nth: number): { text: string; body: Buffer } {
    let text = '';
    const exchange = { bytes, version: apiVersion };
    if (apiKey === FIND_COORDINATOR.key) {
      const errorCode = this.findErrorCode;
      const { id, host, port } =
        errorCode === 0 ? this.coordinator().endpoint : { id: -1, host: '', port: -1 };
      return { text, body: serve(FIND_COORDINATOR, exchange, () => ({ errorCode, nodeId: id, host, port })) };
    }
    if (apiKey === OFFSET_FETCH.key) {
      const body = serve(OFFSET_FETCH, exchange, ({ topics, requireStable }) => {
        const asked = (topics ?? []).flatMap(({ name, partitionIndexes }) =>
          partitionIndexes.map((partition) => ({ topic: name, partition })),
        );
        text = asked.map((at) => ` ${keyOf(at)}`).join('');
        const stored = this.#topicsFor(asked, (at) => {
          const { offset, errorCode, isInTransaction = false } = this.stored(at, nth);
          if (isInTransaction && requireStable)
            return { committedOffset: -1, errorCode: UNSTABLE_OFFSET_COMMIT };
          return { committedOffset: offset, errorCode };
        });
        return { topics: stored, errorCode: this.groupErrorCode };
      });
      return { text, body };
    }
    const body = serve(OFFSET_COMMIT, exchange, ({ topics }) => {
      const asked = topics.flatMap(({ name, partitions }) =>
        partitions.map((one) => ({
          topic: name,
          partition: one.partitionIndex,
          offset: one.committedOffset,
        })),
      );
      text = asked.map((at) => ` ${keyOf(at)}=${at.offset}`).join('');
      return { topics: this.#topicsFor(asked, (at) => ({ errorCode: this.commitErrorCode(at, nth) })) };
    });
    return { text, body };
  }

  /** Each partition separately, because a topic may appear twice. */
  #topicsFor<F>(asked: readonly TopicPartition[], fieldsOf: (at: TopicPartition) => F) {
    return this.inResponse(asked).map((at) => ({
      name: at.topic,
      partitions: [{ partitionIndex: at.partition, ...fieldsOf(at) }],
    }));
  }
}

function respond({ socket, correlationId }: ReceivedRequest, body: Buffer): void {
  socket.write(frame(correlationId, body));
}
