import { once } from 'node:events';
import { connect, type Socket } from 'node:net';

import { ByteReader } from '../../../../../lib/kafka/protocol/encoding/ByteReader';
import { ByteWriter } from '../../../../../lib/kafka/protocol/encoding/ByteWriter';
import type { Readable, Writable } from '../../../../../lib/kafka/protocol/encoding/types';
import { FrameSplitter } from '../../../../../lib/testing/network/FrameSplitter';
import { waitFor } from '../../../../support/waitFor';

/** An API whose request can be written and whose response can be read. */
interface WholeApi<W, A> {
  readonly key: number;
  readonly flexibleSince: number;
  readonly request: Writable<W>;
  readonly response: Readable<A>;
}

const API_VERSIONS = 18;

/** A connection to a broker that sends only what the spec asks for. */
export class BrokerClient {
  /** Responses that were not read yet, without their lengths. */
  readonly responses: Buffer[] = [];
  readonly #socket: Socket;
  #correlationId = 0;
  #isClosed = false;

  private constructor(socket: Socket) {
    this.#socket = socket;
    const splitter = new FrameSplitter(0x7fff_ffff);
    socket.on('data', (chunk) => {
      splitter.push(chunk);
      for (let frame = splitter.next(); frame !== null; frame = splitter.next()) this.responses.push(frame);
    });
    socket.on('error', () => undefined);
    socket.on('close', () => {
      this.#isClosed = true;
    });
  }

  static async connect(port: number): Promise<BrokerClient> {
    const socket = connect({ host: '127.0.0.1', port, noDelay: true });
    const client = new BrokerClient(socket);
    await once(socket, 'connect');
    return client;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Sends a request, and resolves with the next response, which must belong to it. */
  async request<W, A>(api: WholeApi<W, A>, version: number, request: NoInfer<W>): Promise<A> {
    const correlationId = this.tell(api, version, request);
    const response = await this.next();
    return this.#read(api, version, response, correlationId);
  }

  /** Sends a request, and returns its correlation id. */
  tell<W, A>(api: WholeApi<W, A>, version: number, request: NoInfer<W>): number {
    const isFlexible = version >= api.flexibleSince;
    const body = new ByteWriter(version, isFlexible);
    if (isFlexible) body.unsignedVarint(0);
    api.request.write(body, request);
    return this.tellRaw(api.key, version, body.toBuffer());
  }

  tellRaw(apiKey: number, version: number, body: Buffer): number {
    const correlationId = ++this.#correlationId;
    const header = Buffer.alloc(14);
    header.writeInt32BE(10 + body.length);
    header.writeInt16BE(apiKey, 4);
    header.writeInt16BE(version, 6);
    header.writeInt32BE(correlationId, 8);
    header.writeInt16BE(-1, 12);
    this.sendBytes(Buffer.concat([header, body]));
    return correlationId;
  }

  sendBytes(bytes: Buffer): void {
    this.#socket.write(bytes);
  }

  async next(): Promise<Buffer> {
    await waitFor(() => this.responses.length > 0 || this.#isClosed, {
      intervalMs: 1,
      description: 'a response',
    });
    const response = this.responses.shift();
    if (response === undefined) throw new Error('the broker has closed the connection');
    return response;
  }

  async closed(): Promise<void> {
    await waitFor(() => this.#isClosed, {
      intervalMs: 1,
      description: 'the end of the connection',
    });
  }

  destroy(): void {
    this.#socket.destroy();
  }

  #read<W, A>(api: WholeApi<W, A>, version: number, response: Buffer, correlationId: number): A {
    const isFlexible = version >= api.flexibleSince;
    const reader = new ByteReader(response, version, isFlexible);
    expect(reader.int32()).toBe(correlationId);
    if (isFlexible && api.key !== API_VERSIONS) reader.unsignedVarint();
    const read = api.response.read(reader);
    expect(reader.remainingBytes).toBe(0);
    return read;
  }
}
