import type { VersionRange } from '../../../kafka/protocol/wire';
import type { FetchSessions } from '../cluster/FetchSessions';
import type { KafkaState } from '../cluster/KafkaState';
import type { GroupCoordinator } from '../groups/GroupCoordinator';
import type { Api, RequestHeader } from '../protocol/Api';
import type { Generation } from '../protocol/Generation';

/** The information that a request handler gets in addition to the request body. */
export interface RequestContext {
  readonly header: RequestHeader;
  /** The client's address, in the form in which brokers report it for group members, such as "/127.0.0.1". */
  readonly clientHost: string;
  /** Aborted when the connection closes or the broker stops, after which the response is no longer needed. */
  readonly signal: AbortSignal;
  /** The id of the broker that received the request. */
  readonly brokerId: number;
  readonly generation: Generation;
  /** The cluster as this broker sees it. */
  readonly cluster: KafkaState;
  readonly groups: GroupCoordinator;
  readonly fetchSessions: FetchSessions;
  /** The API versions that the broker supports, keyed by API key. */
  readonly versions: ReadonlyMap<number, VersionRange>;
}

interface Handling<Q, R> {
  /**
   * Executes a request and returns the response, or null if the request gets no response (such as Produce with acks=0).
   * Throws a RangeError where a real broker would close the connection.
   */
  respond(request: Q, context: RequestContext): R | null | Promise<R | null>;
  /** Returns a response that reports `errorCode` for everything that the request asks for. */
  fail(request: Q, errorCode: number, context: RequestContext): R;
  /**
   * Returns the error response for a failure that a test has injected with `failNextRequest`. If a handler omits this
   * method, its `fail` method is used instead. A handler needs this method only if its error response depends on state
   * from earlier requests, such as a fetch session.
   */
  failOnBroker?(request: Q, errorCode: number, context: RequestContext): R;
  /** Returns the topics that a request refers to. Defaults to an empty list. */
  topicsOf?(request: Q, context: RequestContext): readonly (string | null | undefined)[];
}

/** Handles all requests of one API. */
export interface RequestHandler<Q, R> extends Required<Handling<Q, R>> {
  readonly api: Api<Q, R>;
}

export function requestHandler<Q, R>(
  api: Api<Q, R>,
  handling: Handling<NoInfer<Q>, NoInfer<R>>,
): RequestHandler<Q, R> {
  return { api, topicsOf: () => [], failOnBroker: (...all) => handling.fail(...all), ...handling };
}
