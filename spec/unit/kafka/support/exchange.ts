import { ByteReader } from '../../../../lib/kafka/protocol/encoding/ByteReader';
import { ByteWriter } from '../../../../lib/kafka/protocol/encoding/ByteWriter';
import type { Writable } from '../../../../lib/kafka/protocol/encoding/types';
import {
  decodeResponse,
  hasTaggedResponseHeader,
  type Api,
  type KafkaRequest,
} from '../../../../lib/kafka/protocol/wire';

/** The fields that a broker receives. */
export function sent({ api, ...request }: KafkaRequest<unknown>, version: number): unknown {
  const isFlexible = version >= api.flexibleSince;
  const writer = new ByteWriter(version, isFlexible);
  request.write(writer);
  return api.request.read(new ByteReader(writer.toBuffer(), version, isFlexible));
}

/** What follows the correlation id in a response with these fields. */
export function responseBytes<W>(
  api: Api & { readonly response: Writable<W> },
  version: number,
  fields: NoInfer<W>,
): Buffer {
  const writer = new ByteWriter(version, version >= api.flexibleSince);
  if (hasTaggedResponseHeader(api, version)) writer.unsignedVarint(0);
  api.response.write(writer, fields as never);
  return writer.toBuffer();
}

export function resultOf<T>(request: KafkaRequest<T>, version: number, bytes: Buffer, isCut = false): T {
  return decodeResponse(request, bytes, { version, broker: 'host:9092', isCut });
}
