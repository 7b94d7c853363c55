import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

import type { Generation } from '../../../lib/testing/kafka/protocol/Generation';
import {
  readHeader,
  readRequest,
  writeResponse,
  type RequestHeader,
  type RequestOf,
} from '../../../lib/testing/kafka/protocol/Api';
import { HANDLERS, HANDLERS_BY_KEY } from '../../../lib/testing/kafka/requests/handlers';
import type { RequestContext } from '../../../lib/testing/kafka/requests/RequestHandler';
import { flexibleSinceOf } from '../../../lib/testing/kafka/versions';
import { FrameSplitter, withLength } from './frames';

const HOST = '127.0.0.1';

export type ApiName = keyof typeof HANDLERS;

export interface SeenRequest<A extends ApiName = ApiName> {
  readonly api: A;
  readonly clientId: string | null;
  readonly request: RequestOf<(typeof HANDLERS)[A]['api']>;
}

/** A response that is held back. */
export interface HeldResponse {
  /** Resolves when the broker has sent it. */
  readonly arrived: Promise<void>;
  /** Lets it pass; with an error code, as a response with that error. */
  release(errorCode?: number): void;
}

interface Hold {
  readonly api: ApiName;
  readonly clientId: string | undefined;
  readonly arrived: () => void;
  readonly released: Promise<number | null>;
}

/** A request that is still on its way to the broker. */
export interface DelayedRequest {
  /** Resolves when the client has sent it. */
  readonly sent: Promise<void>;
  /** Lets it arrive. Resolves when the broker has responded, which the client never learns. */
  deliver(): Promise<void>;
}

interface Delay extends Pick<Hold, 'api' | 'clientId'> {
  readonly keep: (frame: Buffer) => void;
}

interface Passing {
  readonly header: RequestHeader;
  readonly request: unknown;
  readonly hold?: Hold | undefined;
  readonly delay?: Delay | undefined;
}

/** Between all clients and the one broker of a cluster: records requests, and holds them or their responses back. */
export class GroupTap implements AsyncDisposable {
  /** Set when the broker runs. */
  target = 0;
  /** Whether ApiVersions is kept from the broker. A real one of 0.9 does not respond to it, and loses other requests over it. */
  dropsApiVersions = false;
  readonly #generation: Generation;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #seen: SeenRequest[] = [];
  readonly #holds: Hold[] = [];
  readonly #delays: Delay[] = [];

  private constructor(generation: Generation) {
    this.#generation = generation;
    this.#server = createServer((near) => this.#carry(near));
  }

  static async listen(generation: Generation): Promise<GroupTap> {
    const tap = new GroupTap(generation);
    tap.#server.listen(0, HOST);
    await once(tap.#server, 'listening');
    return tap;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get address(): string {
    return `${HOST}:${this.port}`;
  }

  /** The requests of this kind so far, of one client or of all. */
  requests<A extends ApiName>(api: A, clientId?: string): SeenRequest<A>['request'][] {
    return this.#seen
      .filter((one) => one.api === api && (clientId === undefined || one.clientId === clientId))
      .map(({ request }) => request as SeenRequest<A>['request']);
  }

  /** Holds back the next response of this kind, and those after it on the same connection. */
  hold(api: ApiName, clientId?: string): HeldResponse {
    let release: (errorCode?: number) => void = () => undefined;
    let noteArrival: () => void = () => undefined;
    const arrived = new Promise<void>((resolve) => (noteArrival = resolve));
    const released = new Promise<number | null>(
      (resolve) => (release = (errorCode) => resolve(errorCode ?? null)),
    );
    this.#holds.push({ api, clientId, arrived: noteArrival, released });
    return { arrived, release };
  }

  /** Keeps the next request of this kind from the broker, also after the client has given up its connection. */
  delay(api: ApiName, clientId: string): DelayedRequest {
    const frame = new Promise<Buffer>((keep) => this.#delays.push({ api, clientId, keep }));
    return {
      sent: frame.then(() => undefined),
      deliver: async () => {
        const bytes = withLength(await frame);
        const socket = connect(this.target, HOST);
        socket.write(bytes);
        await once(socket, 'data');
        socket.destroy();
      },
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = once(this.#server, 'close');
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }

  #carry(near: Socket): void {
    const far = connect(this.target, HOST);
    const pending: Passing[] = [];
    let sent = Promise.resolve();
    const requests = new FrameSplitter();
    near.on('data', (chunk: Buffer) => {
      for (const frame of requests.push(chunk)) {
        const passing = this.#note(frame);
        if (this.dropsApiVersions && passing.header.apiKey === HANDLERS.ApiVersions.api.key) continue;
        if (passing.delay !== undefined) passing.delay.keep(frame);
        else {
          pending.push(passing);
          far.write(withLength(frame));
        }
      }
    });
    const responses = new FrameSplitter();
    far.on('data', (chunk: Buffer) => {
      for (const frame of responses.push(chunk)) {
        const next = pending.shift();
        next?.hold?.arrived();
        sent = sent.then(async () => {
          const errorCode = (await next?.hold?.released) ?? null;
          if (near.destroyed) return;
          near.write(
            withLength(
              errorCode === null || next === undefined
                ? frame
                : refusal(next.header, next.request, errorCode),
            ),
          );
        });
      }
    });
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      this.#sockets.add(from);
      from.setNoDelay();
      from.on('error', () => to.destroy());
      from.on('close', () => {
        this.#sockets.delete(from);
        to.destroy();
      });
    }
  }

  #note(frame: Buffer): Passing {
    const { header, body } = readHeader(frame, (key) => flexibleSinceOf(this.#generation, key));
    const handler = HANDLERS_BY_KEY.get(header.apiKey);
    // The controller of a real cluster also comes this way.
    if (handler === undefined) return { header, request: null };
    const request = readRequest(handler.api, header.version, body);
    const { clientId } = header;
    const api = handler.api.name as ApiName;
    this.#seen.push({ api, clientId, request: request as SeenRequest['request'] });
    const takeFrom = <T extends Hold | Delay>(all: T[]): T | undefined => {
      const index = all.findIndex(
        (one) => one.api === api && (one.clientId === undefined || one.clientId === clientId),
      );
      return index < 0 ? undefined : all.splice(index, 1)[0];
    };
    return { header, request, hold: takeFrom(this.#holds), delay: takeFrom(this.#delays) };
  }
}

function refusal(header: RequestHeader, request: unknown, errorCode: number): Buffer {
  const handler = HANDLERS_BY_KEY.get(header.apiKey);
  if (handler === undefined) throw new Error(`Unknown request ${header.apiKey}`);
  return writeResponse(handler.api, header, handler.fail(request, errorCode, { header } as RequestContext));
}
