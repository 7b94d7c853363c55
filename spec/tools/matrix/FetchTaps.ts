import type { BrokerAddress, ServerAddress } from '../../support/cluster/clusterFiles';
import { advertising } from '../../support/proxies/BrokerProxy';
import { FrameSplitter } from '../../support/proxies/frames';
import { TcpProxy, type Link } from '../../support/proxies/TcpProxy';
import { fetchedSets, type FetchedSet } from './fetchedSets';

const FETCH = 1;
/** Positions in a request: the API version, and the client id after the correlation id. */
const VERSION_AT = 2;
const CLIENT_ID_AT = 8;

/** How the messages of a topic arrived. */
export interface TopicFetches {
  /** Versions of the fetches that returned messages. */
  readonly versions: ReadonlySet<number>;
  readonly formats: ReadonlySet<number>;
  readonly codecs: ReadonlySet<string>;
}

/** The proxy of one broker. It shows each new connection to `observe`. */
class Tap extends TcpProxy {
  readonly #observe: (link: Link) => void;

  private constructor(target: ServerAddress, observe: (link: Link) => void) {
    super(target);
    this.#observe = observe;
  }

  static start(target: ServerAddress, observe: (link: Link) => void): Promise<Tap> {
    return new Tap(target, observe).listen();
  }

  protected override carry(link: Link): void {
    super.carry(link);
    this.#observe(link);
  }
}

/**
 * A proxy for each broker of a cluster. The broker advertises the address of its proxy, which forwards
 * everything unchanged and observes what clients with a certain client.id fetch.
 */
export class FetchTaps implements AsyncDisposable {
  /** Responses that could not be decoded. */
  readonly errors: string[] = [];
  readonly #kafka: string;
  /** Prefix of the client.id of the observed clients. */
  readonly #clientIds: string;
  /** By broker id. */
  readonly #taps = new Map<number, Tap>();
  readonly #fetches = new Map<string, { versions: Set<number>; formats: Set<number>; codecs: Set<string> }>();

  constructor(kafka: string, clientIds: string) {
    this.#kafka = kafka;
    this.#clientIds = clientIds;
  }

  /** For `brokerProperties` of a cluster: starts the broker's proxy and returns the address to advertise. */
  readonly advertise = async (broker: BrokerAddress): Promise<Record<string, string>> => {
    const tap = await Tap.start(broker, (link) => this.#observe(link));
    this.#taps.set(broker.id, tap);
    return advertising(this.#kafka, tap);
  };

  /** The addresses at which clients reach the brokers. */
  get addresses(): ServerAddress[] {
    return [...this.#taps.values()].map(({ host, port }) => ({ host, port }));
  }

  /**
   * Closes the connections of a stopped broker, as the end of its process would. In a JVM that keeps running,
   * Kafka 0.8.1 leaves them open.
   */
  hangUp(brokerId: number): void {
    this.#taps.get(brokerId)?.cut();
  }

  fetchesOf(topic: string): TopicFetches {
    return this.#fetches.get(topic) ?? { versions: new Set(), formats: new Set(), codecs: new Set() };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#taps.values()].map((tap) => tap[Symbol.asyncDispose]()));
  }

  /** Brokers respond to requests in order. */
  #observe({ near, far }: Link): void {
    /** For each request without a response: the Fetch version, or null if it is another request. */
    const pending: (number | null)[] = [];
    const requests = new FrameSplitter();
    const responses = new FrameSplitter();
    const readRequests = (chunk: Buffer): void => {
      for (const frame of requests.push(chunk)) {
        if (!this.#isObserved(frame)) {
          near.off('data', readRequests);
          far.off('data', readResponses);
          return;
        }
        pending.push(frame.readInt16BE(0) === FETCH ? frame.readInt16BE(VERSION_AT) : null);
      }
    };
    const readResponses = (chunk: Buffer): void => {
      for (const frame of responses.push(chunk)) {
        const version = pending.shift();
        if (version == null) continue;
        try {
          for (const set of fetchedSets(version, frame)) this.#note(version, set);
        } catch (error) {
          this.errors.push(`cannot decode a response to Fetch v${version}: ${String(error)}`);
        }
      }
    };
    near.on('data', readRequests);
    far.on('data', readResponses);
  }

  #isObserved(request: Buffer): boolean {
    const sizeBytes = request.readInt16BE(CLIENT_ID_AT);
    const clientId = request.toString('utf8', CLIENT_ID_AT + 2, CLIENT_ID_AT + 2 + Math.max(0, sizeBytes));
    return clientId.startsWith(this.#clientIds);
  }

  #note(version: number, { topic, format, codec }: FetchedSet): void {
    const fetches = this.#fetches.get(topic) ?? {
      versions: new Set<number>(),
      formats: new Set<number>(),
      codecs: new Set<string>(),
    };
    this.#fetches.set(topic, fetches);
    fetches.versions.add(version);
    fetches.formats.add(format);
    fetches.codecs.add(codec);
  }
}
