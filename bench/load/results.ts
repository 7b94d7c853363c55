import type { RunFacts } from '../results';
import type { LoadClient } from './plan';

/** The connections that one client has opened. */
export interface ConnectionResult {
  readonly client: LoadClient;
  /** Until it has read from all partitions, by broker. */
  readonly toJoin: readonly { readonly fetching: number; readonly others: number }[];
  /** To all brokers, in the window after that. */
  readonly steady: number;
  readonly withoutLeader: number;
}

/** What one client costs in one window. */
export interface WindowFigures {
  readonly fetchesPerSecond: number;
  /** Of the request and the response. */
  readonly bytesPerFetch: number;
  readonly brokerMsPerSecond: number;
  readonly clientMsPerSecond: number;
}

export interface FetchRun {
  readonly client: LoadClient;
  readonly partitions: number;
  readonly idle: WindowFigures;
  /** With the median time from sending a message to its delivery. */
  readonly busy: WindowFigures & { readonly delayMs: number };
}

export interface LoadFigures {
  readonly windowMs: number;
  readonly connections: readonly ConnectionResult[];
  readonly fetches: readonly FetchRun[];
}

export type LoadResults = LoadFigures & RunFacts;
