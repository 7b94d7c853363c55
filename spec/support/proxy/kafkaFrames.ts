/** Decodes and encodes Kafka requests and responses for the proxies. Frames here have no length prefix. */
import { ByteReader } from '../../../lib/kafka/protocol/encoding/ByteReader';
import { NO_UUID } from '../../../lib/kafka/protocol/encoding/types';
import { hasTaggedResponseHeader, type Layout, type ResponseOf } from '../../../lib/kafka/protocol/wire';
import {
  readHeader,
  readRequest,
  writeResponse,
  type RequestHeader,
  type RequestOf,
} from '../../../lib/testing/kafka/protocol/Api';
import { HANDLERS_BY_KEY, type HANDLERS } from '../../../lib/testing/kafka/requests/handlers';
import type { RequestContext } from '../../../lib/testing/kafka/requests/RequestHandler';
import { CLIENT_APIS, type ClientApiName } from './clientApis';

export type ApiName = keyof typeof HANDLERS;
export type Fields<A extends ApiName> = RequestOf<(typeof HANDLERS)[A]['api']>;
export type ResponseFields<A extends ClientApiName> = ResponseOf<(typeof CLIENT_APIS)[A]>;
/** The fields from which `writeResponse` encodes a response. Omitted fields get their defaults. */
export type ChangedResponse<A extends ClientApiName> = Parameters<
  (typeof CLIENT_APIS)[A]['response']['write']
>[1];

const FIRST_WITH_TOPIC_IDS = 10;
/** The topic names by topic id, from Metadata responses. Ids are unique, so all clusters can share this map. */
const TOPIC_NAMES = new Map<string, string>();

/** Returns the topic name for a topic id, or undefined if no proxied Metadata response has contained the id. */
export function topicNameOf(id: string): string | undefined {
  return TOPIC_NAMES.get(id);
}

/** Fills in the topic names of a request or response whose API version identifies topics only by id. */
function withTopicNames<M extends object>(message: M): M {
  const named = (entry: unknown): unknown => {
    if (typeof entry !== 'object' || entry === null || !('topicId' in entry)) return entry;
    const name = TOPIC_NAMES.get(String(entry.topicId));
    if (name === undefined) return entry;
    if ('topic' in entry) return { ...entry, topic: name };
    return 'name' in entry && entry.name === '' ? { ...entry, name } : entry;
  };
  const fields = Object.entries(message).map(([key, value]: [string, unknown]) => [
    key,
    Array.isArray(value) ? value.map(named) : value,
  ]);
  return Object.fromEntries(fields) as M;
}

export class KafkaRequest {
  readonly frame: Buffer;
  readonly header: RequestHeader;
  /** The name of the request's API. Undefined if `HANDLERS` lacks the API, as for SASL and inter-broker requests. */
  readonly api: ApiName | undefined;
  readonly #body: Buffer;
  #fields: unknown;

  constructor(frame: Buffer) {
    const { header, body } = readHeader(
      frame,
      (key) => HANDLERS_BY_KEY.get(key)?.api.flexibleSince ?? Infinity,
    );
    this.frame = frame;
    this.header = header;
    this.api = HANDLERS_BY_KEY.get(header.apiKey)?.api.name as ApiName | undefined;
    this.#body = body;
  }

  /** Returns the decoded body if this is a request of `api`, and null otherwise. */
  as<A extends ApiName>(api: A): Fields<A> | null {
    return api === this.api ? (withTopicNames(this.#decoded as object) as Fields<A>) : null;
  }

  /** Decodes the response to this request. `api` must be the request's own API. */
  readResponse<A extends ClientApiName>(api: A, frame: Buffer): ResponseFields<A> {
    const layout = CLIENT_APIS[api];
    const { version } = this.header;
    const reader = new ByteReader(frame, version, version >= layout.flexibleSince);
    reader.int32(); // correlation id
    if (hasTaggedResponseHeader(layout, version)) reader.tags();
    return withTopicNames(layout.response.read(reader)) as ResponseFields<A>;
  }

  /**
   * If this is a Metadata request, remembers the topic ids and names in its response, `frame`. They are used to fill in
   * the names in later requests and responses that have only topic ids.
   */
  learnFrom(frame: Buffer): void {
    if (this.api !== 'Metadata' || this.header.version < FIRST_WITH_TOPIC_IDS) return;
    for (const { name, topicId } of this.readResponse('Metadata', frame).topics) {
      if (name !== null && topicId !== NO_UUID) TOPIC_NAMES.set(topicId, name);
    }
  }

  /** Encodes a response to this request. `api` must be the request's own API. */
  writeResponse<A extends ClientApiName>(api: A, fields: ChangedResponse<A>): Buffer {
    const layout: Layout = CLIENT_APIS[api];
    return writeResponse(layout, this.header, fields as never);
  }

  /** Encodes an error response to this request, with the Kafka error `errorCode`. */
  refusal(errorCode: number): Buffer {
    const { header } = this;
    const handler = this.#handler;
    // A `RequestContext` with only the header is enough, because `fail` does not read any cluster state from it.
    return writeResponse(
      handler.api,
      header,
      handler.fail(this.#decoded, errorCode, { header } as RequestContext),
    );
  }

  get #handler() {
    const handler = HANDLERS_BY_KEY.get(this.header.apiKey);
    if (handler === undefined) throw new Error(`Unknown request ${this.header.apiKey}`);
    return handler;
  }

  get #decoded(): unknown {
    return (this.#fields ??= readRequest(this.#handler.api, this.header.version, this.#body));
  }
}
