/** Reads the requests of Kafka with the schemas of the embedded brokers. Frames come without their lengths. */
import { ByteReader } from '../../../lib/kafka/protocol/encoding/ByteReader';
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
/** Fields that are left out get their defaults. */
export type ChangedResponse<A extends ClientApiName> = Parameters<
  (typeof CLIENT_APIS)[A]['response']['write']
>[1];

export class KafkaRequest {
  readonly frame: Buffer;
  readonly header: RequestHeader;
  /** Undefined for those that only brokers send to each other. */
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

  /** The decoded body; null if this is another kind of request. */
  as<A extends ApiName>(api: A): Fields<A> | null {
    return api === this.api ? (this.#decoded as Fields<A>) : null;
  }

  /** Decodes the response to this request, which must be of that kind. */
  readResponse<A extends ClientApiName>(api: A, frame: Buffer): ResponseFields<A> {
    const layout = CLIENT_APIS[api];
    const { version } = this.header;
    const reader = new ByteReader(frame, version, version >= layout.flexibleSince);
    reader.int32(); // correlation id
    if (hasTaggedResponseHeader(layout, version)) reader.tags();
    return layout.response.read(reader) as ResponseFields<A>;
  }

  /** Encodes a response to this request, which must be of that kind. */
  writeResponse<A extends ClientApiName>(api: A, fields: ChangedResponse<A>): Buffer {
    const layout: Layout = CLIENT_APIS[api];
    return writeResponse(layout, this.header, fields as never);
  }

  /** A response with this error. */
  refusal(errorCode: number): Buffer {
    const { header } = this;
    const handler = this.#handler;
    // The errors of these requests do not depend on the state of a cluster.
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
