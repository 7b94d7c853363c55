import type { RunFacts } from '../results';
import type { LoadClient } from './plan';

/** The connections that one client has opened. */
export interface ConnectionResult {
  readonly client: LoadClient;
  /**
   * The number of connections that the client opened to each broker while it started up and joined the group.
   * `fetching` counts the connections that carried fetch requests, and `others` counts the rest.
   */
  readonly toJoin: readonly { readonly fetching: number; readonly others: number }[];
  /** The number of new connections to all brokers in the steady state after joining. */
  readonly steady: number;
  readonly withoutLeader: number;
}

/** The load that one client causes during one measurement window. */
export interface WindowFigures {
  readonly fetchesPerSecond: number;
  /** The size of a fetch request plus that of its response. */
  readonly bytesPerFetch: number;
  readonly brokerMsPerSecond: number;
  readonly clientMsPerSecond: number;
}

export interface FetchRun {
  readonly client: LoadClient;
  readonly partitions: number;
  readonly idle: WindowFigures;
  /** The figures while messages arrive. `delayMs` is the median time from sending a message to its delivery. */
  readonly busy: WindowFigures & { readonly delayMs: number };
}

export interface LoadFigures {
  readonly windowMs: number;
  readonly connections: readonly ConnectionResult[];
  readonly fetches: readonly FetchRun[];
}

export type LoadResults = LoadFigures & RunFacts;
