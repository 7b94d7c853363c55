import type { KafkaRequest } from '../../../../lib/kafka/protocol/wire';
import { bytes } from './bytes';
import { frame, type Handler } from './FakeBroker';

/** Requests that many bytes. */
export function blobRequest(sizeBytes: number): KafkaRequest<Buffer> {
  return {
    apiKey: 1,
    apiVersion: 0,
    name: 'Blob v0',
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
