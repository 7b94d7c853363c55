import type { ServerAddress } from '../cluster/clusterFiles';
import { Chance, Deck, type Corruption, type Response } from '../corruption/corruption';
import { CorruptionLog, type LoggedLink } from '../corruption/CorruptionLog';
import { FaultProxy } from './FaultProxy';
import { withLength } from './frames';
import type { Link } from './Link';

const XID_AT = 4;
const CORRELATION_AT = { request: 8, response: 4 };

export interface CorruptorOptions {
  readonly target: ServerAddress;
  readonly seed: number;
  readonly corruptions: readonly Corruption[];
  /** Returns the probability, from 0 to 1, with which the proxy corrupts `response`. */
  readonly share: (response: Response) => number;
  /** Whether `frame` is the response to `request`. Both include their length prefix. */
  readonly isResponse: (request: Buffer, frame: Buffer) => boolean;
  /**
   * Builds a substitute response if the server closes the connection without answering `request`. The substitute may
   * then be corrupted like a real response.
   */
  readonly instead?: (request: Buffer) => Buffer;
}

/**
 * Matches a ZooKeeper response to its request by comparing their xids (request ids). A connect request and its response
 * have no xid, but still match, because both have the same protocol version at that byte position.
 */
export function byXid(request: Buffer, frame: Buffer): boolean {
  return request.readInt32BE(XID_AT) === frame.readInt32BE(XID_AT);
}

/** Matches a Kafka response to its request by correlation id. In a request, that id follows the API key and version. */
export function byCorrelationId(request: Buffer, frame: Buffer): boolean {
  return request.readInt32BE(CORRELATION_AT.request) === frame.readInt32BE(CORRELATION_AT.response);
}

/** One proxied connection, and the state that is needed to corrupt its responses. */
interface Carried {
  readonly link: Link;
  readonly logged: LoggedLink;
  /** Requests without a response, oldest first. */
  readonly requests: Buffer[];
  previous: Buffer | null;
  /** A response that is held back, to be sent after the next one. */
  held: { readonly kind: string; readonly bytes: Buffer } | null;
}

/** A proxy in front of a ZooKeeper or Kafka server that corrupts the responses on their way to the client. */
export class Corruptor implements AsyncDisposable {
  readonly proxy: FaultProxy;
  /** Set this to true to start corrupting responses. While it is false, they pass unchanged. */
  isCorrupting = false;
  /** The number of responses that the proxy has handled so far, whether or not it corrupted them. */
  passedCount = 0;
  readonly log: CorruptionLog;
  readonly #options: CorruptorOptions;
  readonly #chance: Chance;
  readonly #deck: Deck;

  private constructor(options: CorruptorOptions) {
    this.proxy = new FaultProxy(options.target, (link) => this.#carry(link));
    this.#options = options;
    this.log = new CorruptionLog(options.seed);
    this.#chance = new Chance(options.seed);
    this.#deck = new Deck(options.corruptions, this.#chance);
  }

  static async start(options: CorruptorOptions): Promise<Corruptor> {
    const corruptor = new Corruptor(options);
    await corruptor.proxy.listen();
    return corruptor;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.proxy[Symbol.asyncDispose]();
  }

  #carry(link: Link): void {
    const logged = this.log.connected(link.client.remotePort ?? 0);
    const carried: Carried = { link, logged, requests: [], previous: null, held: null };
    link.onFrames('requests', (frame) => {
      const request = withLength(frame);
      carried.requests.push(request);
      link.pass('requests', () => link.server.write(request));
    });
    link.onFrames('responses', (frame) =>
      link.pass('responses', () => this.#respond(carried, withLength(frame))),
    );
    link.server.on('end', () => {
      link.pass('responses', () => {
        const [request] = carried.requests;
        const { instead } = this.#options;
        if (instead && request && this.isCorrupting) this.#respond(carried, instead(request));
      });
    });
    link.passEnds();
  }

  #respond(carried: Carried, frame: Buffer): void {
    const { requests, previous, held } = carried;
    this.passedCount += 1;
    const index = requests.findIndex((request) => this.#options.isResponse(request, frame));
    const request = index < 0 ? null : (requests.splice(index, 1)[0] ?? null);
    const response = { frame, request, previous };
    carried.previous = frame;
    if (held !== null) {
      carried.held = null;
      this.#write(carried, frame);
      this.#send(carried, held.kind, { bytes: held.bytes, then: 'go-on' });
      return;
    }
    const isChosen = this.isCorrupting && this.#chance.isTrue(this.#options.share(response));
    const dealt = isChosen ? this.#deck.deal(response) : null;
    if (dealt === null) this.#write(carried, frame);
    else if (dealt.corrupted.then === 'hold')
      carried.held = { kind: dealt.kind, bytes: dealt.corrupted.bytes };
    else this.#send(carried, dealt.kind, dealt.corrupted);
  }

  #send(carried: Carried, kind: string, corrupted: Parameters<CorruptionLog['sent']>[2]): void {
    const { link, logged } = carried;
    if (!link.client.writable) return;
    this.log.sent(logged, kind, corrupted);
    this.#write(carried, corrupted.bytes);
    if (corrupted.then === 'go-on') return;
    link.isMuted = true;
    if (corrupted.then === 'end') link.client.end();
  }

  #write({ link, logged }: Carried, bytes: Buffer): void {
    if (!link.client.writable) return;
    logged.sentBytes += bytes.length;
    link.client.write(bytes);
  }
}
