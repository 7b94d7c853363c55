import { FETCH } from '../../../../lib/kafka/protocol/fetch';
import type { Api, KafkaRequest } from '../../../../lib/kafka/protocol/wire';
import { bytes } from './bytes';
import { frame, type Handler } from './FakeBroker';

/** A request that only fake brokers understand. It has the key of Fetch, so that they offer its version. */
export function specApi(name: string): Api {
  return { ...FETCH, name, clientVersions: { min: 0, max: 0 } };
}

/** Requests that many bytes. */
export function blobRequest(sizeBytes: number): KafkaRequest<Buffer> {
  return {
    api: specApi('Blob'),
    write: (writer) => writer.int32(sizeBytes),
    read: (reader) => reader.bytes(),
  };
}

/** The response to `blobRequest`: each byte differs from the previous one. */
export function blob(sizeBytes: number): Buffer {
  return Buffer.from(
    Uint32Array.from({ length: Math.ceil(sizeBytes / 4) }, (_, n) => n * 2_654_435_761).buffer,
  ).subarray(0, sizeBytes);
}

export const respondWithBlob: Handler = ({ socket, correlationId, body }) => {
  socket.write(frame(correlationId, bytes(blob(body.readInt32BE(0)))));
};
