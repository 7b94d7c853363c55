/**
 * Selects whether a fault affects the requests that clients send, the responses that they receive ("answers"), or both.
 */
export type Direction = 'requests' | 'answers' | 'both';

/** Selects connections. A connection must match all fields that are set. */
export interface ConnectionFilter {
  /** Matches only connections to ZooKeeper servers, or only connections to brokers. */
  readonly server?: 'zookeeper' | 'broker';
  /** Matches only connections to the ZooKeeper server with this number or the broker with this id. Both start at 1. */
  readonly number?: number;
  /**
   * Matches the client.id of a Kafka client, or the session id of a ZooKeeper client, such as "0x15c0ffee". A new
   * connection matches only once the server has read its first request.
   */
  readonly client?: string | RegExp;
}

/** The properties of a connection that a {@link ConnectionFilter} is matched against. */
export interface ConnectionFacts {
  /** Whether the client is connected to a ZooKeeper server or to a broker. */
  readonly server: 'zookeeper' | 'broker';
  /** The number of the ZooKeeper server or the id of the broker. Both start at 1. */
  readonly number: number;
  /** The Kafka client.id or the ZooKeeper session id (such as "0x15c0ffee"), or null until it is known. */
  readonly client: string | null;
}

/** A network fault, which stays in effect until it is healed or disposed. */
export interface NetworkFault extends Disposable {
  /**
   * Removes the fault. If it was created by `blackHole`, the requests and responses that it held back are delivered
   * now.
   */
  heal(): void;
}

/** A network fault that is triggered a limited number of times. */
export interface CountedFault extends NetworkFault {
  /** How many more times the fault is due to be triggered. Removing the fault with `heal` does not set this to 0. */
  readonly timesLeft: number;
}

/**
 * The delay of each request or response in milliseconds, either fixed or drawn at random from a range. The cluster's
 * seed determines the sequence of random values, from which all connections draw in the order of their traffic.
 */
export type DelayRange =
  | number
  | {
      /** The shortest delay in milliseconds. */
      readonly minMs: number;
      /** The longest delay in milliseconds. */
      readonly maxMs: number;
    };

export type FaultRule =
  | { readonly kind: 'delay'; readonly direction: Direction; readonly minMs: number; readonly maxMs: number }
  | { readonly kind: 'black-hole'; readonly direction: Direction }
  | { readonly kind: 'refuse' }
  | { readonly kind: 'cut'; readonly afterBytes: number; timesLeft: number };

export function matches(filter: ConnectionFilter, facts: ConnectionFacts): boolean {
  if (filter.server !== undefined && filter.server !== facts.server) return false;
  if (filter.number !== undefined && filter.number !== facts.number) return false;
  if (filter.client === undefined) return true;
  if (facts.client === null) return false;
  if (typeof filter.client === 'string') return filter.client === facts.client;
  // Use search() rather than test(), because test() keeps state in `lastIndex` if the pattern has the g or y flag.
  return facts.client.search(filter.client) >= 0;
}
