import { once } from 'node:events';
import { connect } from 'node:net';

import { groupBy } from '../../../lib/common/groupBy';
import { resetSocket } from '../../../lib/testing/network/resetSocket';
import { HOST, type ServerAddress } from '../cluster/clusterFiles';
import { CLIENT_APIS, type ClientApiName } from './clientApis';
import { FaultProxy } from './FaultProxy';
import { withLength } from './frames';
import {
  KafkaRequest,
  type ApiName,
  type ChangedResponse,
  type Fields,
  type ResponseFields,
} from './kafkaFrames';
import type { Link } from './Link';

/** A handle on a broker's response that `KafkaTap.hold` keeps from reaching the client. */
export interface HeldResponse {
  /** Resolves when the broker has sent the response. */
  readonly arrived: Promise<void>;
  /** Forwards the response to the client. If an error code is given, sends a response with that error instead. */
  release(errorCode?: number): void;
}

/** A handle on a client's request that `KafkaTap.delay` keeps from reaching the broker. */
export interface DelayedRequest {
  /** Resolves when the client has sent the request. */
  readonly sent: Promise<void>;
  /**
   * Sends the request to the broker on a new connection, and resolves when the broker responds. The client gets no
   * response.
   */
  deliver(): Promise<void>;
}

/** A handle on a rule, added with `KafkaTap.rewrite`, that changes the broker's responses. */
export interface Rewrite {
  /** The number of responses that the rule has changed. */
  readonly count: number;
  stop(): void;
}

/**
 * What a client receives in place of a Fetch response. After a plain Buffer, the connection stays open. With the object
 * form, the proxy sends the bytes in `last` and then closes the connection, or resets it if `isReset` is true.
 */
export type Tampered = Buffer | { readonly last: Buffer; readonly isReset?: boolean };

export interface MetadataRequest {
  readonly clientId: string;
  readonly topics: readonly string[];
  /** `performance.now()` when the request reached the proxy. */
  readonly atMs: number;
}

interface Rule {
  readonly api: ApiName;
  readonly clientId: string | undefined;
}

interface Hold extends Rule {
  readonly arrived: () => void;
  readonly released: Promise<number | undefined>;
}

/** A proxy in front of a broker that records requests, and can delay, drop or change requests and responses. */
export class KafkaTap implements AsyncDisposable {
  readonly proxy: FaultProxy;
  /** Called with each Fetch response, including its length prefix. Returns what the client receives instead. */
  tamper: (response: Buffer) => Tampered = (response) => response;
  /** If true, the tap resets a connection as soon as the client sends a request on it. */
  isRefusing = false;
  /**
   * Whether to drop ApiVersions requests. A real Kafka 0.9 broker never answers such a request, and may lose other
   * requests after receiving one.
   */
  dropsApiVersions = false;
  readonly #clients: string;
  readonly #seen: { readonly request: KafkaRequest; readonly link: Link; readonly atMs: number }[] = [];
  readonly #holds: Hold[] = [];
  readonly #delays: (Rule & { readonly keep: (frame: Buffer) => void })[] = [];
  readonly #drops = new Set<Rule>();
  readonly #rewrites = new Set<(frame: Buffer, request: KafkaRequest) => Buffer>();

