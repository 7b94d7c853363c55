import type { VersionRange } from '../../../kafka/protocol/wire';
import type { FetchSessions } from '../cluster/FetchSessions';
import type { KafkaState } from '../cluster/KafkaState';
import type { GroupCoordinator } from '../groups/GroupCoordinator';
import type { Api, RequestHeader } from '../protocol/Api';
import type { Generation } from '../protocol/Generation';

/** What a handler knows besides the fields of the request. */
export interface RequestContext {
  readonly header: RequestHeader;
  /** Address of the client, as brokers write it into a group's members: "/127.0.0.1". */
  readonly clientHost: string;
  /** Aborted when the connection is closed or the broker stops: nobody waits for the response any more. */
  readonly signal: AbortSignal;
  /** The broker that received the request. */
  readonly brokerId: number;
  readonly generation: Generation;
  /** The cluster as this broker sees it. */
  readonly cluster: KafkaState;
  readonly groups: GroupCoordinator;
  readonly fetchSessions: FetchSessions;
  /** By API key, the versions that the broker supports. */
  readonly versions: ReadonlyMap<number, VersionRange>;
}

interface Handling<Q, R> {
  /**
   * Returns null if the request gets no response, such as Produce with acks 0. Throws RangeError where a real broker
   * closes the connection.
   */
  respond(request: Q, context: RequestContext): R | null | Promise<R | null>;
  /** The response with the error code in every place that has one. */
  fail(request: Q, errorCode: number, context: RequestContext): R;
  /** The same for `failNextRequest`, if what the broker remembers of earlier requests matters. Default: `fail`. */
  failOnBroker?(request: Q, errorCode: number, context: RequestContext): R;
  /** The topics that the request names. Default: none. */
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
