import { ByteReader } from '../../../../lib/kafka/protocol/encoding/ByteReader';
import { ByteWriter } from '../../../../lib/kafka/protocol/encoding/ByteWriter';
import type { Readable, Writable } from '../../../../lib/kafka/protocol/encoding/types';

/** Turns the bytes after the client id of a request into those after the correlation id of its response. */
export function serve<R, W>(
  api: { readonly flexibleSince: number; readonly request: Readable<R>; readonly response: Writable<W> },
  { bytes, version }: { readonly bytes: Buffer; readonly version: number },
  respond: (request: R) => NoInfer<W>,
): Buffer {
  const isFlexible = version >= api.flexibleSince;
  const reader = new ByteReader(bytes, version, isFlexible);
  const writer = new ByteWriter(version, isFlexible);
  // The tagged fields of both headers.
  reader.tags();
  if (isFlexible) writer.unsignedVarint(0);
  api.response.write(writer, respond(api.request.read(reader)));
  return writer.toBuffer();
}
