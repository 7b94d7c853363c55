import type { ClientConnection, Conversation } from '../network/Conversation';
import type { FetchSessions } from './cluster/FetchSessions';
import type { KafkaState } from './cluster/KafkaState';
import type { GroupCoordinator } from './groups/GroupCoordinator';
import { readHeader, readRequest, type RequestHeader, writeResponse } from './protocol/Api';
import type { RequestFailures } from './RequestFailures';
import { apiVersions, unsupportedApiVersions } from './requests/apiVersions';
import { HANDLERS_BY_KEY } from './requests/handlers';
import type { RequestContext } from './requests/RequestHandler';
import { flexibleSinceOf, onUnreadable, readingOf, versionsOf } from './versions';

/** The parts of a broker that are needed to respond to requests. */
export interface RespondingBroker {
  readonly id: number;
  readonly cluster: KafkaState;
  readonly groups: GroupCoordinator;
  readonly fetchSessions: FetchSessions;
  readonly failures: RequestFailures;
  /** Called with unexpected errors, which indicate a bug in the embedded broker. */
  readonly onInternalError: (error: unknown) => void;
}

const API_KEY_BYTES = 2;
const CLIENT_HOST = '/127.0.0.1';

/** Handles one client connection to a broker. Requests are processed one at a time, in the order of arrival. */
export class BrokerConversation implements Conversation {
  readonly #connection: ClientConnection;
  readonly #broker: RespondingBroker;
  readonly #gone = new AbortController();

  constructor(connection: ClientConnection, broker: RespondingBroker) {
    this.#connection = connection;
    this.#broker = broker;
  }

  async received(frame: Buffer): Promise<void> {
    if (this.#gone.signal.aborted) return;
    try {
      await this.#respond(frame);
    } catch (error) {
      // A RangeError means that the request is malformed, and any other error is a bug in the embedded broker. Close
      // the connection in both cases, which is what real brokers do with a malformed request.
      if (!(error instanceof RangeError)) this.#broker.onInternalError(error);
      this.#hangUp();
    }
  }

  closed(): void {
    this.#gone.abort();
  }

  async #respond(frame: Buffer): Promise<void> {
    const { cluster, groups, fetchSessions, id, failures } = this.#broker;
    const { generation } = cluster;
    const read = this.#read(frame);
    if (read === null) return;
    const { header, request } = read;
    const handler = HANDLERS_BY_KEY.get(header.apiKey);
    if (handler === undefined) {
      this.#hangUp();
      return;
    }
    const context: RequestContext = {
      header,
      clientHost: CLIENT_HOST,
      signal: this.#gone.signal,
      brokerId: id,
      generation,
      cluster,
      groups,
      fetchSessions,
      versions: versionsOf(generation),
    };
    const response = failures.take(request, context) ?? (await handler.respond(request, context));
    if (response === null || this.#gone.signal.aborted) return;
    this.#connection.send(writeResponse(handler.api, header, response));
  }

  /**
   * Parses a request. Returns null if the request must not be executed. In that case, this method has already dealt
   * with the request by ignoring it, sending an error response, or closing the connection.
   */
  #read(frame: Buffer): { readonly header: RequestHeader; readonly request: unknown } | null {
    const { generation } = this.#broker.cluster;
    // Kafka 0.10.2 ignores frames that are too short to contain an API key.
    if (generation === '0.10.2' && frame.length < API_KEY_BYTES) return null;
    try {
      const { header, body } = readHeader(frame, (apiKey) => flexibleSinceOf(generation, apiKey));
      this.#connection.client = header.clientId;
      const version = readingOf(generation, header);
      if (typeof version === 'number') {
        const api = HANDLERS_BY_KEY.get(header.apiKey)?.api;
        return { header: { ...header, version }, request: api && readRequest(api, version, body) };
      }
      if (version === 'close') this.#hangUp();
      else if (version === 'unsupported') this.#sendUnsupported(header);
      return null;
    } catch (error) {
      if (!(error instanceof RangeError) || onUnreadable(generation) === 'close') throw error;
      return null;
    }
  }

  #sendUnsupported(header: RequestHeader): void {
    const { generation } = this.#broker.cluster;
    const response = unsupportedApiVersions(generation, versionsOf(generation));
    this.#connection.send(writeResponse(apiVersions, { ...header, version: 0 }, response));
  }

  /** Closes the connection once the responses that were already sent have been delivered. */
  #hangUp(): void {
    this.closed();
    this.#connection.end();
  }
}
