import { ConnectorError } from '../../common/errors';
import { ByteReader } from './encoding/ByteReader';
import { ByteWriter } from './encoding/ByteWriter';
import type { Readable, Type, Writable } from './encoding/types';

export interface VersionRange {
  readonly min: number;
  readonly max: number;
}

/** One kind of request and its response, in all versions, with the names of Kafka's message definitions. */
export interface Layout {
  /** As in Kafka's protocol: Produce is 0, Fetch is 1. */
  readonly key: number;
  readonly name: string;
  /** First version with compact lengths and tagged fields (KIP-482). */
  readonly flexibleSince: number;
  readonly request: Type<unknown, never>;
  readonly response: Type<unknown, never>;
}

/** A kind of request that the client sends. */
export interface Api extends Layout {
  /** The versions that the client uses. The layout may have more, for the embedded broker. */
  readonly clientVersions: VersionRange;
}

/** The fields of a response that has been read. */
export type ResponseOf<A extends Layout> = ReturnType<A['response']['read']>;

/** A request, and how to read its response. It is sent in the highest version that the broker and the client share. */
export interface KafkaRequest<T> {
  readonly api: Api;
  /** This and the next narrow the client's versions to those that can express this request. */
  readonly minVersion?: number;
  readonly maxVersion?: number;
  /** How many bytes to read of a response that exceeds the connection's limit, before the connection is closed. Default: none. */
  readonly headBytes?: number;
  /** Writes the body. */
  write(writer: ByteWriter): void;
  /** Reads the body of the response, or the start of one that is too long. */
  read(reader: ByteReader): T;
}

const API_VERSIONS_KEY = 18;
const LENGTH_BYTES = 4;

/** A request with these fields, of which each version sends those that it has. */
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

/** ApiVersions keeps the old response header: its clients do not know yet which versions the broker supports. */
export function hasTaggedResponseHeader(
  api: Pick<Layout, 'key' | 'flexibleSince'>,
  version: number,
): boolean {
  return version >= api.flexibleSince && api.key !== API_VERSIONS_KEY;
}

/** The whole frame: length, header and body. */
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
  // The client id is never compact.
  writer.int16(Buffer.byteLength(clientId));
  writer.raw(Buffer.from(clientId));
  if (writer.isFlexible) writer.unsignedVarint(0); // tagged fields
  request.write(writer);
  const frame = writer.toBuffer();
  frame.writeInt32BE(frame.length - LENGTH_BYTES);
  return frame;
}

/**
 * Decodes what follows the correlation id. Like Java's client, it ignores bytes after the end of the response.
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

/** Turns the RangeError of a reader into a BROKER_ERROR. Other errors stay as they are. */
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
