import type { KafkaRequest } from './wire';

export const DELETE_GROUPS_API_KEY = 42;

/** Deletes an empty group with its offsets (Kafka 1.1 and later). The response is the error code. */
export function deleteGroupRequest(group: string): KafkaRequest<number> {
  return {
    apiKey: DELETE_GROUPS_API_KEY,
    apiVersion: 0,
    name: 'DeleteGroups v0',
    write(writer) {
      writer.int32(1);
      writer.string(group);
    },
    read(reader) {
      reader.int32(); // throttle time
      reader.int32(); // one group
      reader.string(); // its id
      return reader.int16();
    },
  };
}
