import { ConnectorError } from '../../common/errors';
import { ByteReader } from './encoding/ByteReader';
import { ByteWriter } from './encoding/ByteWriter';
import type { Readable, Type, Writable } from './encoding/types';

export interface VersionRange {
  readonly min: number;
  readonly max: number;
}

/**
 * The wire format of one Kafka API's request and response in all versions. Field names follow Kafka's message
 * definitions.
 */
export interface Layout {
  /** The API key, for example 0 for Produce and 1 for Fetch. */
  readonly key: number;
  readonly name: string;
  /** First version with compact lengths and tagged fields (KIP-482). */
  readonly flexibleSince: number;
  readonly request: Type<unknown, never>;
  readonly response: Type<unknown, never>;
}

/** A Kafka API that this client uses. */
export interface Api extends Layout {
  /**
   * The versions that this client can send. The request and response layouts may cover further versions, because this
   * package's embedded test broker uses the same layouts.
   */
  readonly clientVersions: VersionRange;
}

/** The type of the decoded response of an API. */
export type ResponseOf<A extends Layout> = ReturnType<A['response']['read']>;

/** A request, and how to read its response. It is sent in the highest version that the broker and the client share. */
export interface KafkaRequest<T> {
  readonly api: Api;
  /** `minVersion` and `maxVersion` restrict the API's versions to those that can express this particular request. */
  readonly minVersion?: number;
  readonly maxVersion?: number;
  /**
   * If the response exceeds the connection's size limit, this many of its first bytes are still passed to `read` before
   * the connection is closed. Default: 0.
   */
  readonly headBytes?: number;
  /** Writes the request body. */
  write(writer: ByteWriter): void;
  /** Reads the response body. If `reader.isCut` is true, only the beginning of an oversized response is available. */
  read(reader: ByteReader): T;
}

const API_VERSIONS_KEY = 18;
const LENGTH_BYTES = 4;

/**
 * Builds a request from an API's layout and the given field values. Fields that the chosen version lacks are not sent.
 * `resultOf` converts the decoded response into the request's result.
 */
export function declaredRequest<W, R, T>(
  api: Api & { readonly request: Writable<W>; readonly response: Readable<R> },
  fields: NoInfer<W>,
  resultOf: (response: R, version: number) => T,
): KafkaRequest<T> {
  const { request, response }: { request: Writable<W>; response: Readable<R> } = api;
  return {
    api,
    write: (writer) => request.write(writer, fields),
    read: (reader) => resultOf(response.read(reader), reader.version),
  };
}

/**
 * Returns true if the response header has tagged fields. The header of ApiVersions never has them, because the client
 * must be able to read that response before it knows which versions the broker supports.
 */
export function hasTaggedResponseHeader(
  api: Pick<Layout, 'key' | 'flexibleSince'>,
  version: number,
): boolean {
  return version >= api.flexibleSince && api.key !== API_VERSIONS_KEY;
}

/** Encodes a request as a complete frame: length, header and body. */
export function encodeRequest(
  request: KafkaRequest<unknown>,
  {
    version,
    correlationId,
    clientId,
  }: { readonly version: number; readonly correlationId: number; readonly clientId: string },
): Buffer {
  const { key, flexibleSince } = request.api;
  const writer = new ByteWriter(version, version >= flexibleSince);
  writer.int32(0);
  writer.int16(key);
  writer.int16(version);
  writer.int32(correlationId);
  // The client id always has an int16 length, even in flexible versions.
  writer.int16(Buffer.byteLength(clientId));
  writer.raw(Buffer.from(clientId));
  if (writer.isFlexible) writer.unsignedVarint(0); // The header has no tagged fields.
  request.write(writer);
  const frame = writer.toBuffer();
  frame.writeInt32BE(frame.length - LENGTH_BYTES);
  return frame;
}

/**
 * Decodes a response, given the bytes after its correlation id. Like Java's client, it ignores any trailing bytes.
 *
 * @throws ConnectorError BROKER_ERROR if the response is truncated or malformed
 */
export function decodeResponse<T>(
  request: KafkaRequest<T>,
  bytes: Buffer,
  { version, broker, isCut }: { readonly version: number; readonly broker: string; readonly isCut: boolean },
): T {
  const { api } = request;
  const reader = new ByteReader(bytes, version, version >= api.flexibleSince, isCut);
  try {
    if (hasTaggedResponseHeader(api, version)) reader.tags();
    return request.read(reader);
  } catch (error) {
    throw malformedResponse(`${api.name} v${version}`, error, { broker });
  }
}

/** Converts a RangeError from a `ByteReader` into a BROKER_ERROR. Any other error is returned unchanged. */
export function malformedResponse(
  name: string,
  error: unknown,
  context: { readonly broker?: string } = {},
): unknown {
  if (!(error instanceof RangeError)) return error;
  return new ConnectorError(
    'BROKER_ERROR',
    `truncated or malformed response to ${name}: ${error.message}`,
    context,
  );
}