  private constructor(target: ServerAddress, clients: string) {
    this.proxy = new FaultProxy(target, (link) => this.#carry(link));
    this.#clients = clients;
  }

  /**
   * @param target - The broker's address. If the broker is not running yet, omit this and set `proxy.target` later.
   * @param clients - A client id prefix. The tap records requests and injects faults only for clients that match it.
   *   The exceptions are `hold`, `delay`, `drop` and `dropsApiVersions`, which ignore the prefix.
   */
  static async start(target: ServerAddress = { host: HOST, port: 0 }, clients = ''): Promise<KafkaTap> {
    const tap = new KafkaTap(target, clients);
    await tap.proxy.listen();
    return tap;
  }

  /** Returns the requests of `api` recorded so far. If `clientId` is given, returns only that client's requests. */
  requests<A extends ApiName>(api: A, clientId?: string): Fields<A>[] {
    return this.#seen.flatMap(({ request }) => {
      const fields = matches({ api, clientId }, request) ? request.as(api) : null;
      return fields === null ? [] : [fields];
    });
  }

  get fetchCount(): number {
    return this.#seen.filter(({ request }) => request.api === 'Fetch').length;
  }

  get metadataRequests(): MetadataRequest[] {
    return this.#seen.flatMap(({ request, atMs }) => {
      const fields = request.as('Metadata');
      if (fields === null) return [];
      const topics = (fields.topics ?? []).map(({ name }) => name ?? '');
      return [{ clientId: request.header.clientId ?? '', topics, atMs }];
    });
  }

  /**
   * Lists the partitions that the client `clientId` has fetched, as one sorted string per connection, such as
   * "t/0 t/1". Closed connections are included only if `which` is 'all'.
   */
  fetchersOf(clientId: string, which: 'open' | 'all' = 'open'): string[] {
    const fetched = new Map<Link, Set<string>>();
    for (const { request, link } of this.#seen) {
      if (request.header.clientId !== clientId || (which === 'open' && link.client.destroyed)) continue;
      for (const { topic, partitions } of request.as('Fetch')?.topics ?? []) {
        const known = fetched.get(link) ?? new Set();
        for (const { partition } of partitions) fetched.set(link, known.add(`${topic}/${partition}`));
      }
    }
    const { compare } = new Intl.Collator('en', { numeric: true });
    return Array.from(fetched.values(), (partitions) => [...partitions].sort(compare).join(' ')).sort();
  }

  /**
   * Returns the API names of the requests that the client `clientId` has sent, as one list per connection. Each list
   * omits the first two requests, with which a client checks the broker's API versions and address.
   */
  workOf(clientId: string): KafkaRequest['api'][][] {
    const own = this.#seen.filter(({ request }) => request.header.clientId === clientId);
    const connections = groupBy(own, ({ link }) => link).values();
    return Array.from(connections, (seen) => seen.slice(2).map(({ request }) => request.api));
  }

  /** Counts the open connections of the client `clientId`. */
  openOf(clientId: string): number {
    const own = this.#seen.filter(({ request }) => request.header.clientId === clientId);
    return new Set(own.map(({ link }) => link).filter(({ client }) => !client.destroyed)).size;
  }

  /** Holds back the next response to an `api` request. Later responses on the same connection wait behind it. */
  hold(api: ApiName, clientId?: string): HeldResponse {
    let release: HeldResponse['release'] = () => undefined;
    const released = new Promise<number | undefined>((resolve) => (release = resolve));
    const arrived = new Promise<void>((resolve) =>
      this.#holds.push({ api, clientId, arrived: resolve, released }),
    );
    return { arrived, release };
  }

  /**
   * Changes all responses to `api` requests, in any version of that API. `change` returns the new fields, or undefined
   * to leave a response unchanged.
   */
  rewrite<A extends ClientApiName>(
    api: A,
    change: (response: ResponseFields<A>, request: KafkaRequest) => ChangedResponse<A> | undefined,
  ): Rewrite {
    const rule = (frame: Buffer, request: KafkaRequest): Buffer => {
      if (request.header.apiKey !== CLIENT_APIS[api].key) return frame;
      const changed = change(request.readResponse(api, frame), request);
      if (changed === undefined) return frame;
      rewrite.count += 1;
      return request.writeResponse(api, changed);
    };
    const rewrite = { count: 0, stop: () => void this.#rewrites.delete(rule) };
    this.#rewrites.add(rule);
    return rewrite;
  }

  /**
   * Holds back the next `api` request from the client `clientId`, until `deliver` is called on the returned handle.
   * Delivery works even after the client has closed its connection.
   */
  delay(api: ApiName, clientId: string): DelayedRequest {
    const frame = new Promise<Buffer>((keep) => this.#delays.push({ api, clientId, keep }));
    return {
      sent: frame.then(() => undefined),
      deliver: async () => {
        const bytes = withLength(await frame);
        const socket = connect(this.proxy.target.port, HOST);
        socket.write(bytes);
        await once(socket, 'data');
        socket.destroy();
      },
    };
  }

  /** Drops all `api` requests from the client `clientId`, until the returned function is called. */
  drop(api: ApiName, clientId: string): () => void {
    const rule = { api, clientId };
    this.#drops.add(rule);
    return () => void this.#drops.delete(rule);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.proxy[Symbol.asyncDispose]();
  }

  #carry(link: Link): void {
    /** The requests in flight, oldest first. Brokers respond in this order. */
    const pending: { readonly request: KafkaRequest; readonly hold: Hold | undefined }[] = [];
    link.isSpared = this.#clients !== '';
    link.onFrames('requests', (frame) => {
      const request = new KafkaRequest(frame);
      link.isSpared = !(request.header.clientId ?? '').startsWith(this.#clients);
      if (!link.isSpared) this.#seen.push({ request, link, atMs: performance.now() });
      if (this.dropsApiVersions && request.api === 'ApiVersions') return;
      if ([...this.#drops].some((rule) => matches(rule, request))) return;
      const [hold, delay] = [take(this.#holds, request), take(this.#delays, request)];
      if (this.isRefusing && !link.isSpared) resetSocket(link.client);
      else if (delay !== undefined) delay.keep(frame);
      else {
        pending.push({ request, hold });
        link.pass('requests', () => link.server.write(withLength(frame)));
      }
    });

    let held: Promise<void> | undefined;
    link.onFrames('responses', (frame) => {
      const { request, hold } = pending.shift() ?? {};
      request?.learnFrom(frame);
      const respond = (errorCode?: number): void => {
        let response = errorCode === undefined || request === undefined ? frame : request.refusal(errorCode);
        if (request !== undefined && !link.isSpared)
          for (const rule of this.#rewrites) response = rule(response, request);
        link.pass('responses', () => this.#respond(link, withLength(response), request));
      };
      hold?.arrived();
      if (hold === undefined && held === undefined) respond();
      else held = Promise.all([hold?.released, held]).then(([errorCode]) => respond(errorCode));
    });
    link.passEnds();
  }

  #respond(link: Link, response: Buffer, request: KafkaRequest | undefined): void {
    const { client } = link;
    if (!client.writable) return;
    const tampered = request?.api === 'Fetch' && !link.isSpared ? this.tamper(response) : response;
    if (Buffer.isBuffer(tampered)) {
      client.write(tampered);
      return;
    }
    link.isMuted = true;
    if (tampered.isReset === true) client.write(tampered.last, () => resetSocket(client));
    else client.end(tampered.last, () => client.destroy());
  }
}

function matches({ api, clientId }: Rule, request: KafkaRequest): boolean {
  return api === request.api && (clientId === undefined || clientId === request.header.clientId);
}

/** Removes and returns the first of `rules` that matches `request`. */
function take<R extends Rule>(rules: R[], request: KafkaRequest): R | undefined {
  const index = rules.findIndex((rule) => matches(rule, request));
  return index < 0 ? undefined : rules.splice(index, 1)[0];
}
