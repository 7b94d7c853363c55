import { ByteReader } from '../../../kafka/protocol/encoding/ByteReader';
import { ByteWriter } from '../../../kafka/protocol/encoding/ByteWriter';
import type { Readable, Writable } from '../../../kafka/protocol/encoding/types';
import { hasTaggedResponseHeader, type Layout } from '../../../kafka/protocol/wire';
import type { Generation } from './Generation';

/** Describes one Kafka API: its request and response formats, in all versions that embedded brokers support. */
export interface Api<Q, R> extends Pick<Layout, 'key' | 'name' | 'flexibleSince'> {
  /** The oldest supported version, for releases that have removed old versions (KIP-896). Default 0. */
  readonly oldest?: Readonly<Partial<Record<Generation, number>>>;
  /** The newest version that each Kafka release supports, or null if the release does not have this API. */
  readonly newest: Readonly<Record<Generation, number | null>>;
  readonly request: Readable<Q>;
  readonly response: Writable<R>;
}

/** The type of an API's decoded request. */
export type RequestOf<A extends { readonly request: Readable<unknown> }> = ReturnType<A['request']['read']>;
/** The type of the object from which an API's response is encoded. */
export type ResponseOf<A extends { readonly response: Writable<never> }> = Parameters<
  A['response']['write']
>[1];

export interface RequestHeader {
  readonly apiKey: number;
  readonly version: number;
  readonly correlationId: number;
  readonly clientId: string | null;
}

/** Splits a frame into header and body. Tagged fields of the header are skipped. */
export function readHeader(
  frame: Buffer,
  flexibleSinceOf: (apiKey: number) => number,
): { header: RequestHeader; body: Buffer } {
  const reader = new ByteReader(frame);
  const apiKey = reader.int16();
  const version = reader.int16();
  const correlationId = reader.int32();
  const clientBytes = reader.int16();
  const clientId = clientBytes < 0 ? null : reader.raw(clientBytes).toString('utf8');
  const rest = new ByteReader(reader.raw(reader.remainingBytes), version, version >= flexibleSinceOf(apiKey));
  rest.tags();
  return { header: { apiKey, version, correlationId, clientId }, body: rest.raw(rest.remainingBytes) };
}

export function readRequest<Q>(
  api: { readonly flexibleSince: number; readonly request: Readable<Q> },
  version: number,
  body: Buffer,
): Q {
  return api.request.read(new ByteReader(body, version, version >= api.flexibleSince));
}

/** Encodes a response with its header, but without the length prefix. */
export function writeResponse<R>(
  api: { readonly key: number; readonly flexibleSince: number; readonly response: Writable<R> },
  { version, correlationId }: Pick<RequestHeader, 'version' | 'correlationId'>,
  response: R,
): Buffer {
  const writer = new ByteWriter(version, version >= api.flexibleSince);
  writer.int32(correlationId);
  if (hasTaggedResponseHeader(api, version)) writer.unsignedVarint(0);
  api.response.write(writer, response);
  return writer.toBuffer();
}
