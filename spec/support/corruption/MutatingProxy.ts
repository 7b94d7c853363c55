import type { ServerAddress } from '../cluster/clusterFiles';
import { FrameSplitter, withLength } from '../proxies/frames';
import { TcpProxy, type Link } from '../proxies/TcpProxy';
import { Chance, Deck, type Response, type Corruption } from './corruption';
import { CorruptionLog, type LoggedLink } from './CorruptionLog';

const XID_AT = 4;
const CORRELATION_AT = { request: 8, response: 4 };

export interface MutatingProxyOptions {
  readonly target: ServerAddress;
  readonly seed: number;
  readonly mutations: readonly Corruption[];
  /** The share of such responses that is mutated. */
  readonly share: (response: Response) => number;
  /** Whether a response belongs to a request. Both include their lengths. */
  readonly isResponse: (request: Buffer, frame: Buffer) => boolean;
  /** Returns a response to mutate when the server closes the connection without one. */
  readonly instead?: (request: Buffer) => Buffer;
}

/** Matches the responses of ZooKeeper. A connect request and its response begin with the same version. */
export function byXid(request: Buffer, frame: Buffer): boolean {
  return request.readInt32BE(XID_AT) === frame.readInt32BE(XID_AT);
}

/** Matches the responses of Kafka. Its requests begin with the API key and version. */
export function byCorrelationId(request: Buffer, frame: Buffer): boolean {
  return request.readInt32BE(CORRELATION_AT.request) === frame.readInt32BE(CORRELATION_AT.response);
}

/** A connection with the state that mutations need. */
interface Carried {
  readonly link: Link;
  readonly logged: LoggedLink;
  /** Requests without a response, oldest first. */
  readonly requests: Buffer[];
  previous: Buffer | null;
  /** Sent after the next response. */
  held: { readonly kind: string; readonly bytes: Buffer } | null;
}

/** A proxy between clients and a real ZooKeeper or Kafka server that mutates the server's responses. */
export class MutatingProxy extends TcpProxy {
  /** Initially false: all responses pass unchanged. */
  isMutating = false;
  /** The number of responses so far. */
  passedCount = 0;
  readonly log: CorruptionLog;
  readonly #options: MutatingProxyOptions;
  readonly #chance: Chance;
  readonly #deck: Deck;

  private constructor(options: MutatingProxyOptions) {
    super(options.target);
    this.#options = options;
    this.log = new CorruptionLog(options.seed);
    this.#chance = new Chance(options.seed);
    this.#deck = new Deck(options.mutations, this.#chance);
  }

  static start(options: MutatingProxyOptions): Promise<MutatingProxy> {
    return new MutatingProxy(options).listen();
  }

  protected override carry(link: Link): void {
    const { near, far } = link;
    const logged = this.log.connected(near.remotePort ?? 0);
    const carried: Carried = { link, logged, requests: [], previous: null, held: null };
    const requests = new FrameSplitter();
    near.on('data', (chunk: Buffer) => {
      for (const frame of requests.push(chunk)) carried.requests.push(withLength(frame));
      this.pass(link, 'requests', () => far.write(chunk));
    });
    const responses = new FrameSplitter();
    far.on('data', (chunk: Buffer) => {
      for (const frame of responses.push(chunk)) {
        this.pass(link, 'responses', () => this.#respond(carried, withLength(frame)));
      }
    });
    far.on('end', () => {
      this.pass(link, 'responses', () => {
        const [request] = carried.requests;
        const { instead } = this.#options;
        if (instead && request && this.isMutating) this.#respond(carried, instead(request));
      });
    });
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
    const isChosen = this.isMutating && this.#chance.isTrue(this.#options.share(response));
    const dealt = isChosen ? this.#deck.deal(response) : null;
    if (dealt === null) this.#write(carried, frame);
    else if (dealt.corrupted.then === 'hold') carried.held = { kind: dealt.kind, bytes: dealt.corrupted.bytes };
    else this.#send(carried, dealt.kind, dealt.corrupted);
  }

  #send(carried: Carried, kind: string, mutated: Parameters<CorruptionLog['sent']>[2]): void {
    const { link, logged } = carried;
    if (!link.near.writable) return;
    this.log.sent(logged, kind, mutated);
    this.#write(carried, mutated.bytes);
    if (mutated.then === 'go-on') return;
    link.isMuted = true;
    if (mutated.then === 'end') link.near.end();
  }

  #write({ link, logged }: Carried, bytes: Buffer): void {
    if (!link.near.writable) return;
    logged.sentBytes += bytes.length;
    link.near.write(bytes);
  }
}
