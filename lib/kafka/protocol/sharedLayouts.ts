import { field, type Fields, struct } from './encoding/struct';
import { array, int32, nullableString, string } from './encoding/types';

/** Stands for the operations that a client is allowed to do, in responses to clients that did not ask for them. */
export const UNKNOWN_OPERATIONS = -0x8000_0000;

/** Topics by name, with these fields for each partition. */
export function topicsWith<F extends Fields>(partition: F) {
  return array(struct({ name: field(string), partitions: field(array(struct(partition))) }));
}

/** The leader of a partition, in responses of a broker that does not lead it. */
export const leaderIdAndEpoch = struct({
  leaderId: field(int32, { fallback: -1 }),
  leaderEpoch: field(int32, { fallback: -1 }),
});

/** The address of such a leader. */
export const nodeEndpoint = struct({
  nodeId: field(int32),
  host: field(string),
  port: field(int32),
  rack: field(nullableString),
});
